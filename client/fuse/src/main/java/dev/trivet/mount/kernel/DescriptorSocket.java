package dev.trivet.mount.kernel;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A Unix socket whose messages are a short text and at most one file descriptor, which the JDK's
 * sockets cannot carry. The structures have the same layout on x86-64 and arm64.
 */
public final class DescriptorSocket implements AutoCloseable {
  /** What was received. The receiver must close the descriptor. */
  public record Message(String text, @Nullable Descriptor descriptor) {}

  private static final int AF_UNIX = 1;
  private static final int SOCK_SEQPACKET = 5;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVTIMEO = 20;
  private static final int SO_SNDTIMEO = 21;
  private static final int SCM_RIGHTS = 1;
  private static final int MSG_NOSIGNAL = 0x4000;
  private static final int MSG_CMSG_CLOEXEC = 0x40000000;
  private static final int BACKLOG = 8;
  private static final int MAX_PATH_BYTES = 107;
  private static final int MAX_TEXT_BYTES = 1024;

  // struct msghdr, and a struct cmsghdr with one descriptor.
  private static final int HEADER_BYTES = 56;
  private static final int IOV_OFFSET = 16;
  private static final int IOV_COUNT_OFFSET = 24;
  private static final int CONTROL_OFFSET = 32;
  private static final int CONTROL_LENGTH_OFFSET = 40;
  private static final int CONTROL_BYTES = 20;
  private static final int CONTROL_DATA_OFFSET = 16;

  private final Descriptor socket;

  private DescriptorSocket(int number) {
    this.socket = new Descriptor(number);
  }

  /** Listens on a path that does not exist yet. */
  public static DescriptorSocket listen(Path path) throws IOException {
    DescriptorSocket listener = create();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment address = address(arena, path);
      listener.call("bind", address.address(), address.byteSize());
      listener.call("listen", BACKLOG);
      return listener;
    } catch (IOException e) {
      listener.close();
      throw new IOException("cannot listen on " + path + ": " + e.getMessage(), e);
    }
  }

  /**
   * Connects to a listener.
   *
   * @param timeout of the connect and of each later send and receive, in whole seconds
   */
  public static DescriptorSocket connect(Path path, Duration timeout) throws IOException {
    DescriptorSocket client = create();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment time = arena.allocateFrom(JAVA_LONG, timeout.toSeconds(), 0);
      client.call("setsockopt", SOL_SOCKET, SO_RCVTIMEO, time.address(), time.byteSize());
      client.call("setsockopt", SOL_SOCKET, SO_SNDTIMEO, time.address(), time.byteSize());
      MemorySegment address = address(arena, path);
      client.call("connect", address.address(), address.byteSize());
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  private static DescriptorSocket create() throws IOException {
    int number = Libc.call("socket", AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    return new DescriptorSocket(Libc.require(number, "socket"));
  }

  private static MemorySegment address(Arena arena, Path path) throws IOException {
    if (path.toString().getBytes(UTF_8).length > MAX_PATH_BYTES) {
      throw new IOException("a socket's path has at most " + MAX_PATH_BYTES + " bytes");
    }
    MemorySegment address = arena.allocate(Short.BYTES + MAX_PATH_BYTES + 1, 8);
    address.set(JAVA_SHORT, 0, (short) AF_UNIX);
    address.setString(Short.BYTES, path.toString());
    return address;
  }

  /** Waits for the next client. */
  public DescriptorSocket accept() throws IOException {
    return new DescriptorSocket(call("accept4", 0, 0, SOCK_CLOEXEC));
  }

  /**
   * Sends a message.
   *
   * @param text not empty
   * @param descriptor stays the caller's
   */
  public void send(String text, @Nullable Descriptor descriptor) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment header = header(arena, arena.allocateFrom(JAVA_BYTE, text.getBytes(UTF_8)));
      if (descriptor != null) {
        MemorySegment control = addControl(arena, header);
        control.set(JAVA_LONG, 0, CONTROL_BYTES);
        control.set(JAVA_INT, 8, SOL_SOCKET);
        control.set(JAVA_INT, 12, SCM_RIGHTS);
        control.set(JAVA_INT, CONTROL_DATA_OFFSET, descriptor.number());
      }
      call("sendmsg", header.address(), MSG_NOSIGNAL);
    }
  }

  /**
   * Waits for the next message.
   *
   * @throws EOFException once the peer has closed the socket
   */
  public Message receive() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment text = arena.allocate(MAX_TEXT_BYTES);
      MemorySegment header = header(arena, text);
      MemorySegment control = addControl(arena, header);
      int length = call("recvmsg", header.address(), MSG_CMSG_CLOEXEC);
      if (length == 0) {
        throw new EOFException("the peer closed the socket");
      }
      boolean hasDescriptor = header.get(JAVA_LONG, CONTROL_LENGTH_OFFSET) >= CONTROL_BYTES;
      return new Message(
          new String(text.asSlice(0, length).toArray(JAVA_BYTE), UTF_8),
          hasDescriptor ? new Descriptor(control.get(JAVA_INT, CONTROL_DATA_OFFSET)) : null);
    }
  }

  private static MemorySegment header(Arena arena, MemorySegment data) {
    MemorySegment header = arena.allocate(HEADER_BYTES, 8);
    MemorySegment vector = arena.allocateFrom(JAVA_LONG, data.address(), data.byteSize());
    header.set(JAVA_LONG, IOV_OFFSET, vector.address());
    header.set(JAVA_LONG, IOV_COUNT_OFFSET, 1);
    return header;
  }

  private static MemorySegment addControl(Arena arena, MemorySegment header) {
    MemorySegment control = arena.allocate(CONTROL_BYTES, 8);
    header.set(JAVA_LONG, CONTROL_OFFSET, control.address());
    header.set(JAVA_LONG, CONTROL_LENGTH_OFFSET, CONTROL_BYTES);
    return control;
  }

  /** Calls a function whose first argument is this socket. */
  private int call(String function, long... rest) throws IOException {
    long[] arguments = new long[rest.length + 1];
    arguments[0] = socket.number();
    System.arraycopy(rest, 0, arguments, 1, rest.length);
    int result = -Errno.EINTR;
    while (result == -Errno.EINTR) {
      result = Libc.call(function, arguments);
    }
    return Libc.require(result, function);
  }

  @Override
  public void close() {
    socket.close();
  }
}
