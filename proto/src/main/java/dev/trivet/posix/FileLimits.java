package dev.trivet.posix;

import dev.trivet.errors.ErrorCode;

/** The limits of files and names, and what counts against a quota. */
public final class FileLimits {
  public static final int MAX_NAME_BYTES = 255;
  public static final int MAX_SYMLINK_BYTES = 4095;
  public static final long MAX_FILE_BYTES = 1L << 62;

  /** Names of one file, as on ext4. */
  public static final int MAX_LINKS = 65_000;

  /** What each inode counts in the quota, in addition to its bytes. */
  public static final long INODE_BYTES = 512;

  /** Parents that the renames of one command may visit, from feature level 3 on. */
  private static final int MAX_ANCESTORS = 65_536;

  private FileLimits() {}

  /** How much of its quota a volume uses. */
  public static long countedBytes(long usedBytes, long inodeCount) {
    return usedBytes + inodeCount * INODE_BYTES;
  }

  /** Rejects an unsigned size or offset beyond the largest file. */
  public static void requireSize(long size) {
    if (Long.compareUnsigned(size, MAX_FILE_BYTES) > 0) {
      throw ErrorCode.FILE_TOO_LARGE.exception(
          "a file has at most 2^62 bytes, not " + Long.toUnsignedString(size));
    }
  }

  /** Rejects a rename that has visited too many parents. */
  public static void requireAncestors(int visited) {
    if (visited > MAX_ANCESTORS) {
      throw ErrorCode.NAME_TOO_LONG.exception(
          "directories can be moved to a depth of at most " + MAX_ANCESTORS);
    }
  }
}
