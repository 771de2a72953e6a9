package dev.trivet.mount.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Sends a handler the requests that the kernel would send for files in the root directory. A file
 * in memory takes the place of /dev/fuse, so this needs no privileges. Each method throws if the
 * response is an error. Confined to one thread.
 */
public final class SimulatedKernel implements AutoCloseable {
  private static final long ROOT = 1;
  private static final int HEADER_BYTES = 40;
  private static final int TRANSFER_HEADER_BYTES = 40;
  private static final int O_RDWR = 2;
  private static final int MFD_CLOEXEC = 1;

  /** Where {@code fuse_open_out} begins in the response to CREATE. */
  private static final int ENTRY_BYTES = 128;

  private final RequestHandler handler;
  private final Descriptor device;
  private final MemorySegment message =
      Arena.ofAuto()
          .allocate(HEADER_BYTES + TRANSFER_HEADER_BYTES + FuseConnection.MAX_TRANSFER_BYTES);
  private final Request request = new Request(Arena.ofAuto(), FuseConnection.MAX_TRANSFER_BYTES);
  private long unique;

  /** Makes requests. */
  @FunctionalInterface
  public interface Program<T> {
    T run(SimulatedKernel kernel) throws IOException;
  }

  /** An open file. */
  public record Handle(long inode, long number) {}

  public SimulatedKernel(RequestHandler handler) throws IOException {
    this.handler = handler;
    try (Arena arena = Arena.ofConfined()) {
      device =
          new Descriptor(call("memfd_create", arena.allocateFrom("fuse").address(), MFD_CLOEXEC));
    }
  }

  public Handle create(String name) throws IOException {
    send(Opcode.LOOKUP, ROOT, putName(body(), name));
    send(Opcode.CREATE, ROOT, putName(body().putInt(O_RDWR).putInt(0644).putLong(0), name));
    return new Handle(request.replyLong(0), request.replyLong(ENTRY_BYTES));
  }

  /** Opens a file that exists. */
  public Handle open(String name) throws IOException {
    send(Opcode.LOOKUP, ROOT, putName(body(), name));
    long inode = request.replyLong(0);
    send(Opcode.OPEN, inode, body().putInt(O_RDWR).putInt(0));
    return new Handle(inode, request.replyLong(0));
  }

  /** Writes up to 1 MiB of arbitrary bytes. */
  public void write(Handle file, long offset, int length) throws IOException {
    ByteBuffer body = transfer(file.number(), offset, length);
    send(Opcode.WRITE, file.inode(), body.position(body.position() + length));
  }

  /** Reads a range that must lie within the file, and discards it. */
  public void read(Handle file, long offset, int length) throws IOException {
    send(Opcode.READ, file.inode(), transfer(file.number(), offset, length));
    if (request.sentBytes() != length) {
      throw new IOException(
          "read " + request.sentBytes() + " of " + length + " bytes at " + offset);
    }
  }

  public void sync(Handle file) throws IOException {
    send(Opcode.FSYNC, file.inode(), body().putLong(file.number()).putLong(0));
  }

  public void stat(Handle file) throws IOException {
    send(Opcode.GETATTR, file.inode(), body().putLong(0).putLong(0));
  }

  public void release(Handle file) throws IOException {
    send(Opcode.FLUSH, file.inode(), closing(file.number()));
    send(Opcode.RELEASE, file.inode(), closing(file.number()));
  }

  public void unlink(String name) throws IOException {
    send(Opcode.UNLINK, ROOT, putName(body(), name));
  }

  /** Reads the directory's first page. */
  public void list() throws IOException {
    send(Opcode.OPENDIR, ROOT, body().putLong(0));
    long handle = request.replyLong(0);
    send(Opcode.READDIRPLUS, ROOT, transfer(handle, 0, 4096));
    send(Opcode.RELEASEDIR, ROOT, closing(handle));
  }

  @Override
  public void close() {
    device.close();
  }

  private ByteBuffer body() {
    return message.asByteBuffer().order(ByteOrder.nativeOrder()).position(HEADER_BYTES);
  }

  /** {@code fuse_read_in} or {@code fuse_write_in}. */
  private ByteBuffer transfer(long handle, long offset, int length) {
    return body()
        .putLong(handle)
        .putLong(offset)
        .putInt(length)
        .putInt(0)
        .putLong(0)
        .putInt(O_RDWR)
        .putInt(0);
  }

  /** {@code fuse_flush_in} or {@code fuse_release_in}. */
  private ByteBuffer closing(long handle) {
    return body().putLong(handle).putInt(O_RDWR).putInt(0).putLong(0);
  }

  private static ByteBuffer putName(ByteBuffer body, String name) {
    return body.put(name.getBytes(UTF_8)).put((byte) 0);
  }

  private void send(int opcode, long inode, ByteBuffer body) throws IOException {
    int length = body.position();
    body.rewind().putInt(length).putInt(opcode).putLong(++unique).putLong(inode);
    var _ = call("ftruncate", device.number(), length);
    var _ = call("pwrite", device.number(), message.address(), length, 0);
    var _ = call("lseek", device.number(), 0, 0);
    var _ = Libc.require((int) request.receive(device.number()), "read");
    handler.handle(request);
    if (request.sentErrno() != 0) {
      throw new IOException("opcode " + opcode + " failed: errno " + request.sentErrno());
    }
  }

  private static int call(String function, long... arguments) throws IOException {
    return Libc.require(Libc.call(function, arguments), function);
  }
}
