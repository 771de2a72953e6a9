package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExportDirectoryTest {
  @Test
  void aFileThatAppearsDuringTheExportIsNotOverwritten(@TempDir Path directory) {
    Path file = directory.resolve("key");
    List<ByteString> path = List.of(ByteString.copyFromUtf8("key"));

    try (ExportDirectory target = new ExportDirectory(directory, PathRestore.Existing.FAIL)) {
      assertThatThrownBy(() -> target.write(path, 0, _ -> Files.writeString(file, "new")))
          .hasMessageContaining("a file is in the way");
    }

    assertThat(file).hasContent("new");
    assertThat(directory.toFile().list()).containsExactly("key");
  }
}
