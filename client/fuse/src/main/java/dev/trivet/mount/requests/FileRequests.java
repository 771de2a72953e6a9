package dev.trivet.mount.requests;

import dev.trivet.errors.Errno;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.posix.Privileges;
import dev.trivet.files.queue.Futures;
import dev.trivet.mount.kernel.FuseConnection;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.shared.SharedMount;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Requests about the bytes of files.
 *
 * <p>A handle says whether the file may be written; all else is kept by inode. On a shared volume
 * it also has a number, for locks and for {@link dev.trivet.mount.shared.KernelPages}.
 */
final class FileRequests {
  private static final long WRITABLE = 1;

  /** The handle bypasses the page cache. */
  private static final long UNCACHED = 2;

  private static final int NUMBER_SHIFT = 2;
  private static final int WRITE_HEADER_BYTES = 40;
  private static final int FUSE_WRITE_KILL_SUIDGID = 1 << 2;

  /** Null unless the volume is shared. */
  private final @Nullable SharedMount sharing;

  private final ClearedRanges cleared;

  /** Set before the first request. */
  private boolean distrustsPages;

  FileRequests(@Nullable SharedMount sharing, ClearedRanges cleared) {
    this.cleared = cleared;
    this.sharing = sharing;
  }

  /** Makes every open drop the file's cached pages. */
  void distrustPages() {
    distrustsPages = true;
  }

  /** Called before any request is handled. Needs an {@link #end} after the response. */
  void begin(Request request) {
    if (sharing != null) {
      sharing.pages().begin(request);
    }
  }

  void end(Request request) {
    if (sharing != null) {
      sharing.pages().end(request);
    }
  }

  /** Returns true if the request only serves to drop pages, and has its reply. */
  boolean respondForPages(FileSystem files, Request request) {
    return sharing != null && sharing.pages().handle(files, request);
  }

  /** Sends the reply of any request that has succeeded. That of a write may follow later. */
  void send(Request request) {
    if (sharing != null && request.opcode() == Opcode.WRITE && !request.isPageWriteBack()) {
      boolean isCached = (request.body().getLong(0) & UNCACHED) == 0;
      // The kernel drops the pages that an ordinary O_DIRECT write covers.
      boolean isDirect = isCached && new OpenFlags(request.body().getInt(32)).isDirect();
      // The reply is a fuse_write_out, whose padding is zero.
      if (!isDirect && sharing.pages().deferWrite(request, isCached, (int) request.replyLong(0))) {
        return;
      }
    }
    request.send();
  }

  /** {@code fuse_open_in}. */
  void open(FileSystem files, Request request) {
    OpenFlags flags = new OpenFlags(request.body().getInt(0));
    if (sharing != null && !flags.writes()) {
      sharing.files().awaitFirstContent(request.node());
    }
    boolean mayKeepCache = files.open(request.node());
    if (sharing != null && sharing.pages().isDropper(request)) {
      // A process that waits for a FLUSH cannot be killed, and the shell must end with this one.
      long handle = sharing.pages().nextHandle() << NUMBER_SHIFT;
      FuseReplies.opened(request.reply(), handle, FuseReplies.FOPEN_NOFLUSH);
    } else {
      putOpened(request.reply(), request.node(), flags, mayKeepCache);
    }
  }

  /** Appends the {@code fuse_open_out} of a file that has been opened. */
  void putOpened(ByteBuffer reply, long inode, OpenFlags flags, boolean mayKeepCache) {
    long handle = flags.writes() ? WRITABLE : 0;
    int options = mayKeepCache && !distrustsPages ? FuseReplies.FOPEN_KEEP_CACHE : 0;
    if (sharing != null) {
      handle |= sharing.pages().nextHandle() << NUMBER_SHIFT;
      options = sharing.pages().mayKeep(inode) ? options : 0;
      // The page cache would split an append in two, and keep it at an offset that may be wrong.
      if (flags.writes() && flags.appends()) {
        handle |= UNCACHED;
        options |= FuseReplies.FOPEN_DIRECT_IO;
      }
    } else if (!flags.writes()) {
      // On a shared volume, even this close must be reported, because it ends locks.
      options |= FuseReplies.FOPEN_NOFLUSH;
    }
    FuseReplies.opened(reply, handle, options);
  }

