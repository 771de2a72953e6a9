package dev.trivet.extents;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The layout of an extent file. All numbers are big-endian.
 *
 * <pre>
 * header, 40 bytes     magic 8 | version 4 | extent id 16 | began, log time in ms 8 | CRC32C 4
 * padding              only in version 3: zeros up to 4 KiB
 * payload              0 to 1 GiB
 * block checksums      CRC32C of each block of payload, 4 bytes each; the last block may be short
 * tail, 28 bytes       payload length 8 | CRC64NVME of the payload 8 | CRC32C 4 | magic 8
 * </pre>
 *
 * <p>A block has 64 KiB in version 1 and 4 KiB from version 2 on, so that reading a database page
 * verifies only that page. Version 3 aligns the payload for {@code O_DIRECT}. It is used only for
 * large extents, because its padding takes a block of the disk.
 *
 * <p>The header's CRC covers what precedes it; the tail's covers the block checksums and what
 * precedes it in the tail. A later version may change all but the header's layout: its CRC is
 * checked before its version is trusted, so that a flipped bit is never mistaken for another
 * version.
 */
final class ExtentFormat {
  /** The newest version. */
  static final int VERSION = 3;

  /** The newest version without padding. */
  static final int COMPACT_VERSION = 2;

  /** The padding adds at most 1.6 % to an extent of this size. */
  private static final int MIN_PADDED_BYTES = Chunk.HEAP_BYTES;

  /** Files of older versions can no longer be read. */
  static final int OLDEST_VERSION = 1;

  /** The largest block of any version. */
  static final int BLOCK_BYTES = 64 << 10;

  private static final int SMALL_BLOCK_BYTES = ExtentFrames.BLOCK_BYTES;
  static final long MAX_PAYLOAD_BYTES = 1L << 30;
  static final int HEADER_BYTES = 40;
  static final int TAIL_BYTES = 28;

  private static final long HEAD_MAGIC = magic("TrivExt\n");
  private static final long TAIL_MAGIC = magic("\nTrivEnd");

  private ExtentFormat() {}

  /**
   * The version to write.
   *
   * @param knownBytes the payload has at least this size
   */
  static int versionFor(long knownBytes) {
    return knownBytes >= MIN_PADDED_BYTES ? VERSION : COMPACT_VERSION;
  }

  static int payloadOffset(int version) {
    return version > COMPACT_VERSION ? SMALL_BLOCK_BYTES : HEADER_BYTES;
  }

  static void checkPadding(ByteBuffer padding, ExtentId id) {
    if (!padding.equals(ByteBuffer.allocate(padding.remaining()))) {
      throw corrupt(id, "the padding after its header is not zero");
    }
  }

  static int blockBytes(int version) {
    return version == 1 ? BLOCK_BYTES : SMALL_BLOCK_BYTES;
  }

  /** The length of the block checksums and the tail. */
  static int trailerBytes(int version, long payloadBytes) {
    return 4 * Math.toIntExact(Math.ceilDiv(payloadBytes, blockBytes(version))) + TAIL_BYTES;
  }

  /** The version in a header that {@link #beganMillis} has checked. */
  static int version(ByteBuffer header) {
    return header.getInt(8);
  }

  static ByteBuffer header(int version, ExtentId id, long beganMillis) {
    ByteBuffer header =
        ByteBuffer.allocate(HEADER_BYTES)
            .putLong(HEAD_MAGIC)
            .putInt(version)
            .put(id.toBytes())
            .putLong(beganMillis);
    return header.putInt(crc(header, header.position())).flip();
  }

