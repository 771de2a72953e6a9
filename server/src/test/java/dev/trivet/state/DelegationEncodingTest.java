package dev.trivet.state;

import static dev.trivet.state.DelegatedVolume.A;
import static dev.trivet.state.DelegatedVolume.FILE;
import static dev.trivet.state.DelegatedVolume.parse;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.store.ReadView;
import dev.trivet.store.Table;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands and rows of delegations keep their bytes. */
final class DelegationEncodingTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          920303980d02 | create_volume { sharing: SHARING_DELEGATED }
          c20303980d01 | update_volume { sharing: SHARING_STRICT }
          a203052a00980d01 | open_session { lease {} can_delegate: true }
          aa03051200980d01 | renew_session { lease {} can_delegate: true }
          920d03420102 | update_mount { recall: 2 }
          920d024802 | update_mount { return_state: RETURN_STATE_STALLED }
          ba03051203800201 | mutate_volume { operations { is_delegated: true } }
          ba030712050a03900101 | mutate_volume { operations { make_node { delegate: true } } }
          ba0306120452021001 | mutate_volume { operations { reserve_inodes { delegate: true } } }
          ba030a12089201050a01021003 | mutate_volume { operations { offer_inodes { inodes: 2 subtree: 3 } } }
          ba030512039a0100 | mutate_volume { operations { claim_inodes {} } }
          ba030b1209a201060a0408021003 | mutate_volume { operations { return_inodes { ranges { start: 2 end: 3 } } } }
          e20d091a0712050a03800201 | journal { replay { entries { operations { is_delegated: true } } } }
          """)
  void aCommandOfLevelSevenKeepsItsBytes(String golden, String text) {
    assertBytes(golden, text, Command.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          920d0852060a0408021003 | update_mount { returned { ranges { start: 2 end: 3 } } }
          920d085a060a0408021001 | update_mount { stalls { inodes { inode: 2 cause: STALL_CAUSE_NO_SPACE } } }
          920d03620102 | update_mount { kept: 2 }
          920d026802 | update_mount { lock_wait_ended: 2 }
          920d042a022a00 | update_mount { locks { awaited {} } }
          """)
  void aCommandOfLevelEightKeepsItsBytes(String golden, String text) {
    assertBytes(golden, text, Command.class);
  }

  @Test
  void theNewFieldsOfRowsKeepTheirBytes() {
    assertBytes(
        "0a098202063a04080210024208080110021a002003",
        """
        mounts { ownership { stalled { inode: 2 cause: STALL_CAUSE_QUOTA_EXCEEDED } } }
        lock_waiters { session_id: 1 inode: 2 range {} turn_end_millis: 3 }
        """,
        VolumeMounts.class);
    assertBytes(
        "0a16f00101f8010182020d080110021a01032004280130013801",
        """
        is_delegated: true mounts { can_delegate: true is_read_only: true ownership {
        reserved_start: 1 reserved_end: 2 recalled: 3 late_renewals: 4 is_stalled: true may_claim: true } }
        """,
        VolumeMounts.class);
    assertBytes("3a0102", "offered: 2", VolumeChange.class);
    assertBytes("a80d02", "sharing: SHARING_DELEGATED", VolumeRecord.class);
    assertBytes("6001", "is_per_session: true", JournalRecord.class);
    assertBytes("82010102", "inodes: 2", OperationResult.class);
  }

  @Test
  void theTableKeepsItsKeysAndBitmaps() {
    DelegatedVolume volume = new DelegatedVolume();
    volume.own(A, FILE);
    volume.offer(A, "inodes: 1");

    assertRow(volume, "0000000000000001000000000000000000", "0a0808011201041a0102");
    assertRow(volume, "0000000000000001010000000000000001", "0a0100120100");
  }

  private static void assertRow(DelegatedVolume volume, String key, String golden) {
    try (ReadView view = volume.store.view()) {
      assertThat(view.get(Table.DELEGATION, HexFormat.of().parseHex(key)))
          .isEqualTo(HexFormat.of().parseHex(golden));
    }
  }

  private static void assertBytes(String golden, String text, Class<? extends Message> type) {
    assertThat(HexFormat.of().formatHex(parse(text, type).toByteArray())).isEqualTo(golden);
  }
}
