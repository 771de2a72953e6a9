package dev.trivet.mount.shared;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.kernel.Stat;
import dev.trivet.mount.posix.FileTypes;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the kernel drop the cached pages of a file, by having another process open it.
 *
 * <p>A thread that drops pages waits uninterruptibly for the requests that hold them. A thread of
 * this process would keep /dev/fuse open after SIGKILL, and so wait forever. A child shell has no
 * such descriptor: when this process dies, the kernel fails the requests and the shell ends too.
 *
 * <p>The shell reaches an inode through a hidden directory in the mount's root, whose name is
 * random and is not listed. The open drops the pages because its response lacks FOPEN_KEEP_CACHE.
 * The shell is started at the first need. Thread-safe.
 */
final class PageDropper {
  private static final Logger LOG = LoggerFactory.getLogger(PageDropper.class);
  private static final int MAX_RUNNING = 32;
  private static final int DIRECTORY_SECONDS = 3600;
  private static final String SIZE_SUFFIX = ".size";

  /**
   * Each open has its own process and reports before it closes, because a close waits for a write
   * to the file, which may be waiting for the report. {@code jobs} frees the ended processes.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      while read -r slot size; do
        {
          { [ -z "$size" ] || [ -e "$1/$slot$size" ]; echo "$slot dropped"; } 3<"$1/$slot" ||
            echo "$slot failed"
        } &
        jobs >/dev/null
      done
      """;

  /** One request to drop a file's pages. */
  static final class Drop {
    /** False if the file could not be opened. */
    final CompletableFuture<Boolean> done = new CompletableFuture<>();

    /** Whether the file no longer exists. */
    volatile boolean isGone;

    private final long inode;
    private final boolean updatesSize;

    /** Of the process that opens the file; 0 until it has looked the file up. */
    private volatile int pid;

    private volatile boolean isUpdatingSize;

    private Drop(long inode, boolean updatesSize) {
      this.inode = inode;
      this.updatesSize = updatesSize;
    }

    /** Whether its process is in an uninterruptible wait, as for a locked page. */
    boolean isBlocked() {
      try {
        String stat = Files.readString(Path.of("/proc/" + pid, "stat"), ISO_8859_1);
        return stat.startsWith(") D", stat.lastIndexOf(')'));
      } catch (IOException _) {
        return false;
      }
    }
  }

  private final KernelChannel kernel;
  private final String name;

  /** Node ids of files are positive. That of an earlier process may still be cached. */
  private final Stat directory;

  // Guarded by this object's monitor.
  private final Map<String, Drop> running = new HashMap<>();

  /** Bounded by the open files and the waiting requests. */
  private final Deque<Drop> waiting = new ArrayDeque<>();

  private @Nullable Process shell;
  private boolean isStarted;
  private boolean isClosed;

  PageDropper(KernelChannel kernel) {
    UUID random = UUID.randomUUID();
    long node = random.getLeastSignificantBits() | Long.MIN_VALUE;
    this.kernel = kernel;
    this.name = ".trivet-" + random;
    this.directory = new Stat(node, 0, 0, 0, 0, 0, FileTypes.DIRECTORY | 0500, 2, 0, 0, 0);
  }

  /**
   * Begins to drop a file's pages. Does not block.
   *
   * @param updatesSize whether the kernel also fetches the file's size afterwards
   */
  synchronized Drop start(long inode, boolean updatesSize) {
    Drop drop = new Drop(inode, updatesSize);
    if (isClosed) {
      drop.done.complete(false);
      return drop;
    }
    waiting.add(drop);
    if (!isStarted) {
      isStarted = true;
      Thread.ofPlatform().daemon().name("volume-pages").start(this::runShell);
    }
    dispatch();
    return drop;
  }

  /** Whether an open of the file may be the shell's, and so must not keep the pages. */
  synchronized boolean isDropping(long inode) {
    return running.values().stream().anyMatch(drop -> drop.inode == inode);
  }

  synchronized void close() {
    isClosed = true;
    if (shell != null) {
      shell.toHandle().destroyForcibly();
    }
  }

  /** The pipe has room for all running drops, so this does not block. */
  private void dispatch() {
    for (int slot = 0; shell != null && slot < MAX_RUNNING && !waiting.isEmpty(); slot++) {
      if (running.putIfAbsent(Integer.toString(slot), waiting.getFirst()) == null) {
        String line = slot + " " + (waiting.removeFirst().updatesSize ? SIZE_SUFFIX : "") + "\n";
        try {
          shell.getOutputStream().write(line.getBytes(ISO_8859_1));
          shell.getOutputStream().flush();
        } catch (IOException _) {
          // The shell has died, and runShell fails its drops.
          return;
        }
      }
    }
  }