  /** {@code fuse_read_in}. */
  void read(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    long offset = body.getLong(8);
    int length = body.getInt(16);
    if (length < 0 || length > FuseConnection.MAX_TRANSFER_BYTES) {
      throw new ErrnoException(Errno.EINVAL);
    }
    var _ = use(request);
    files.read(request.node(), offset, request.reply().limit(length));
  }

  /** {@code fuse_write_in}, then the bytes. */
  void write(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    long inode = request.node();
    long offset = body.getLong(8);
    int size = body.getInt(16);
    if (offset < 0 || offset > FileTypes.MAX_FILE_BYTES - size) {
      throw new ErrnoException(Errno.EFBIG);
    }
    boolean isUncached = (use(request) & UNCACHED) != 0;
    OpenFlags flags = new OpenFlags(body.getInt(32));
    // The kernel's offset for an append is the size that it saw last.
    boolean isAppend = sharing != null && flags.appends() && !request.isPageWriteBack();
    int accepted = accept(files, request, isAppend);
    if (sharing != null && request.isPageWriteBack()) {
      sharing.pagesWrittenBack(inode, body.getLong(0) >> NUMBER_SHIFT);
      sharing.files().flushIfClosed(inode, work -> await(request, work));
    }
    if (sharing != null && isAppend && !isUncached) {
      sharing.pages().changed(inode, () -> true);
    }
    if (flags.isSynchronous() && (flags.isDirect() || isUncached)) {
      // The kernel sends FSYNC after other synchronous writes, but not after direct ones.
      files.sync(inode);
    } else if (flags.isDirect()) {
      // On a disk, an fsync of any file flushes all completed direct writes. InnoDB relies on it:
      // it syncs a checkpoint before the pages that the checkpoint covers.
      files.orderWrites(inode, work -> await(request, work));
    }
    FuseReplies.written(request.reply(), accepted);
  }

  private int accept(FileSystem files, Request request, boolean isAppend) {
    ByteBuffer body = request.body();
    long inode = request.node();
    try {
      if (!request.isPageWriteBack()) {
        Privileges.drop(files, inode, (body.getInt(20) & FUSE_WRITE_KILL_SUIDGID) != 0);
      }
      ByteBuffer data = body.slice(WRITE_HEADER_BYTES, body.getInt(16));
      long offset = body.getLong(8);
      if (request.isPageWriteBack()) {
        // The kernel would take a short write of mapped pages for a complete one.
        return cleared.writeBack(
            inode, offset, data, () -> files.write(inode, offset, data, false));
      }
      return isAppend ? files.append(inode, data) : files.write(inode, offset, data, true);
    } catch (RuntimeException e) {
      files.writeFailed(inode, request.isPageWriteBack());
      if (sharing != null) {
        sharing.pages().changed(inode, () -> true);
      }
      throw e;
    }
  }

  /** A close of a descriptor ({@code fuse_flush_in}). */
  void flush(FileSystem files, Request request) {
    try {
      if ((use(request) & WRITABLE) != 0) {
        files.flush(request.node(), work -> await(request, work));
      }
    } finally {
      if (sharing != null) {
        sharing.files().locks().closed(request.node(), request.body().getLong(16));
        sharing.files().locks().closing(request.node(), request.body().getLong(0));
      }
    }
    request.reply();
  }

  /** Gives up with the request, so that a killed process's closes do not occupy request slots. */
  private static void await(Request request, CompletableFuture<Void> work) {
    if (!work.isDone()) {
      request.awaitUnlessAbandoned(work);
    }
    if (!request.isAbandoned()) {
      Futures.join(work);
    }
  }

  void sync(FileSystem files, Request request) {
    files.sync(request.node());
    request.reply();
  }

  void release(FileSystem files, Request request) {
    try {
      if (sharing != null) {
        sharing.files().locks().released(request.node(), request.body().getLong(0));
      }
    } finally {
      files.close(request.node());
    }
    request.reply();
  }

  /** Returns the handle with which the request's body begins. */
  private long use(Request request) {
    long handle = request.body().getLong(0);
    if (sharing != null) {
      sharing.pages().used(request.node(), handle >> NUMBER_SHIFT);
    }
    return handle;
  }
}
