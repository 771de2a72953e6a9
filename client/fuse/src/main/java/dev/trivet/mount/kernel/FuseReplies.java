package dev.trivet.mount.kernel;

import dev.trivet.posix.Modes;
import java.nio.ByteBuffer;

/** Encodes the protocol's responses into {@link Request#reply()}. Each method appends one. */
public final class FuseReplies {
  /** Keep what the page cache has of the file from earlier. */
  public static final int FOPEN_KEEP_CACHE = 2;

  /** Reads and writes of the handle bypass the page cache. */
  public static final int FOPEN_DIRECT_IO = 1;

  /** The handle of a directory fills and reads the kernel's copy of its listing. */
  public static final int FOPEN_CACHE_DIR = 1 << 3;

  /** Closing the handle sends no FLUSH. Ignored before Linux 5.16. */
  public static final int FOPEN_NOFLUSH = 1 << 5;

  private static final int ENTRY_BYTES = 128;
  private static final int NAME_HEADER_BYTES = 24;
  private static final int NAME_ALIGNMENT = 8;
  private static final int TYPE_SHIFT = 12;

  /**
   * The number of free inodes to report. Trivet has no limit, but old programs cannot handle more.
   */
  private static final long MORE_FILES = Integer.MAX_VALUE;

  private FuseReplies() {}

  /**
   * {@code fuse_entry_out}: a name refers to this file, and both may be cached for the given time.
   */
  public static void entry(ByteBuffer out, Stat stat, int cacheSeconds) {
    entry(out, stat, cacheSeconds, cacheSeconds);
  }

  /** Like the other {@code entry}, with separate cache times for the name and the attributes. */
  public static void entry(ByteBuffer out, Stat stat, int nameSeconds, int attributeSeconds) {
    out.putLong(stat.inode())
        .putLong(0) // Generation: inode numbers are never used again.
        .putLong(nameSeconds)
        .putLong(attributeSeconds)
        .putInt(0)
        .putInt(0);
    stat.put(out);
  }

  /**
   * {@code fuse_entry_out} of inode 0: a negative entry, which may be cached for the given time.
   */
  public static void noEntry(ByteBuffer out, int cacheSeconds) {
    int end = out.position() + ENTRY_BYTES;
    out.putLong(0).putLong(0).putLong(cacheSeconds).putLong(0).putInt(0).putInt(0);
    putZeros(out, end - out.position());
  }

  /** {@code fuse_attr_out}. */
  public static void attributes(ByteBuffer out, Stat stat, int cacheSeconds) {
    out.putLong(cacheSeconds).putInt(0).putInt(0);
    stat.put(out);
  }

  /**
   * {@code fuse_statx_out}.
   *
   * @param birthNanos since the epoch; 0 if the file has no birth time
   */
  public static void statx(ByteBuffer out, Stat stat, long birthNanos, int cacheSeconds) {
    out.putLong(cacheSeconds).putInt(0).putInt(0).putLong(0).putLong(0);
    stat.putExtended(out, birthNanos);
  }

  /** {@code fuse_open_out}; the handle comes back with every request on the open file. */
  public static void opened(ByteBuffer out, long handle, int flags) {
    out.putLong(handle).putInt(flags).putInt(0);
  }

  /** {@code fuse_write_out}. */
  public static void written(ByteBuffer out, int bytes) {
    out.putInt(bytes).putInt(0);
  }

  /** {@code fuse_statfs_out}: sizes in blocks, and how many files there are. */
  public static void space(ByteBuffer out, long blocks, long freeBlocks, long files, int block) {
    out.putLong(blocks)
        .putLong(freeBlocks)
        .putLong(freeBlocks)
        .putLong(files + MORE_FILES)
        .putLong(MORE_FILES)
        .putInt(block)
        .putInt(255) // Longest name.
        .putInt(block);
    putZeros(out, 7 * Integer.BYTES);
  }

  /**
   * {@code fuse_dirent}: one name of a directory.
   *
   * @param next the position after this entry
   */
  public static void name(ByteBuffer out, long inode, int mode, byte[] name, long next) {
    int end = out.position() + nameBytes(name.length, false);
    out.putLong(inode)
        .putLong(next)
        .putInt(name.length)
        .putInt((mode & Modes.TYPE_BITS) >> TYPE_SHIFT)
        .put(name);
    putZeros(out, end - out.position());
  }

  /** Bytes that {@link #name} takes for a name, and {@link #entry} before it if asked for. */
  public static int nameBytes(int nameLength, boolean withEntry) {
    int length = NAME_HEADER_BYTES + nameLength;
    return (withEntry ? ENTRY_BYTES : 0) + length + (-length & (NAME_ALIGNMENT - 1));
  }

  private static void putZeros(ByteBuffer out, int count) {
    for (int i = 0; i < count; i++) {
      out.put((byte) 0);
    }
  }
}
