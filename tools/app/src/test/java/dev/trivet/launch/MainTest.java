package dev.trivet.launch;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class MainTest {
  @Test
  void everyListedTransferIsACommand() {
    CommandLine root = Main.all();
    for (String transfer : Main.TRANSFERS) {
      CommandLine command = root;
      for (String word : transfer.split(" ", -1)) {
        assertThat(command.getSubcommands()).as(transfer).containsKey(word);
        command = requireNonNull(command.getSubcommands().get(word));
      }
    }
  }

  @Test
  void aTransferIsRecognizedByWholeWordsAfterTheSettingsFile() {
    assertThat(Main.isTransfer("--config", "file", "volume", "export", "data", "-")).isTrue();
    assertThat(Main.isTransfer("backup", "create")).isTrue();
    assertThat(Main.isTransfer("backups")).isFalse();
    assertThat(Main.isTransfer("blob", "ls", "cp")).isFalse();
    assertThat(Main.isTransfer()).isFalse();
  }
}
