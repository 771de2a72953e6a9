package dev.trivet.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands and rows of journals keep their bytes. */
final class JournalEncodingTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          e20d080a06080110021801 | journal { seal { volume_id: 1 epoch: 2 force: true } }
          e20d021200 | journal { seal_all {} }
          e20d0c1a0a0a02180312040a023a00 | journal { replay { position { applied: 3 } entries { operations { write {} } } } }
          e20d082206080110021803 | journal { close { volume_id: 1 epoch: 2 applied: 3 } }
          ba030a32080802100318042001 | mutate_volume { checkpoint { epoch: 2 after: 3 last: 4 open: true } }
          ba03113a0f0a08070000000000000010051a0161 | mutate_volume { voters { ids: 7 log_index: 5 addresses: "a" } }
          """)
  void aCommandKeepsItsBytes(String golden, String text) throws IOException {
    assertBytes(golden, text, Command.class);
  }

  @Test
  void theRowsKeepTheirBytes() throws IOException {
    assertBytes(
        "0801100218032208070000000000000028023004380540064801520161",
        """
        volume_id: 1 session_id: 2 epoch: 3 holders: 7 state: SEALED applied: 4
        updated_millis: 5 paused_until_millis: 6 is_forced: true addresses: "a"
        """,
        JournalRecord.class);
    assertBytes(
        "5a080801100218032004",
        "extent_terms { opened_millis: 1 max_upload_age_millis: 2 first_layout_epoch: 3 last_layout_epoch: 4 }",
        JournalRecord.class);
    assertBytes("5001", "is_ending: true", SessionRecord.class);
    assertBytes("ba030462022801", "mutate { journal { state: OPEN } }", Outcome.class);
  }

  private static void assertBytes(String golden, String text, Class<? extends Message> type)
      throws IOException {
    assertThat(HexFormat.of().formatHex(TextFormat.parse(text, type).toByteArray()))
        .isEqualTo(golden);
  }
}
