package dev.trivet.extents.io;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SuppressWarnings("deprecation") // This tests what 0.3.0 released.
final class WriterPoolTest {
  @TempDir private Path directory;

  @Test
  void aPooledWriterAppendsAndReturnsItsPermitOnce() throws IOException {
    DirectWriter.Pool pool = new DirectWriter.Pool(1);
    Path file = Files.createFile(directory.resolve("file"));
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      try (DirectWriter writer = Objects.requireNonNull(pool.tryOpen(file, channel))) {
        writer.append(ByteString.copyFromUtf8("ab"));
        writer.append(ByteString.copyFromUtf8("c"));
        writer.finish();
      }

      assertThat(file).hasContent("abc");
      assertThat(channel.position()).isEqualTo(3);
      assertThat(pool.tryOpen(file, channel)).isNotNull();
      assertThat(pool.tryOpen(file, channel)).isNull();
    }
  }
}
