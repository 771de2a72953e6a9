package dev.trivet.replicate.server;

import static dev.trivet.replicate.server.Cluster.command;
import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.peer.Member;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose process ended while it wrote a large entry in parts. */
@Tag("system")
final class HalfEntryTest {
  private static final StoreOptions TINY = new StoreOptions(1 << 20, 1 << 20, 16, 1 << 10, 0);

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(longs = {1_000_000, 20})
  void aNodeWithHalfAnEntryHasAllOfItsLogAgain(long entriesPerSnapshot) throws Exception {
    ReplicaTimings replicaTimings =
        new ReplicaTimings(entriesPerSnapshot, 8 << 20, Duration.ofMillis(300));
    try (Cluster cluster = Cluster.of(1, folder, replicaTimings)) {
      Node node = cluster.leader();
      for (int i = 0; i < 50; i++) {
        var _ = get(node.replica.propose(command(i)));
      }
      long hash = node.store.stateHash();
      long applied = node.store.applied().index();
      Member member = node.self;
      cluster.stop(node);
      removeHalf(cluster.folderOf(member).resolve("store"));

      Node back = cluster.start(member);

      cluster.awaitApplied(applied);
      assertThat(back.store.stateHash()).isEqualTo(hash);
      assertThat(back.store.isConsistent()).isTrue();
      assertThat(back.fatal).isEmpty();
    }
  }

  private static void removeHalf(Path directory) {
    try (Store store = Store.open(directory, TINY)) {
      Batch batch = store.begin();
      try (Cursor cursor = batch.scan(Table.VOLUME, new byte[0], null)) {
        for (int i = 0; i < 25; i++) {
          assertThat(cursor.next()).isTrue();
          batch.delete(Table.VOLUME, cursor.key());
          batch.relieve();
        }
      }
      store.flush();
    }
  }
}
