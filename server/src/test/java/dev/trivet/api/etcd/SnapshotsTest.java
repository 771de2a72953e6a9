package dev.trivet.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.QuietLog;
import dev.trivet.api.edge.KnownLeader;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.proto.etcd.SnapshotResponse;
import dev.trivet.replicate.Leadership;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whose snapshot is given though the newest writes may be missing, and what it waits for. */
final class SnapshotsTest {
  private static final String CLUSTER = "00000000000000c1";
  private static final Member LEADER =
      new Member(
          "n1", "0000000000000001", "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3", Member.Role.VOTER);

  @Test
  void aNodeThatIsLedButHasNotCaughtUpGivesNone() {
    Leadership led = new Leadership(1, LEADER, false);

    assertThatThrownBy(() -> Snapshots.awaitNewest(new Failing(ErrorCode.OUTCOME_UNKNOWN, led)))
        .hasMessageContaining(ErrorCode.OUTCOME_UNKNOWN.text());
    // What a new leader says that cannot commit in its term yet.
    assertThatThrownBy(() -> Snapshots.awaitNewest(new Failing(ErrorCode.NO_LEADER, led)))
        .hasMessageContaining(ErrorCode.NO_LEADER.text());
  }

  @Test
  void aNodeThatLostTheMajorityGivesWhatItHas() {
    Leadership alone = new Leadership(1, null, false);

    assertThatCode(() -> Snapshots.awaitNewest(new Failing(ErrorCode.OUTCOME_UNKNOWN, alone)))
        .doesNotThrowAnyException();
    assertThatCode(() -> Snapshots.awaitNewest(new QuietLog())).doesNotThrowAnyException();
  }

  /** A node that takes in another's state waits for all views to close, and new ones for it. */
  @Test
  void aSnapshotThatHasBegunGetsToItsEndThoughAReplacementWaits(@TempDir Path folder)
      throws Exception {
    Receiver<SnapshotResponse> receiver = new Receiver<>();
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      Thread replacement = new Thread(store::clear);
      // It is called once the snapshot has its view.
      InstantSource clock =
          () -> {
            replacement.start();
            await().until(() -> replacement.getState() == Thread.State.TIMED_WAITING);
            return Instant.EPOCH;
          };
      Headers headers = new Headers(CLUSTER, LEADER, new KnownLeader(new QuietLog()));

      new Snapshots(new QuietLog(), store, headers, CLUSTER, clock, new Random(1)).stream(receiver);

      await().until(receiver::isCompleted);
      replacement.join();
    }
    assertThat(receiver.take().getLast().getRemainingBytes()).isZero();
  }

  /** No barrier is had, for this reason. */
  private static final class Failing extends QuietLog {
    private final ErrorCode why;
    private final Leadership known;

    private Failing(ErrorCode why, Leadership known) {
      this.why = why;
      this.known = known;
    }

    @Override
    public CompletableFuture<Long> readBarrier() {
      return CompletableFuture.failedFuture(why.exception());
    }

    @Override
    public Leadership leadership() {
      return known;
    }
  }
}
