package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.extents.io.Chunk;
import dev.trivet.extents.quorum.Destination;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReserveTest {
  private static final long RESERVE_BYTES = 256 << 20;
  private static final byte[] PAYLOAD = {1, 2, 3};

  private long freeBytes = RESERVE_BYTES;

  @Test
  void onlyTheCleanerMayUseTheReserveAndOnlyHalfOfIt(@TempDir Path directory) throws IOException {
    DiskSpace disk = new DiskSpace(() -> new DiskSpace.Usage(1L << 40, freeBytes, RESERVE_BYTES));
    try (LocalExtents local = LocalExtents.open(directory, disk)) {
      assertThatThrownBy(() -> upload(local, 1, false)).hasMessageContaining("bytes free");

      upload(local, 2, true);
      assertThat(local.isHere(new ExtentId(0, 2))).isTrue();

      freeBytes = RESERVE_BYTES / 2;
      assertThatThrownBy(() -> upload(local, 3, true)).hasMessageContaining("bytes free");
    }
  }

  private static void upload(LocalExtents local, long id, boolean mayUseReserve) {
    Destination destination = new LocalDestination(local, "n1", true);
    destination.begin(
        ExtentHeader.newBuilder()
            .setId(new ExtentId(0, id).toByteString())
            .setMayUseReserve(mayUseReserve)
            .build());
    destination.write(Chunk.of(0, ByteBuffer.wrap(PAYLOAD), null));
    destination.finish(
        ExtentEnd.newBuilder().setSizeBytes(PAYLOAD.length).setCrc64(Bytes.crc64(PAYLOAD)).build());
  }
}
