package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import dev.trivet.files.callers.Caller;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One kernel request and the space for its response ({@code fuse_in_header}, {@code
 * fuse_out_header}). Owned by one thread at a time, and reused for later requests.
 *
 * <p>A request and its response are never both long, so they share one buffer: the response goes
 * after a short request. The response to a long request has a small separate buffer.
 */
public final class Request {
  private static final Logger LOG = LoggerFactory.getLogger(Request.class);
  private static final int IN_HEADER_BYTES = 40;
  private static final int OUT_HEADER_BYTES = 16;
  private static final int FUSE_WRITE_CACHE = 1;
  private static final int FUSE_INVALID_UIDGID = -1;

  /** Exceeds any request of names, paths and numbers. A longer request carries file data. */
  private static final int LONGEST_SHORT_BYTES = 8192;

  /** Exceeds the size of the response to a write. */
  private static final int SHORT_RESPONSE_BYTES = 64;

  private final MemorySegment state;
  private final MemorySegment in;
  private final ByteBuffer inBytes;
  private final Response longResponse;
  private final Response shortResponse;
  private Response response;
  private int descriptor;
  private int sentErrno;
  private int sentBytes;
  private boolean isDeferred;
  private final AtomicBoolean hasResponse = new AtomicBoolean();
  private volatile CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
  private volatile Caller caller = new Caller();

  /** The buffer for a response: all of it, its header and its body. */
  private record Response(MemorySegment out, ByteBuffer header, ByteBuffer body) {
    private static Response in(MemorySegment out) {
      ByteBuffer bytes = out.asByteBuffer().order(ByteOrder.nativeOrder());
      int bodyBytes = bytes.capacity() - OUT_HEADER_BYTES;
      return new Response(
          out, bytes, bytes.slice(OUT_HEADER_BYTES, bodyBytes).order(ByteOrder.nativeOrder()));
    }
  }

  /**
   * @param largestBytes the largest payload of a request or response, without headers
   */
  Request(Arena arena, int largestBytes) {
    this(arena, arena.allocate(LONGEST_SHORT_BYTES + OUT_HEADER_BYTES + largestBytes, 8));
  }

  /**
   * @param buffer larger than the largest transfer by 8 KiB and a header
   */
  Request(Arena arena, MemorySegment buffer) {
    state = arena.allocate(Libc.CALL_STATE);
    in = buffer;
    inBytes = in.asByteBuffer().order(ByteOrder.nativeOrder());
    longResponse = Response.in(in.asSlice(LONGEST_SHORT_BYTES));
    shortResponse = Response.in(arena.allocate(SHORT_RESPONSE_BYTES, 8));
    response = longResponse;
  }

  /** Blocks until the kernel has a request; returns its length or {@code -errno}. */
  long receive(int fromDescriptor) {
    descriptor = fromDescriptor;
    hasResponse.set(false);
    sentErrno = Errno.EINTR;
    isDeferred = false;
    abandoned = new CompletableFuture<>();
    caller = new Caller();
    long length = DeviceCalls.read(state, fromDescriptor, in, in.byteSize());
    response = length > LONGEST_SHORT_BYTES ? shortResponse : longResponse;
    return length;
  }

  /** Each request has its own. It leaves when the request is abandoned. */
  Caller caller() {
    return caller;
  }

  boolean hasResponse() {
    return hasResponse.get();
  }

  /** 0 after a success, and EINTR if the handler's response was discarded. */
  int sentErrno() {
    return sentErrno;
  }

  /** The length of the response's body. */
  int sentBytes() {
    return sentBytes;
  }

  /** About how much of the buffer the request and its response use. */
  int bufferBytes() {
    int responseBytes =
        switch (opcode()) {
          case Opcode.READ, Opcode.READDIR, Opcode.READDIRPLUS -> body().getInt(16);
          case Opcode.GETXATTR, Opcode.LISTXATTR -> body().getInt(0);
          default -> 0;
        };
    return Math.clamp(
        (long) inBytes.getInt(0) + responseBytes, 0, FuseConnection.MAX_TRANSFER_BYTES);
  }

  /** The size field of a WRITE's {@code fuse_write_in}. */
  public int writeSize() {
    return inBytes.getInt(IN_HEADER_BYTES + 16);
  }

  /** The kernel's number for this request. */
  public long unique() {
    return inBytes.getLong(8);
  }

  /** The calling thread; 0 if it is outside this process's PID namespace. */
  public int pid() {
    return inBytes.getInt(32);
  }

  /** Whether this writes back pages of a mapped file: no program waits for the result. */
  public boolean isPageWriteBack() {
    return opcode() == Opcode.WRITE && (body().getInt(20) & FUSE_WRITE_CACHE) != 0;
  }

  /** Whether the caller was released with an error; the handler's response is then discarded. */
  public boolean isAbandoned() {
    return abandoned.isDone();
  }

