package dev.trivet.replicate.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One of the two slots of the 8,192-byte {@link HardStateFile}: even sequence numbers are in the
 * first half, odd ones in the second. Layout, big-endian: magic (8 bytes), version (4), number (8),
 * term (8), length of the vote (4), the vote in UTF-8, CRC32C of all preceding bytes (4).
 *
 * @param number incremented with each write
 * @param vote the peer voted for in this term; empty for none
 */
record HardStateSlot(long number, long term, String vote) {
  private static final long MAGIC = 0x5452_4956_564f_5445L;
  private static final int VERSION = 2;

  /** One disk block, so that the slots never share a block. */
  private static final int SLOT_BYTES = 4096;

  private static final int HEAD_BYTES = 32;
  private static final int MAX_VOTE_BYTES = SLOT_BYTES - HEAD_BYTES - Integer.BYTES;

  boolean isVote() {
    return !vote.isEmpty();
  }

  /** Creates a file with this slot. The directory entry is durable once the directory is synced. */
  static void begin(Path file, HardStateSlot first) throws IOException {
    Path draft = file.resolveSibling(file.getFileName() + ".new");
    ByteBuffer slot = first.bytes();
    ByteBuffer bytes = ByteBuffer.allocate(2 * SLOT_BYTES);
    bytes.put((int) first.place(), slot, 0, slot.limit());
    Directories.replaceFile(file, draft, bytes);
  }

  /** Writes the slot in place, without syncing it. */
  void writeTo(FileChannel channel) throws IOException {
    ByteBuffer slot = bytes();
    while (slot.hasRemaining()) {
      channel.write(slot, place() + slot.position());
    }
  }

  private long place() {
    return (number & 1) * SLOT_BYTES;
  }

  private ByteBuffer bytes() {
    byte[] name = vote.getBytes(UTF_8);
    if (name.length > MAX_VOTE_BYTES) {
      throw new IllegalArgumentException("the name of a peer has " + name.length + " bytes");
    }
    ByteBuffer slot =
        ByteBuffer.allocate(HEAD_BYTES + name.length + Integer.BYTES)
            .putLong(MAGIC)
            .putInt(VERSION)
            .putLong(number)
            .putLong(term)
            .putInt(name.length)
            .put(name);
    slot.putInt(checksum(slot.duplicate().flip()));
    return slot.flip();
  }

  /**
   * The valid slot with the highest number. A crash may have left one slot partly written, before
   * its content was sent.
   *
   * @throws dev.trivet.errors.TrivetException DATA_TOO_NEW; DATA_CORRUPT if both are damaged
   */
  static HardStateSlot newest(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    HardStateSlot even = parse(file, bytes, 0);
    HardStateSlot odd = parse(file, bytes, SLOT_BYTES);
    HardStateSlot newest = even == null || (odd != null && odd.number > even.number) ? odd : even;
    if (newest == null) {
      throw ErrorCode.DATA_CORRUPT.exception(
          file + " fails its checksums: this node must not continue under its old identity");
    }
    return newest;
  }

  private static @Nullable HardStateSlot parse(Path file, byte[] bytes, int from) {
    if (bytes.length < from + HEAD_BYTES + Integer.BYTES) {
      return null;
    }
    ByteBuffer slot =
        ByteBuffer.wrap(bytes, from, Math.min(SLOT_BYTES, bytes.length - from)).slice();
    if (slot.getLong() != MAGIC) {
      return null;
    }
    int version = slot.getInt();
    long number = slot.getLong();
    long term = slot.getLong();
    int length = slot.getInt();
    if (length < 0 || length > slot.remaining() - Integer.BYTES) {
      return null;
    }
    byte[] name = new byte[length];
    slot.get(name);
    if (slot.getInt(HEAD_BYTES + length)
        != checksum(slot.duplicate().position(0).limit(HEAD_BYTES + length))) {
      return null;
    }
    if (version > VERSION) {
      throw ErrorCode.DATA_TOO_NEW.exception(
          file + " has version " + version + ", this program reads up to " + VERSION);
    }
    return new HardStateSlot(number, term, new String(name, UTF_8));
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  @Override
  public String toString() {
    return "term %d and vote '%s'".formatted(term, vote);
  }
}
