package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whose record is at a directory that was mounted more than once. */
final class MountRecordTest {
  @TempDir private Path folder;

  @Test
  void theEndOfAMountLeavesTheRecordOfTheNextOneThere() throws IOException {
    Path file = folder.resolve("record");
    MountRecord record = new MountRecord(file);

    Files.writeString(file, "1");
    record.remove();
    assertThat(file).hasContent("1");

    Files.writeString(file, Long.toString(ProcessHandle.current().pid()));
    record.remove();
    assertThat(file).doesNotExist();
  }
}
