package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.localio.PathCalls;
import dev.trivet.localio.PendingFiles;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryWriterTest {
  @TempDir private Path directory;

  @Test
  void aRestoreDoesNotOverwriteAFileThatAppearsMeanwhile() throws IOException {
    Path file = directory.resolve("key");

    assertThatThrownBy(() -> write(Keeps.PRIVATE, _ -> Files.writeString(file, "new")))
        .isInstanceOf(FileAlreadyExistsException.class);

    assertThat(file).hasContent("new");
    assertThat(directory.toFile().list()).containsExactly("key");
  }

  @Test
  void aConcurrentCopyToTheSameNameKeepsItsTemporaryFile() throws IOException {
    write(
        Keeps.PERMISSIONS,
        sink -> {
          write(Keeps.PERMISSIONS, inner -> inner.accept(0, ByteString.copyFromUtf8("inner")));
          sink.accept(0, ByteString.copyFromUtf8("outer"));
        });

    assertThat(directory.resolve("key")).hasContent("outer");
  }

  private void write(Keeps keeps, PendingFiles.Step<TreeFile.Sink> content) throws IOException {
    TreeFile file =
        new TreeFile() {
          @Override
          public Attributes attributes() {
            return TreeFile.empty(Modes.REGULAR | 0600).attributes().toBuilder()
                .setSizeBytes(1 << 20)
                .build();
          }

          @Override
          public ByteString read(long offset, int length) {
            throw new UnsupportedOperationException();
          }

          @Override
          public long copyTo(Sink sink) throws IOException {
            content.apply(sink);
            return 0;
          }
        };
    try (DirectoryWriter target =
        new DirectoryWriter(
            directory, keeps, PathCalls.LOCAL, (_, reason) -> Assertions.fail(reason))) {
      var _ = target.add(new TreeEntry("./key", file, ""));
      target.finish();
    }
  }
}
