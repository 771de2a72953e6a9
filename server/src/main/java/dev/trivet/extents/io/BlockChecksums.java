package dev.trivet.extents.io;

import dev.trivet.frames.ExtentFrames;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Collects the CRC32C of each block of a payload. Not thread-safe. */
public final class BlockChecksums {
  private final int blockBytes;
  private final ByteArrayOutputStream complete = new ByteArrayOutputStream();
  private final CRC32C block = new CRC32C();
  private int bytesInBlock;

  public BlockChecksums(int blockBytes) {
    this.blockBytes = blockBytes;
  }

  /** Takes the chunk's own checksums as far as its blocks are complete blocks of the payload. */
  public void add(Chunk chunk) {
    boolean isAligned = bytesInBlock == 0 && blockBytes == ExtentFrames.BLOCK_BYTES;
    int blocks = isAligned ? chunk.length() / blockBytes : 0;
    byte[] known = new byte[blocks * Integer.BYTES];
    chunk.trailer().get(known);
    complete.writeBytes(known);

    ByteBuffer rest = chunk.data().position(blocks * blockBytes);
    while (rest.position() < chunk.length()) {
      int step = Math.min(chunk.length() - rest.position(), blockBytes - bytesInBlock);
      block.update(rest.limit(rest.position() + step));
      bytesInBlock += step;
      if (bytesInBlock == blockBytes) {
        endBlock();
      }
    }
  }

  /** Ends the payload, and returns four bytes for each block. */
  public byte[] finish() {
    if (bytesInBlock > 0) {
      endBlock();
    }
    return complete.toByteArray();
  }

  private void endBlock() {
    complete.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt((int) block.getValue()).array());
    block.reset();
    bytesInBlock = 0;
  }
}
