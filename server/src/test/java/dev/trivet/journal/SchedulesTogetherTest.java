package dev.trivet.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.MountFlushes;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.SnapshotTable;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The volumes "db", with an open journal, and "files", without one, have hourly snapshots. */
final class SchedulesTogetherTest {
  private final JournalMachine machine = new JournalMachine(FeatureLevel.VERSION_0_8);
  private final JournalRecord journal;

  SchedulesTogetherTest() {
    machine.createAndMount("db", 1, /* shared= */ false);
    machine.createAndMount("files", 2, /* shared= */ false);
    journal = machine.openJournal(1);
    for (String volume : List.of("db", "files")) {
      machine.accept(
          Command.newBuilder()
              .setUpdateVolume(
                  UpdateVolume.newBuilder()
                      .setName(volume)
                      .setSnapshotSchedule(SnapshotSchedule.newBuilder().setHourly(2))));
    }
    machine.pass(1);
    machine.pass(MountFlushes.WAIT_MILLIS);
  }

  @Test
  void aVolumeWithoutAJournalWaitsForOneThatIsDueWithIt() {
    assertThat(instantsOf("files")).isEmpty();

    machine.recover(journal);
    machine.pass(Journals.PAUSE_MILLIS / 2);

    assertThat(instantsOf("files")).hasSize(1).isEqualTo(instantsOf("db"));
  }

  @Test
  void aJournalThatCannotBeClosedDoesNotStopTheSnapshotsOfOtherVolumes() {
    machine.pass(31_000);

    assertThat(instantsOf("files")).hasSize(1);
    assertThat(instantsOf("db")).isEmpty();
  }

  private List<Long> instantsOf(String volume) {
    return machine
        .read(rows -> SnapshotTable.named(rows, VolumeView.requireVolume(rows, volume).getId()))
        .stream()
        .map(VolumeSnapshot::getCreatedMillis)
        .toList();
  }
}
