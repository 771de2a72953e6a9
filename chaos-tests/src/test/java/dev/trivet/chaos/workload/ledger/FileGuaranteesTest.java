package dev.trivet.chaos.workload.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileGuaranteesTest {
  private static final List<String> TOLD = List.of("file/0/1", "appended/0/1", "appended/0/2");

  @TempDir Path directory;

  @Test
  void whatIsThereWholeKeepsThePromiseAndDraftsPromiseNothing() throws IOException {
    write("file-0-1", FileWriters.content("file/0/1"));
    write("file-0-2", FileWriters.content("file/0/2"));
    write("file-0-3.draft", "half");
    write("appended", "appended/0/1\nappended/0/2\n");

    assertThat(FileGuarantees.broken(directory, TOLD)).isEmpty();
  }

  @Test
  void lostFilesLostLinesAndTornFilesAreNamed() throws IOException {
    write("file-0-2", "half");
    write("appended", "appended/0/2\n");

    assertThat(FileGuarantees.broken(directory, TOLD))
        .containsExactlyInAnyOrder(
            "renamed file file-0-2 is not whole",
            "fsynced file file/0/1 is lost",
            "appended and fsynced line appended/0/1 is lost");
  }

  private void write(String name, String content) throws IOException {
    Files.writeString(directory.resolve(name), content);
  }
}
