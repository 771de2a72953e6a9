package dev.trivet.mount.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small FUSE file system of symbolic links to its parent directory. A program that follows a link
 * waits until that is opened or cancelled, for as long as it takes.
 *
 * <p>The directory is listed as empty, and everything but readlink(2) gets its response at once. So
 * programs that visit every mount, such as df, never wait. Thread-safe. Needs root.
 */
public final class DeferredLinks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DeferredLinks.class);
  private static final long ROOT = 1;
  private static final int ECANCELED = 125;
  private static final int DIRECTORY_MODE = 0040755;
  private static final int LINK_MODE = 0120777;
  private static final byte[] TARGET = {'.', '.'};
  private static final int REQUEST_HEADER_BYTES = 40;
  private static final int RESPONSE_HEADER_BYTES = 16;
  private static final int BUFFER_BYTES = 16 << 10;

  /** Further callers of one link get EAGAIN. Docker has one. */
  private static final int MAX_WAITING_CALLERS = 16;

  private final Path directory;
  private final Descriptor device;

  /** By node id, which is also the link's name. */
  @GuardedBy("this") private final Map<Long, Link> links = new HashMap<>();

  @GuardedBy("this") private long lastId = ROOT;

  @GuardedBy("this") private boolean hasEnded;

  /** One link. Its fields are guarded by the file system's lock. */
  public final class Link {
    private final long id;

    /** The ids of the kernel's requests that have no response yet. */
    private final Set<Long> waiting = new HashSet<>();

    private boolean isOpen;
    private boolean wasFollowed;

    private Link(long id) {
      this.id = id;
    }

    public Path path() {
      return directory.resolve(Long.toString(id));
    }

    /** Whether any program has had to wait for it. */
    public boolean wasFollowed() {
      synchronized (DeferredLinks.this) {
        return wasFollowed;
      }
    }

    /** Lets present and later callers pass. */
    public void open() {
      synchronized (DeferredLinks.this) {
        isOpen = true;
        waiting.forEach(request -> respond(request, 0, ByteBuffer.wrap(TARGET)));
        waiting.clear();
      }
    }

    /** Removes the link. Present and later callers get ECANCELED. */
    public void cancel() {
      synchronized (DeferredLinks.this) {
        links.remove(id);
        waiting.forEach(request -> fail(request, ECANCELED));
        waiting.clear();
      }
    }
  }

  private DeferredLinks(Path directory, Descriptor device) {
    this.directory = directory;
    this.device = device;
  }

  /** Mounts the file system on a directory, which is created if needed. */
  public static DeferredLinks mount(Path directory) throws IOException {
    Files.createDirectories(directory);
    Descriptor device = Descriptor.openFuseDevice();
    try {
      Handshake.mount(device, directory, "trivet-spares", MountOptions.DEFAULT);
    } catch (IOException e) {
      device.close();
      throw e;
    }
    DeferredLinks mounted = new DeferredLinks(directory, device);
    Thread.ofPlatform().daemon().name("deferred-links").start(mounted::serve);
    return mounted;
  }

  public synchronized Link add() {
    Link link = new Link(++lastId);
    links.put(link.id, link);
    return link;
  }

  /** False once it was unmounted, also by another program. */
  public boolean isMounted() throws IOException {
    synchronized (this) {
      if (hasEnded) {
        return false;
      }
    }
    return Mounts.deviceAt(directory) != null;
  }

  private void serve() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Libc.CALL_STATE);
      MemorySegment buffer = arena.allocate(BUFFER_BYTES, 8);
      while (true) {
        long length = DeviceCalls.read(state, device.number(), buffer, BUFFER_BYTES);
        if (length >= REQUEST_HEADER_BYTES) {
          handle(buffer.asSlice(0, length).asByteBuffer().order(ByteOrder.nativeOrder()));
        } else if (length != -Errno.EINTR && length != -Errno.ENOENT && length != -Errno.EAGAIN) {
          LOG.debug("the mount at {} has ended: errno {}", directory, -length);
          return;
        }
      }
    } finally {
      synchronized (this) {
        hasEnded = true;
        device.close();
      }
    }
  }

  private synchronized void handle(ByteBuffer request) {
    long unique = request.getLong(8);
    long node = request.getLong(16);
    switch (request.getInt(4)) {
      case Opcode.INIT -> respond(unique, 0, initResponse());
      case Opcode.LOOKUP ->
          lookUp(unique, request.position(REQUEST_HEADER_BYTES).limit(request.limit() - 1));
      // No time of validity, so that the kernel asks again.
      case Opcode.GETATTR -> respond(unique, 0, withAttributes(zeros(104), 16, node));
      case Opcode.READLINK -> readLink(unique, node);
      case Opcode.INTERRUPT -> interrupt(request.getLong(REQUEST_HEADER_BYTES));
      case Opcode.STATFS -> respond(unique, 0, zeros(80));
      case Opcode.OPENDIR -> respond(unique, 0, zeros(16));
      case Opcode.READDIR, Opcode.RELEASEDIR, Opcode.DESTROY -> respond(unique, 0, zeros(0));
      case Opcode.FORGET, Opcode.BATCH_FORGET -> {}
      default -> fail(unique, Errno.ENOSYS);
    }
  }

  /** fuse_init_out without any feature, and with the smallest writes. */
  private static ByteBuffer initResponse() {
    return zeros(64).putInt(0, InitFlags.MAJOR).putInt(4, InitFlags.OLDEST_MINOR).putInt(20, 4096);
  }

  @GuardedBy("this") private void lookUp(long unique, ByteBuffer nameBytes) {
    String name = UTF_8.decode(nameBytes).toString();
    if (!name.matches("[0-9]{1,18}")) {
      fail(unique, Errno.ENOENT);
      return;
    }
    long id = Long.parseLong(name);
    if (links.containsKey(id)) {
      respond(unique, 0, withAttributes(zeros(128).putLong(0, id), 40, id));
    } else {
      fail(unique, ECANCELED);
    }
  }

  @GuardedBy("this") private void readLink(long unique, long node) {
    Link link = links.get(node);
    if (link == null) {
      fail(unique, ECANCELED);
    } else if (link.isOpen) {
      respond(unique, 0, ByteBuffer.wrap(TARGET));
    } else if (link.waiting.size() < MAX_WAITING_CALLERS) {
      link.waiting.add(unique);
      link.wasFollowed = true;
    } else {
      fail(unique, Errno.EAGAIN);
    }
  }

  /** Without a response, not even SIGKILL would end the caller. Go programs repeat the call. */
  @GuardedBy("this") private void interrupt(long interrupted) {
    for (Link link : links.values()) {
      if (link.waiting.remove(interrupted)) {
        fail(interrupted, Errno.EINTR);
      }
    }
  }

  /** Fills in the fuse_attr at an offset. */
  private static ByteBuffer withAttributes(ByteBuffer body, int offset, long node) {
    return body.putLong(offset, node)
        .putLong(offset + 8, TARGET.length)
        .putInt(offset + 60, node == ROOT ? DIRECTORY_MODE : LINK_MODE)
        .putInt(offset + 64, 1);
  }

  private static ByteBuffer zeros(int length) {
    return ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
  }

  private void fail(long unique, int errno) {
    respond(unique, errno, zeros(0));
  }

  private synchronized void respond(long unique, int errno, ByteBuffer body) {
    if (hasEnded) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      int length = RESPONSE_HEADER_BYTES + body.remaining();
      MemorySegment out = arena.allocate(length, 8);
      out.asByteBuffer()
          .order(ByteOrder.nativeOrder())
          .putInt(length)
          .putInt(-errno)
          .putLong(unique)
          .put(body);
      // This fails only if the caller or the mount is gone.
      var _ = DeviceCalls.write(arena.allocate(Libc.CALL_STATE), device.number(), out, length);
    }
  }

  /** Callers that still wait get an error. */
  @Override
  public void close() {
    synchronized (this) {
      List.copyOf(links.values()).forEach(Link::cancel);
      if (hasEnded) {
        return;
      }
    }
    Mounts.abandon(directory);
  }
}
