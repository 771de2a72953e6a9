package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.RootDirectory;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Birth times, and the owner and mode of a new volume's root. */
final class NewInodesTest {
  @TempDir private Path directory;

  @Test
  void birthTimesAreStoredFromLevelSevenOnAndSurviveABackup() {
    try (FileMachine machine = start(FeatureLevel.LAYOUT)) {
      machine.createVolume("v", "", 0);
      machine.mount("v");
      long older = machine.createFile("older");
      machine.accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
      Operation make = FileMachine.make(1, "whiteout", Modes.CHARACTER_DEVICE);
      Attributes newer = machine.accept(make.toBuilder().setTimeNanos(77).build());

      MemoryBackup backup = machine.read(MemoryBackup::new);
      RestoreJob job =
          machine
              .accept(backup.begin(Section.Kind.VOLUME, "v", "copy").toBuilder())
              .getRestoreJob();
      backup
          .steps(job, FileMachine.MILLIS, id -> id)
          .forEach(step -> machine.accept(step.toBuilder()));

      assertThat(machine.attributes("copy", newer.getInode())).isEqualTo(newer);
      assertThat(List.of(1L, older, newer.getInode()))
          .map(inode -> machine.attributes("copy", inode).getBirthTimeNanos())
          .containsExactly(0L, 0L, 77L);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', -1, 0, at most 4294967294",
    "'', 0, 4096, permission bits",
    "source, 1, 0, clone"
  })
  void anInvalidRootDirectoryCreatesNoVolume(String from, int uid, int mode, String message) {
    try (FileMachine machine = start(FeatureLevel.LARGE_DATA)) {
      machine.createVolume("source", "", 0);

      var outcome =
          machine.apply(create(from, RootDirectory.newBuilder().setUid(uid).setMode(mode)));

      assertThat(outcome.getRefusal().getMessage()).contains(message);
      assertThat(machine.read(VolumeQueries::volumes).size()).isOne();
    }
  }

  private FileMachine start(int level) {
    return new FileMachine(Store.open(directory, StoreOptions.DEFAULT), level);
  }

  private static Command.Builder create(String from, RootDirectory.Builder root) {
    return Command.newBuilder()
        .setCreateVolume(CreateVolume.newBuilder().setName("v").setFrom(from).setRoot(root));
  }
}