  private void runShell() {
    ProcessBuilder builder =
        new ProcessBuilder("/bin/sh", "-c", SCRIPT, "trivet-pages", kernel.directory() + "/" + name)
            .directory(new File("/"))
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().clear();
    try {
      Process process = builder.start();
      try (BufferedReader reports = process.inputReader(ISO_8859_1)) {
        started(process);
        for (String line = reports.readLine(); line != null; line = reports.readLine()) {
          reported(line.substring(0, line.indexOf(' ')), line.endsWith("dropped"));
        }
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      LOG.debug("the shell that drops pages failed", e);
    } finally {
      ended().forEach(drop -> drop.done.complete(false));
    }
  }

  private synchronized void started(Process process) {
    shell = process;
    if (isClosed) {
      close();
    }
    dispatch();
  }

  private void reported(String slot, boolean isDropped) {
    Drop drop;
    synchronized (this) {
      drop = running.remove(slot);
      dispatch();
    }
    if (drop != null) {
      drop.done.complete(isDropped);
    }
  }

  /** The next drop starts a new shell. */
  private synchronized List<Drop> ended() {
    List<Drop> failed = Stream.concat(running.values().stream(), waiting.stream()).toList();
    running.clear();
    waiting.clear();
    shell = null;
    isStarted = false;
    return failed;
  }

  /** Must see every request. Returns true if it was for the hidden directory and has its reply. */
  boolean handle(FileSystem files, Request request) {
    boolean isLookup = request.opcode() == Opcode.LOOKUP;
    boolean isGetattr = request.opcode() == Opcode.GETATTR;
    if (request.node() >= 0) {
      if (isLookup && request.node() == FileTypes.ROOT && lookedUp(request).equals(name)) {
        FuseReplies.entry(request.reply(), directory, DIRECTORY_SECONDS);
        return true;
      }
      if (isGetattr && isShellBeforeDrop(request)) {
        keepSize(request.node());
      }
      return false;
    }
    if (request.node() != directory.inode() || !(isLookup || isGetattr)) {
      throw new ErrnoException(Errno.ENOENT);
    }
    if (isLookup) {
      lookUpFile(files, request);
    } else {
      FuseReplies.attributes(request.reply(), directory, DIRECTORY_SECONDS);
    }
    return true;
  }

  private void lookUpFile(FileSystem files, Request request) {
    String file = lookedUp(request);
    Drop drop;
    synchronized (this) {
      drop = running.get(file.replace(SIZE_SUFFIX, ""));
      if (drop == null) {
        throw new ErrnoException(Errno.ENOENT);
      }
      drop.pid = request.pid();
      drop.isUpdatingSize = file.endsWith(SIZE_SUFFIX);
    }
    if (!drop.isUpdatingSize) {
      keepSize(drop.inode);
    }
    try {
      FuseReplies.entry(request.reply(), FileTypes.stat(files.attributes(drop.inode)), 0);
    } catch (ErrnoException | TrivetException e) {
      drop.isGone =
          e instanceof ErrnoException
              || (e instanceof TrivetException failure && failure.code() == ErrorCode.NO_ENTRY);
      throw e;
    }
  }

  /** Whether a request is from the process that is opening its inode for a drop. */
  synchronized boolean isShellBeforeDrop(Request request) {
    return request.pid() != 0
        && running.values().stream()
            .anyMatch(drop ->
                drop.pid == request.pid() && drop.inode == request.node() && !drop.isUpdatingSize);
  }

  /**
   * Makes the kernel ignore the attributes in a response that is about to be sent. It raises the
   * size before it drops the last page, and meanwhile a reader would get the zeros beyond the old
   * end.
   *
   * <p>This affects every response that is in flight, so it is left out while another drop fetches
   * the size for a lock.
   */
  private synchronized void keepSize(long inode) {
    if (running.values().stream().noneMatch(drop -> drop.inode == inode && drop.isUpdatingSize)) {
      kernel.dropAttributes(inode);
    }
  }

  private static String lookedUp(Request request) {
    return new String(Request.takeName(request.body()), ISO_8859_1);
  }
}
