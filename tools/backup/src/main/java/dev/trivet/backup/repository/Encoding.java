package dev.trivet.backup.repository;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import dev.trivet.archive.Compression;
import dev.trivet.backup.storage.Storage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The content of a frame of format 2: one byte that names the encoding, and the encoded payload.
 */
final class Encoding {
  private static final byte PLAIN = 0;
  private static final byte ZSTD = 1;
  private static final int LEVEL = 3;
  private static final int MIN_BYTES = 64;

  /** Compression must save this fraction of a payload, as a divisor. */
  private static final int MIN_SAVING_DIVISOR = 32;

  private Encoding() {}

  static byte[] plain(byte[] payload) {
    return prefixed(PLAIN, payload);
  }

  /** Null if compression does not help. */
  static byte @Nullable [] compress(byte[] payload) {
    if (payload.length < MIN_BYTES) {
      return null;
    }
    byte[] compressed = Zstd.compress(payload, LEVEL);
    return compressed.length + 1 < payload.length - payload.length / MIN_SAVING_DIVISOR
        ? prefixed(ZSTD, compressed)
        : null;
  }

  private static byte[] prefixed(byte encoding, byte[] bytes) {
    return ByteBuffer.allocate(1 + bytes.length).put(encoding).put(bytes).array();
  }

  static byte[] decode(String name, byte[] content) {
    if (content.length < 1 || (content[0] != PLAIN && content[0] != ZSTD)) {
      throw Envelope.damaged(name, "has an unknown encoding");
    }
    byte[] encoded = Arrays.copyOfRange(content, 1, content.length);
    if (content[0] == PLAIN) {
      return encoded;
    }
    Compression.loadZstd();
    long size = encoded.length == 0 ? -1 : Zstd.getFrameContentSize(encoded);
    if (size < 0 || size > Storage.MAX_FILE_BYTES) {
      throw Envelope.damaged(name, "cannot be decompressed");
    }
    try {
      return Zstd.decompress(encoded, (int) size);
    } catch (ZstdException e) {
      throw Envelope.damaged(name, "cannot be decompressed: " + e.getMessage());
    }
  }
}
