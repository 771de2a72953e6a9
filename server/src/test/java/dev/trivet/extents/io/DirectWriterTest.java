package dev.trivet.extents.io;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.trivet.peer.frames.BufferQuota;
import dev.trivet.peer.frames.FrameBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectWriterTest {
  @TempDir private Path directory;
  private final ByteBuffer aligned = ByteBuffer.allocateDirect(3 * 4096 - 1).alignedSlice(4096);

  @Test
  void aFileHasItsDirectAndItsCachedWrites() throws IOException {
    assertWrites(file());
  }

  @Test
  void aFileThatCannotBeOpenedDirectlyIsWrittenThroughThePageCache() throws IOException {
    assertWrites(absent());
  }

  @Test
  void aFailedWriteIsReported() throws IOException {
    try (FileChannel broken = FileChannel.open(Path.of("/dev/full"), WRITE);
        DirectWriter writer = new DirectWriter(absent(), broken)) {
      assertThatIOException().isThrownBy(() -> writer.write(aligned, 0));
    }
  }

  @Test
  void addressLengthAndOffsetMustAllBeAligned() {
    FrameBuffer pooled = requireNonNull(BufferQuota.large(1).take(Duration.ZERO));

    assertThat(DirectWriter.isAligned(pooled.slice(1 << 20), 4096)).isTrue();
    assertThat(DirectWriter.isAligned(aligned, 40)).isFalse();
    assertThat(DirectWriter.isAligned(aligned.slice(8, 4096), 0)).isFalse();
    assertThat(DirectWriter.isAligned(aligned.slice(0, 4097), 0)).isFalse();
    assertThat(DirectWriter.isAligned(ByteBuffer.allocate(4096), 0)).isFalse();
    pooled.release();
  }

  private void assertWrites(Path directPath) throws IOException {
    byte[] bytes = new byte[5 * 4096 + 7];
    new Random(1).nextBytes(bytes);
    try (FileChannel channel = FileChannel.open(file(), CREATE_NEW, WRITE);
        DirectWriter writer = new DirectWriter(directPath, channel)) {
      writer.write(aligned.put(0, bytes, 4096, 8192), 4096);
      writer.write(aligned.put(0, bytes, 3 * 4096, 8192), 3 * 4096);
      writer.writeCached(ByteBuffer.wrap(bytes, 0, 4096), 0);
      writer.writeCached(ByteBuffer.wrap(bytes, 5 * 4096, 7), 5 * 4096);
    }
    assertThat(file()).hasBinaryContent(bytes);
  }

  private Path file() {
    return directory.resolve("file");
  }

  private Path absent() {
    return directory.resolve("absent");
  }
}
