package dev.trivet.extents;

import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Writes small extents into a directory that no node has open, for tools that build a data
 * directory. It syncs no file, so the caller must sync the file system. Thread-safe.
 */
public final class OfflineExtents {
  private final ExtentDirectory files;

  public OfflineExtents(Path directory) throws IOException {
    files = new ExtentDirectory(directory, new Disk());
    files.open();
  }

  /** Describes a payload as a command names it. */
  public static Extent describe(ExtentId id, byte[] payload) {
    Crc64Nvme crc = new Crc64Nvme();
    crc.update(payload, 0, payload.length);
    return Extent.newBuilder()
        .setId(id.toByteString())
        .setSizeBytes(payload.length)
        .setCrc64(crc.value())
        .build();
  }

  /** Writes an extent in the newest format for small extents. */
  public void write(Extent extent, byte[] payload, long beganMillis) throws IOException {
    ExtentId id = ExtentId.of(extent.getId());
    int blockBytes = ExtentFormat.blockBytes(ExtentFormat.COMPACT_VERSION);
    ByteBuffer checksums =
        ByteBuffer.allocate(Integer.BYTES * Math.ceilDiv(payload.length, blockBytes));
    for (int at = 0; at < payload.length; at += blockBytes) {
      CRC32C block = new CRC32C();
      block.update(payload, at, Math.min(blockBytes, payload.length - at));
      checksums.putInt((int) block.getValue());
    }
    ByteBuffer trailer = ExtentFormat.trailer(checksums.array(), payload.length, extent.getCrc64());
    ByteBuffer file =
        ByteBuffer.allocate(ExtentFormat.HEADER_BYTES + payload.length + trailer.remaining());
    file.put(ExtentFormat.header(ExtentFormat.COMPACT_VERSION, id, beganMillis))
        .put(payload)
        .put(trailer);
    files.createShard(id);
    Files.write(files.intact(id), file.array(), StandardOpenOption.CREATE_NEW);
  }
}
