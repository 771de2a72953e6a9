package dev.trivet.journal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.journals.Journals;
import dev.trivet.store.ReadView;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The journal methods of 0.3.0 that the node no longer calls. */
@SuppressWarnings("deprecation")
final class ReleasedFormsTest {
  @TempDir Path directory;

  @Test
  void aJournalIsFoundByItsVolumeBeforeAndAfterAnOfflineClose() throws IOException {
    JournalMachine machine = new JournalMachine(FeatureLevel.LAYOUT);
    machine.createAndMount("v", 1, /* shared= */ false);
    JournalRecord journal = machine.openJournal(1);
    try (ReadView view = machine.store.view()) {
      assertThat(Journals.unclosed(view, journal.getVolumeId())).isEqualTo(journal);
    }

    closeAll(machine);

    try (ReadView view = machine.store.view()) {
      assertThat(Journals.unclosed(view, journal.getVolumeId())).isNull();
      assertThat(requireNonNull(Journals.find(view, journal.getVolumeId())).getState())
          .isEqualTo(JournalRecord.State.CLOSED);
    }
  }

  @Test
  void anOfflineCloseChangesNothingIfAJournalMayNameExtents() {
    JournalMachine machine = new JournalMachine(FeatureLevel.LARGE_DATA);
    machine.createAndMount("v", 1, /* shared= */ false);
    var _ = machine.openJournal(1);
    long before = machine.hash();

    assertThatThrownBy(() -> closeAll(machine)).hasMessageContaining("may name extents");

    assertThat(machine.hash()).isEqualTo(before);
  }

  private void closeAll(JournalMachine machine) throws IOException {
    try (SegmentFiles segments = SegmentFiles.open(directory, 1, () -> true)) {
      var _ = OfflineReplay.closeAll(machine.machine, machine.store.applied(), segments);
    }
  }
}
