package dev.trivet.mount.kernel;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The files that may have dirty pages in the kernel. It does not report mappings, but a shared,
 * writable one keeps a handle open that allows both reading and writing. Thread-safe.
 */
public final class MappableFiles {
  private static final int O_ACCMODE = 3;
  private static final int O_RDWR = 2;

  /** The number of such handles, by inode. Bounded by the system's limit of open files. */
  private final Map<Long, Integer> handles = new ConcurrentHashMap<>();

  private volatile boolean hasUnknownHandles;

  /** Another process has served the mount before, so any file may be mapped. */
  public void assumeAll() {
    hasUnknownHandles = true;
  }

  /** A request has succeeded, and its response is about to be sent. */
  public void succeeded(Request request) {
    count(request, 1);
    if (request.opcode() == Opcode.RELEASE) {
      add(request.node(), request.body().getInt(8), -1);
    }
  }

  /** The kernel did not get the response of a request that had succeeded. */
  public void undone(Request request) {
    count(request, -1);
  }

  public boolean contains(long inode) {
    return hasUnknownHandles || handles.containsKey(inode);
  }

  /** Whether a file other than the given one may be mapped. */
  public boolean containsOtherThan(long inode) {
    return hasUnknownHandles || handles.size() > (handles.containsKey(inode) ? 1 : 0);
  }

  public boolean isEmpty() {
    return !hasUnknownHandles && handles.isEmpty();
  }

  private void count(Request request, int change) {
    switch (request.opcode()) {
      case Opcode.OPEN -> add(request.node(), request.body().getInt(0), change);
      case Opcode.CREATE, Opcode.TMPFILE ->
          add(request.replyLong(0), request.body().getInt(0), change);
      default -> {}
    }
  }

  private void add(long inode, int flags, int change) {
    if ((flags & O_ACCMODE) == O_RDWR) {
      handles.compute(
          inode,
          (_, before) -> {
            int after = (before == null ? 0 : before) + change;
            return after > 0 ? after : null;
          });
    }
  }
}
