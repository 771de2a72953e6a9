package dev.trivet.mount.kernel;

import java.nio.ByteBuffer;

/**
 * What {@code stat} shows of a file, as the protocol carries it ({@code fuse_attr}, 88 bytes).
 *
 * @param inode never 0
 * @param blocks of 512 bytes
 * @param accessNanos since the epoch, as are the other times
 * @param mode type and permission bits
 * @param device of a device node, as the protocol packs it
 */
public record Stat(
    long inode,
    long sizeBytes,
    long blocks,
    long accessNanos,
    long modifyNanos,
    long changeNanos,
    int mode,
    int links,
    int uid,
    int gid,
    int device) {
  /** The preferred I/O size. */
  private static final int BLOCK_BYTES = 4096;

  private static final long NANOS = 1_000_000_000L;
  private static final int STATX_BASIC_STATS = 0x7ff;
  private static final int STATX_BTIME = 0x800;

  /** The file system's own device number, which the kernel fills in, and the unused fields. */
  private static final int STATX_UNUSED_LONGS = 15;

  void put(ByteBuffer out) {
    out.putLong(inode)
        .putLong(sizeBytes)
        .putLong(blocks)
        .putLong(Math.floorDiv(accessNanos, NANOS))
        .putLong(Math.floorDiv(modifyNanos, NANOS))
        .putLong(Math.floorDiv(changeNanos, NANOS))
        .putInt((int) Math.floorMod(accessNanos, NANOS))
        .putInt((int) Math.floorMod(modifyNanos, NANOS))
        .putInt((int) Math.floorMod(changeNanos, NANOS))
        .putInt(mode)
        .putInt(links)
        .putInt(uid)
        .putInt(gid)
        .putInt(device)
        .putInt(BLOCK_BYTES)
        .putInt(0);
  }

  /** {@code fuse_statx}, 256 bytes. The kernel caches it only if it has all basic fields. */
  void putExtended(ByteBuffer out, long birthNanos) {
    out.putInt(STATX_BASIC_STATS | (birthNanos == 0 ? 0 : STATX_BTIME))
        .putInt(BLOCK_BYTES)
        .putLong(0) // No flag of chattr(1) is set.
        .putInt(links)
        .putInt(uid)
        .putInt(gid)
        .putShort((short) mode)
        .putShort((short) 0)
        .putLong(inode)
        .putLong(sizeBytes)
        .putLong(blocks)
        .putLong(0); // Nor is one supported.
    putTime(out, accessNanos);
    putTime(out, birthNanos);
    putTime(out, changeNanos);
    putTime(out, modifyNanos);
    out.putInt((device >>> 8) & 0xfff).putInt((device & 0xff) | ((device >>> 12) & 0xfff00));
    for (int i = 0; i < STATX_UNUSED_LONGS; i++) {
      out.putLong(0);
    }
  }

  private static void putTime(ByteBuffer out, long nanos) {
    out.putLong(Math.floorDiv(nanos, NANOS)).putInt((int) Math.floorMod(nanos, NANOS)).putInt(0);
  }
}
