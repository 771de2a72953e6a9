package dev.trivet.replicate.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Storages;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotDirectoriesTest {
  private static final SnapshotRetentionPolicy KEEP_ONE =
      new SnapshotRetentionPolicy() {
        @Override
        public int getNumSnapshotsRetained() {
          return 1;
        }
      };

  @TempDir Path folder;
  private final SnapshotDirectories snapshots = new SnapshotDirectories();
  private RaftStorage storage;
  private Store store;
  private StateMachine state;

  @BeforeEach
  void open() throws IOException {
    storage = Storages.open(folder.resolve("group"));
    snapshots.init(storage);
    store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT);
    state = new StateMachine(store, _ -> false);
  }

  @AfterEach
  void close() throws IOException {
    snapshots.close();
    store.close();
    storage.close();
  }

  @Test
  void whileASnapshotIsSentNoNewerOneIsWrittenThatWouldHaveTheLogPurged() throws IOException {
    apply(5);
    assertThat(snapshots.write(store).index()).isEqualTo(5);
    apply(6);

    try (SnapshotDirectories.Hold _ = snapshots.hold()) {
      assertThat(snapshots.write(store).index()).isEqualTo(5);
      assertThat(checkpoints()).containsExactly("checkpoint.1_5");
    }
    assertThat(snapshots.write(store).index()).isEqualTo(6);
    assertThat(checkpoints()).containsExactly("checkpoint.1_5", "checkpoint.1_6");
  }

  @Test
  void aSnapshotThatIsSentIsNotRemovedHoweverOldItIs() throws IOException {
    writeAnOldAndANewOne();

    try (SnapshotDirectories.Hold _ = snapshots.hold()) {
      snapshots.cleanupOldSnapshots(KEEP_ONE);
      assertThat(checkpoints()).containsExactly("checkpoint.1_5", "checkpoint.1_6");
    }
    snapshots.cleanupOldSnapshots(KEEP_ONE);
    assertThat(checkpoints()).containsExactly("checkpoint.1_6");
  }

  @Test
  void aHoldThatIsClosedTwiceDoesNotEndAnother() throws IOException {
    apply(5);
    var _ = snapshots.write(store);
    apply(6);
    SnapshotDirectories.Hold first = snapshots.hold();
    try (SnapshotDirectories.Hold _ = snapshots.hold()) {
      first.close();
      first.close();

      assertThat(snapshots.write(store).index()).isEqualTo(5);
    }
  }

  @Test
  void whatArrivedOfAnUnfinishedSnapshotIsGoneAfterARestart() throws IOException {
    Path arrival = storage.getStorageDir().getTmpDir().toPath().resolve("snapshot-1");
    Files.createDirectories(arrival.resolve("checkpoint.1_5"));
    Files.writeString(arrival.resolve("checkpoint.1_5").resolve("000001.sst"), "half");

    snapshots.init(storage);

    assertThat(arrival).doesNotExist();
  }

  /** Its links would keep tables on the disk that were deleted since. */
  @Test
  void whatAProcessLeftOfItsOwnSnapshotWhenItWasKilledIsGoneAfterARestart() throws IOException {
    Path begun = machine().resolve("unfinished.tmp");
    Files.writeString(Files.createDirectories(begun).resolve("000001.sst"), "old");

    snapshots.init(storage);

    assertThat(begun).doesNotExist();
  }

  /** Ratis moves the directory aside before it puts a received one in its place. */
  @Test
  void aDirectoryThatWasMovedAsideForOneThatNeverCameIsBackAfterARestart() throws IOException {
    apply(5);
    var _ = snapshots.write(store);
    Files.move(machine(), machine().resolveSibling("sm.tmp20261223-101112_345"));

    snapshots.init(storage);

    assertThat(checkpoints()).containsExactly("checkpoint.1_5");
  }

  @Test
  void aDirectoryThatWasMovedAsideForOneThatCameIsRemovedAfterARestart() throws IOException {
    apply(5);
    var _ = snapshots.write(store);
    Path aside = machine().resolveSibling("sm.tmp20261223-101112_345");
    Files.createDirectories(aside.resolve("checkpoint.1_4"));

    snapshots.init(storage);

    assertThat(checkpoints()).containsExactly("checkpoint.1_5");
    assertThat(aside).doesNotExist();
    await().untilAsserted(() -> assertThat(machine().resolveSibling("removed")).isEmptyDirectory());
  }

  @Test
  void whatWasBeingRemovedWhenAProcessEndedIsRemovedByTheNextOne() throws IOException {
    writeAnOldAndANewOne();
    Path removed = machine().resolveSibling("removed");
    snapshots.close();

    snapshots.cleanupOldSnapshots(KEEP_ONE);
    assertThat(checkpoints()).containsExactly("checkpoint.1_6");
    assertThat(removed).isNotEmptyDirectory();

    snapshots.init(storage);
    await().untilAsserted(() -> assertThat(removed).isEmptyDirectory());
  }

  @Test
  void whatTheNewestSnapshotCoversOfTheLogIsFreedByUsAndTheRestIsLeftAlone() throws IOException {
    apply(5);
    var _ = snapshots.write(store);
    Path log = storage.getStorageDir().getCurrentDir().toPath();
    for (String segment : List.of("log_0-3", "log_4-5", "log_6-9", "log_inprogress_10")) {
      Files.writeString(log.resolve(segment), segment);
    }
    snapshots.close();

    snapshots.cleanupOldSnapshots(KEEP_ONE);

    Path doomed = machine().resolveSibling("removed").resolve("log.5");
    assertThat(names(doomed)).containsExactly("log_0-3", "log_4-5");
    assertThat(Files.isSameFile(doomed.resolve("log_4-5"), log.resolve("log_4-5"))).isTrue();
    assertThat(log.resolve("log_4-5")).hasContent("log_4-5");
  }

  private void writeAnOldAndANewOne() throws IOException {
    apply(5);
    var _ = snapshots.write(store);
    apply(6);
    var _ = snapshots.write(store);
    Path old = machine().resolve("checkpoint.1_5");
    var _ = Files.setLastModifiedTime(old, FileTime.fromMillis(0));
  }

  private void apply(long index) {
    var _ = state.apply(new LogPosition(1, index), index, List.of(Cluster.command((int) index)));
  }

  private Path machine() {
    return storage.getStorageDir().getStateMachineDir().toPath();
  }

  private List<String> checkpoints() throws IOException {
    return names(machine());
  }

  private static List<String> names(Path parent) throws IOException {
    try (var files = Files.list(parent)) {
      return files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
    }
  }
}