  /**
   * Checks a header.
   *
   * @return log time when the upload began
   */
  static long beganMillis(ByteBuffer header, ExtentId expected) {
    if (header.remaining() != HEADER_BYTES || header.getLong(0) != HEAD_MAGIC) {
      throw corrupt(expected, "it does not begin as an extent's file does");
    }
    if (!hasChecksum(header)) {
      throw corrupt(expected, "its header does not have its checksum");
    }
    int version = version(header);
    if (version > VERSION) {
      throw ErrorCode.DATA_TOO_NEW.exception(
          "extent " + expected + " has format " + version + ", this version reads " + VERSION);
    }
    if (version < OLDEST_VERSION) {
      throw ErrorCode.DATA_TOO_OLD.exception(
          "extent "
              + expected
              + " has format "
              + version
              + ", this version reads "
              + OLDEST_VERSION
              + " and later");
    }
    ExtentId id = new ExtentId(header.getLong(12), header.getLong(20));
    if (!id.equals(expected)) {
      throw corrupt(expected, "its header names extent " + id);
    }
    return header.getLong(28);
  }

  /**
   * @param blockChecksums four bytes a block
   */
  static ByteBuffer trailer(byte[] blockChecksums, long payloadBytes, long crc64) {
    ByteBuffer trailer =
        ByteBuffer.allocate(blockChecksums.length + TAIL_BYTES)
            .put(blockChecksums)
            .putLong(payloadBytes)
            .putLong(crc64);
    return trailer.putInt(crc(trailer, trailer.position())).putLong(TAIL_MAGIC).flip();
  }

  /** The payload length in the tail, after checking it against the file's length. */
  static long payloadBytes(int version, ByteBuffer tail, long fileBytes, ExtentId id) {
    if (tail.remaining() != TAIL_BYTES || tail.getLong(TAIL_BYTES - 8) != TAIL_MAGIC) {
      throw corrupt(id, "its end is missing");
    }
    long payloadBytes = tail.getLong(0);
    if (payloadBytes < 0
        || payloadBytes > MAX_PAYLOAD_BYTES
        || payloadOffset(version) + payloadBytes + trailerBytes(version, payloadBytes)
            != fileBytes) {
      throw corrupt(
          id, "its file has " + fileBytes + " bytes, its trailer a payload of " + payloadBytes);
    }
    return payloadBytes;
  }

  static boolean hasChecksum(ByteBuffer header) {
    return header.getInt(36) == crc(header, 36);
  }

  /** The version of a file whose header is damaged, from its length and its tail. */
  static int versionOf(ByteBuffer tail, long fileBytes, ExtentId id) {
    // If two versions fit, the payload is a single block in both.
    for (int version = VERSION; version >= OLDEST_VERSION; version--) {
      if (impliedPayloadBytes(version, fileBytes) == tail.getLong(0)) {
        return version;
      }
    }
    throw corrupt(id, "both its header and its end are unusable");
  }

  /** The payload of a file of this length; 0 if no file has it. */
  static long impliedPayloadBytes(int version, long fileBytes) {
    long rest = fileBytes - payloadOffset(version) - TAIL_BYTES;
    long payloadBytes = rest - 4 * Math.ceilDiv(rest, blockBytes(version) + 4);
    boolean fits =
        payloadBytes > 0
            && payloadBytes <= MAX_PAYLOAD_BYTES
            && payloadOffset(version) + payloadBytes + trailerBytes(version, payloadBytes)
                == fileBytes;
    return fits ? payloadBytes : 0;
  }

  /** Verifies a complete trailer of the right length. {@link #crc64} reads its CRC64. */
  static void check(ByteBuffer trailer, ExtentId id) {
    int covered = trailer.limit() - 12;
    if (trailer.getInt(covered) != crc(trailer, covered)) {
      throw corrupt(id, "its trailer does not have its checksum");
    }
  }

  static long crc64(ByteBuffer trailer) {
    return trailer.getLong(trailer.limit() - 20);
  }

  static TrivetException corrupt(ExtentId id, String what) {
    return ErrorCode.DATA_CORRUPT.exception("extent " + id + " is damaged: " + what);
  }

  /** The error for bytes that the disk cannot read. */
  static TrivetException unreadable(ExtentId id, IOException cause) {
    return ErrorCode.DATA_CORRUPT.exception("extent " + id + " is damaged: " + cause, cause);
  }

  private static int crc(ByteBuffer bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate().position(0).limit(length));
    return (int) crc.getValue();
  }

  private static long magic(String eightCharacters) {
    return ByteBuffer.wrap(eightCharacters.getBytes(US_ASCII)).getLong();
  }
}
