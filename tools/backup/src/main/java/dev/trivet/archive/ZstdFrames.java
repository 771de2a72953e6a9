package dev.trivet.archive;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import dev.trivet.errors.ErrorCode;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Decompresses zstd one frame at a time. The library's own stream reads beyond a frame's end, so it
 * can neither skip padding nor notice that a later frame is truncated.
 */
final class ZstdFrames implements Members.Decoder {
  /** libzstd's default limit, which covers every level and {@code zstd --long}. */
  private static final int MAX_WINDOW_MIB = 128;

  private static final int BUFFER_BYTES = 64 << 10;

  private final ZstdDecompressCtx context = new ZstdDecompressCtx();
  private final byte[] chunk = new byte[BUFFER_BYTES];
  private final ByteBuffer compressed = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private final ByteBuffer content = ByteBuffer.allocateDirect(BUFFER_BYTES);

  @Override
  public InputStream open(BufferedInputStream in) {
    compressed.limit(0);
    content.limit(0);
    return new Frame(in);
  }

  @Override
  public void release() {
    context.close();
  }

  private final class Frame extends InputStream {
    private final BufferedInputStream in;
    private boolean hasEnded;

    Frame(BufferedInputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      return fill() ? content.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, content.remaining());
      content.get(buffer, offset, count);
      return count;
    }

    /** Returns false at the end of the frame. */
    private boolean fill() throws IOException {
      while (!content.hasRemaining() && !hasEnded) {
        // libzstd leaves a frame's last byte unread until it has returned all content.
        if (!compressed.hasRemaining()) {
          in.mark(chunk.length);
          int count = in.read(chunk);
          if (count < 0) {
            throw new EOFException();
          }
          compressed.clear().put(chunk, 0, count).flip();
        }
        decompress();
        if (hasEnded) {
          in.reset();
          in.skipNBytes(compressed.position());
        }
      }
      return content.hasRemaining();
    }

    private void decompress() throws IOException {
      try {
        hasEnded = context.decompressDirectByteBufferStream(content.clear(), compressed);
        content.flip();
      } catch (ZstdException e) {
        // This call of the library reports the code as a negative number.
        long code = Math.abs(e.getErrorCode());
        if (code == Zstd.errFrameParameterWindowTooLarge()) {
          throw Compression.ZSTD.windowTooLarge(MAX_WINDOW_MIB, "zstd -dc --long=31");
        }
        if (code == Zstd.errDictionaryWrong()) {
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "the archive needs a zstd dictionary:"
                  + " use 'zstd -dc -D DICTIONARY FILE | trivet volume import VOLUME -'");
        }
        throw new IOException("the zstd data is damaged", e);
      }
    }
  }
}
