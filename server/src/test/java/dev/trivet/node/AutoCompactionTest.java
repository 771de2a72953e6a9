package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.extents.HandStampedLog;
import dev.trivet.peer.Member;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.state.StateMachine;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.keys.KeyQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AutoCompactionTest {
  private static final Member SELF =
      new Member("n0", "0000000000000001", "h:1", "h:2", "h:3", Member.Role.VOTER);

  @TempDir Path directory;
  private final Random random = new Random(1);
  private Store store;
  private HandStampedLog log;

  @BeforeEach
  void open() {
    store = Store.open(directory.resolve("store"), StoreOptions.DEFAULT);
    log = new HandStampedLog(new StateMachine(store, _ -> true), SELF);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aPeriodIsKeptAndLittleMore() throws Exception {
    AutoCompaction compaction =
        new AutoCompaction(log, store, new KeyRetention.Period(Duration.ofHours(2)));
    for (long minute = 0; minute < 400; minute++) {
      put();
      compaction.round(minute * 60_000);
      assertThat(keptRevisions()).isBetween(Math.min(minute, 120), 125L);
    }
  }

  @Test
  void aNumberOfRevisionsIsKeptAndCompactedEveryFiveMinutes() throws Exception {
    AutoCompaction compaction = new AutoCompaction(log, store, new KeyRetention.Revisions(10));
    for (long minute = 0; minute < 30; minute++) {
      put();
      compaction.round(minute * 60_000);
      assertThat(keptRevisions()).isEqualTo(minute < 10 ? minute + 2 : 10 + minute % 5);
    }
  }

  @Test
  void withoutARetentionTheHistoryIsOnlyMeasured() throws Exception {
    AutoCompaction compaction = new AutoCompaction(log, store, new KeyRetention.All());
    IntStream.range(0, 100).forEach(_ -> put());
    store.flush();
    compaction.round(0);
    compaction.round(Long.MAX_VALUE);
    ObserveNodeResponse.Builder report = ObserveNodeResponse.newBuilder();
    compaction.addTo(report);

    assertThat(report.getHasAutoCompaction()).isFalse();
    assertThat(report.getKeyHistoryRevisions()).isEqualTo(101).isEqualTo(keptRevisions());
    assertThat(report.getKeyHistoryBytes()).isBetween(6_000_000L, 8_000_000L);
    assertThat(KeyQueries.historyBytes(store, 91)).isBetween(500_000L, 900_000L);
  }

  private void put() {
    byte[] value = new byte[70_000];
    random.nextBytes(value);
    var _ =
        log.propose(
            Command.newBuilder()
                .setPut(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key"))
                        .setValue(ByteString.copyFrom(value)))
                .build());
  }

  private long keptRevisions() {
    try (ReadView view = store.view()) {
      return Counter.REVISION.in(view) - Counter.COMPACTED_REVISION.in(view);
    }
  }
}