  /** Waits until the work has ended, in whatever way, or this request is abandoned. */
  public void awaitUnlessAbandoned(CompletableFuture<?> work) {
    var _ = CompletableFuture.anyOf(work, abandoned).handle((result, failure) -> true).join();
  }

  /**
   * Responds with an error while the handler is still running, unless it has responded. The only
   * method that another thread may call.
   */
  synchronized void abandon(int errno) {
    if (hasResponse.getAndSet(true)) {
      return;
    }
    abandoned.complete(true);
    caller.leave();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment out = arena.allocate(OUT_HEADER_BYTES, 8);
      ByteBuffer header = out.asByteBuffer().order(ByteOrder.nativeOrder());
      header.putInt(OUT_HEADER_BYTES).putInt(-errno).putLong(unique());
      // Fails only if the kernel has stopped waiting.
      var _ = DeviceCalls.write(arena.allocate(Libc.CALL_STATE), descriptor, out, OUT_HEADER_BYTES);
    }
  }

  /**
   * Leaves the response to {@link KernelChannel#respond}, so that the handler can return. False if
   * the request was abandoned first.
   */
  public boolean defer() {
    isDeferred = claimResponse();
    if (isDeferred) {
      sentErrno = 0;
      sentBytes = 0;
    }
    return isDeferred;
  }

  public boolean isDeferred() {
    return isDeferred;
  }

  /** False if the request was abandoned first. */
  private synchronized boolean claimResponse() {
    hasResponse.set(true);
    return !isAbandoned();
  }

  /** One of {@link Opcode}, or one that is not supported. */
  public int opcode() {
    return inBytes.getInt(4);
  }

  public long node() {
    return inBytes.getLong(16);
  }

  /**
   * Whether the caller is user 0, or cannot be identified. This may read from {@code /proc}, and
   * must not guard more than the kernel's own checks leave open.
   */
  public boolean mayBeFromRoot() {
    return uid() == FUSE_INVALID_UIDGID ? Callers.mayBeRoot(pid()) : uid() == 0;
  }

  /**
   * The owner of the inode that this request creates. For other requests, it and {@link #gid} are
   * the caller's before Linux 6.12, and -1 since, because the mount may be id-mapped.
   */
  public int uid() {
    return inBytes.getInt(24);
  }

  public int gid() {
    return inBytes.getInt(28);
  }

  /** What follows the header, in native byte order, at position 0. */
  public ByteBuffer body() {
    return inBytes
        .slice(IN_HEADER_BYTES, inBytes.getInt(0) - IN_HEADER_BYTES)
        .order(ByteOrder.nativeOrder());
  }

  /** The inode of a FORGET, or those of a BATCH_FORGET ({@code fuse_batch_forget_in}). */
  void forEachForgotten(LongConsumer action) {
    if (opcode() == Opcode.FORGET) {
      action.accept(node());
      return;
    }
    ByteBuffer body = body();
    for (int i = 0; i < body.getInt(0); i++) {
      action.accept(body.getLong(8 + 16 * i));
    }
  }

  /** The bytes up to the next NUL, which is skipped: how the kernel passes names. */
  public static byte[] takeName(ByteBuffer body) {
    int length = 0;
    while (body.get(body.position() + length) != 0) {
      length++;
    }
    byte[] name = new byte[length];
    body.get(name).get();
    return name;
  }

  /**
   * Returns the empty buffer for the response's body, in native byte order. Its content is sent.
   */
  public ByteBuffer reply() {
    return response.body().clear();
  }

  /** Reads back what was put into {@link #reply()}. */
  public long replyLong(int offset) {
    return response.body().getLong(offset);
  }

  /** What was put into {@link #reply()}, which ends at the buffer's position. */
  ByteBuffer filledReply() {
    return response.body();
  }

  /** Sends what was put into {@link #reply()}. */
  public void send() {
    send(0, response.body().position());
  }

  /** Sends a positive Linux error number. */
  public void sendError(int errno) {
    send(errno, 0);
  }

  private void send(int errno, int bodyBytes) {
    if (!claimResponse()) {
      return;
    }
    sentErrno = errno;
    sentBytes = bodyBytes;
    int length = OUT_HEADER_BYTES + bodyBytes;
    response.header().putInt(0, length).putInt(4, -errno).putLong(8, inBytes.getLong(8));
    long result = DeviceCalls.write(state, descriptor, response.out(), length);
    // ENOENT: the request was interrupted or aborted; ENODEV: unmounted meanwhile.
    if (result < 0 && result != -Errno.ENOENT && result != -Errno.ENODEV) {
      LOG.error(
          "the kernel rejected the response to opcode {}: errno {}, length {}",
          opcode(),
          -result,
          length);
    }
  }
}
