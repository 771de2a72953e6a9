package dev.trivet.extents.io;

import static dev.trivet.extents.io.DirectWriter.CHUNK_BYTES;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DirectWriterTest {
  @TempDir private Path directory;
  private final DirectWriter.Pool pool = new DirectWriter.Pool(1);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES + 40})
  void aFileHasTheAppendedBytes(int size) throws IOException {
    assertWrites(size, file());
  }

  @Test
  void aFileThatCannotBeOpenedDirectlyIsWrittenThroughThePageCache() throws IOException {
    assertWrites(2 * CHUNK_BYTES + 5, absent());
  }

  @Test
  void aFailedBackgroundWriteFailsTheFile() throws IOException {
    FileChannel broken = FileChannel.open(Path.of("/dev/full"), WRITE);
    try (broken;
        DirectWriter writer = requireNonNull(pool.tryOpen(absent(), broken))) {
      writer.append(ByteString.copyFrom(new byte[CHUNK_BYTES]));

      assertThatIOException().isThrownBy(writer::finish);
    }
  }

  @Test
  void aClosedWriterMakesRoomForExactlyOneOther() throws IOException {
    try (FileChannel channel = FileChannel.open(file(), CREATE_NEW, WRITE)) {
      DirectWriter first = requireNonNull(pool.tryOpen(file(), channel));
      assertThat(pool.tryOpen(file(), channel)).isNull();

      first.finish();
      first.close();

      assertThat(pool.tryOpen(file(), channel)).isNotNull();
      assertThat(pool.tryOpen(file(), channel)).isNull();
      assertThatIllegalStateException().isThrownBy(() -> first.append(ByteString.EMPTY));
    }
  }

  private void assertWrites(int size, Path directPath) throws IOException {
    Random random = new Random(size);
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    try (FileChannel channel = FileChannel.open(file(), CREATE_NEW, WRITE);
        DirectWriter writer = requireNonNull(pool.tryOpen(directPath, channel))) {
      for (int at = 0; at < size; ) {
        int step = Math.min(size - at, random.nextInt(300_000));
        writer.append(ByteString.copyFrom(bytes, at, step));
        at += step;
      }
      writer.finish();
      assertThat(channel.position()).isEqualTo(size);
    }
    assertThat(Arrays.mismatch(Files.readAllBytes(file()), bytes)).isEqualTo(-1);
  }

  private Path file() {
    return directory.resolve("file");
  }

  private Path absent() {
    return directory.resolve("absent");
  }
}
