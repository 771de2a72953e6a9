package dev.trivet.mount.requests;

import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.Privileges;
import dev.trivet.mount.caches.CacheTimes;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;
import java.nio.ByteBuffer;

/** Requests about attributes and space. */
final class AttributeRequests {

  private static final int FATTR_MODE = 1;
  private static final int FATTR_UID = 1 << 1;
  private static final int FATTR_GID = 1 << 2;
  private static final int FATTR_SIZE = 1 << 3;
  private static final int FATTR_ATIME = 1 << 4;
  private static final int FATTR_MTIME = 1 << 5;
  private static final int FATTR_ATIME_NOW = 1 << 7;
  private static final int FATTR_MTIME_NOW = 1 << 8;
  private static final int FATTR_KILL_SUIDGID = 1 << 11;
  private static final int FATTR_CHANGES =
      FATTR_MODE | FATTR_UID | FATTR_GID | FATTR_SIZE | FATTR_ATIME | FATTR_MTIME;
  private static final long NANOS = 1_000_000_000L;
  private static final int BLOCK_BYTES = 4096;

  /** Times are stored as 64 bits of nanoseconds: from 1677 to 2262. */
  private static final long MAX_SECONDS = Long.MAX_VALUE / NANOS - 1;

  private final CacheTimes times;

  AttributeRequests(CacheTimes times) {
    this.times = times;
  }

  void get(FileSystem files, Request request) {
    put(request, files.attributes(request.node()));
  }

  /** Linux 6.6 and later send this instead of GETATTR if a program asks for the birth time. */
  void statx(FileSystem files, Request request) {
    Attributes found = files.attributes(request.node());
    FuseReplies.statx(
        request.reply(),
        FileTypes.stat(found),
        found.getBirthTimeNanos(),
        times.ofAttributes(found));
  }

  /** chmod, chown, truncate and utimens ({@code fuse_setattr_in}). */
  void set(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    int valid = body.getInt(0);
    SetAttributes.Builder change = SetAttributes.newBuilder().setInode(request.node());
    if ((valid & FATTR_MODE) != 0) {
      change.setMode(body.getInt(68) & FileTypes.PERMISSION_BITS);
    }
    if ((valid & FATTR_UID) != 0) {
      change.setUid(body.getInt(76));
    }
    if ((valid & FATTR_GID) != 0) {
      change.setGid(body.getInt(80));
    }
    if ((valid & FATTR_SIZE) != 0) {
      change.setSizeBytes(body.getLong(16));
    }
    if ((valid & FATTR_ATIME_NOW) != 0) {
      change.setAccessTimeNow(true);
    } else if ((valid & FATTR_ATIME) != 0) {
      change.setAccessTimeNanos(nanos(body.getLong(32), body.getInt(56)));
    }
    if ((valid & FATTR_MTIME_NOW) != 0) {
      change.setModifyTimeNow(true);
    } else if ((valid & FATTR_MTIME) != 0) {
      change.setModifyTimeNanos(nanos(body.getLong(40), body.getInt(60)));
    }
    // Before a write or fallocate that drops privileges, the kernel sends a request that changes
    // nothing. Dropping them here gives it the new mode, which it would not fetch after a write.
    boolean dropsSetIds = (valid & FATTR_KILL_SUIDGID) != 0 || (valid & FATTR_CHANGES) == 0;
    if (dropsSetIds || (valid & (FATTR_UID | FATTR_GID | FATTR_SIZE)) != 0) {
      Privileges.drop(files, request.node(), dropsSetIds);
    }
    put(request, files.setAttributes(change.build()));
  }

  /** A time that cannot be stored becomes the nearest that can, as on other file systems. */
  private static long nanos(long seconds, int nanos) {
    return Math.clamp(seconds, -MAX_SECONDS, MAX_SECONDS) * NANOS + nanos;
  }

  private void put(Request request, Attributes attributes) {
    FuseReplies.attributes(
        request.reply(), FileTypes.stat(attributes), times.ofAttributes(attributes));
  }

  void space(FileSystem files, Request request) {
    FileSystem.Usage usage = files.usage();
    FuseReplies.space(
        request.reply(),
        usage.totalBytes() / BLOCK_BYTES,
        usage.freeBytes() / BLOCK_BYTES,
        usage.inodes(),
        BLOCK_BYTES);
  }
}
