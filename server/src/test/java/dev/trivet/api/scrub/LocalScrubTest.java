package dev.trivet.api.scrub;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.blobs.FakeExtents;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.Bytes;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.Scrubber;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scrubs of a node whose store lags behind the log. */
final class LocalScrubTest {
  private static final ExtentId EXTENT = new ExtentId(1, 1);

  private final Path reportFile;
  private final Store store;
  private final StateMachine machine;
  private final LocalExtents local;

  LocalScrubTest(@TempDir Path directory) throws IOException {
    reportFile = directory.resolve("report");
    store = Store.open(directory.resolve("store"), StoreOptions.DEFAULT);
    machine = new StateMachine(store, _ -> true);
    local = LocalExtents.open(directory.resolve("extents"));
    Bytes.store(local, EXTENT, new byte[100_000]);
  }

  @AfterEach
  void close() {
    local.close();
    store.close();
  }

  @Test
  void aScrubCoversWritesThatTheNodeAppliesOnlyAfterAnElection() {
    AtomicInteger attempts = new AtomicInteger();

    ScrubReport report =
        scrub(() -> attempts.incrementAndGet() < 3 ? noLeader() : completedFuture(applyBlob()));

    assertThat(report.getCheckedBytes()).isEqualTo(100_000);
    assertThat(verdict(report)).isEqualTo(ScrubStatus.Verdict.CLEAN);
  }

  @Test
  void aNodeWithoutALeaderChecksWhatItHasButIsNotClean() {
    var _ = applyBlob();

    ScrubReport report = scrub(LocalScrubTest::noLeader);

    assertThat(report.getCheckedBytes()).isEqualTo(100_000);
    assertThat(verdict(report)).isEqualTo(ScrubStatus.Verdict.INCOMPLETE);
    assertThat(report.getError()).contains("recent writes may be unchecked");
  }

  private ScrubReport scrub(Supplier<CompletableFuture<Long>> readBarrier) {
    try (Scrubber scrubber =
            new Scrubber(local, () -> true, InstantSource.system(), new Random(1));
        LocalScrub scrub =
            new LocalScrub(store, new FakeExtents(0), scrubber, reportFile, readBarrier)) {
      var _ = scrub.start(StartScrubRequest.getDefaultInstance());
      return await()
          .atMost(Duration.ofMinutes(2))
          .until(scrub::report, report -> report.getState() != ScrubReport.State.RUNNING);
    }
  }

  /** Returns the applied index. */
  private long applyBlob() {
    Command.Builder create = Command.newBuilder();
    create.getObjectBuilder().getCreateBucketBuilder().setBucket("bucket");
    Command.Builder put = Command.newBuilder();
    put.getObjectBuilder()
        .getPutBuilder()
        .setBucket("bucket")
        .setKey("key")
        .setContent(StoredDataTest.content(EXTENT));
    for (Command command :
        List.of(FeatureLevel.raiseTo(FeatureLevel.HIGHEST), create.build(), put.build())) {
      LogPosition next = new LogPosition(1, store.applied().index() + 1);
      var _ = machine.apply(next, 1, List.of(command));
    }
    return store.applied().index();
  }

  private static CompletableFuture<Long> noLeader() {
    return failedFuture(ErrorCode.NO_LEADER.exception());
  }

  private static ScrubStatus.Verdict verdict(ScrubReport report) {
    return ScrubService.combine(List.of(report)).getVerdict();
  }
}
