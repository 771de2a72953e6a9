package dev.trivet.peer.frames;

import dev.trivet.common.Libc;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.Transport;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.NotYetConnectedException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A socket that has left its event loop. It has its own descriptor, so closing the Netty channel
 * does not affect it. Takes only direct buffers. Confined to one thread, except for {@link
 * #shutdown}.
 */
final class DetachedSocket implements Transport, AutoCloseable {
  static final short READABLE = 1;
  static final short WRITABLE = 4;

  private static final Logger LOG = LoggerFactory.getLogger(DetachedSocket.class);
  private static final MethodHandle POLL =
      Libc.bind(
          "poll",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.ADDRESS,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));

  /** EFD_NONBLOCK and EFD_CLOEXEC. */
  private static final int EVENT_FLAGS = 0x800 | 0x80000;

  private static final int RETURNED_EVENTS = 6;

  private final Socket socket;

  /** Two of {@code struct pollfd}: the descriptor, the wanted events and the returned events. */
  private final MemorySegment pollFd = Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, 2);

  /** Must run on the event loop of the channel, which must be open. */
  DetachedSocket(UnixChannel channel) {
    int descriptor = Libc.call("dup", channel.fd().intValue());
    if (descriptor < 0) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("the node has no free file descriptor");
    }
    socket = new Socket(descriptor);
    pollFd.set(ValueLayout.JAVA_INT, 0, descriptor);
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int count = socket.recv(target, target.position(), target.limit());
    target.position(target.position() + Math.max(0, count));
    return count;
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    int count = socket.send(source, source.position(), source.limit());
    source.position(source.position() + count);
    return count;
  }

  /** Waits until the socket is ready for an event, or has failed. */
  void await(short event, long deadlineNanos) throws SocketTimeoutException {
    pollFd.set(ValueLayout.JAVA_SHORT, Integer.BYTES, event);
    int ready;
    do {
      int millis = (int) TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (millis <= 0) {
        throw new SocketTimeoutException("the client is unresponsive");
      }
      ready = poll(1, millis);
    } while (ready <= 0);
  }

  /** A descriptor with which another thread can end a wait. */
  static FileDescriptor newEvent() {
    int descriptor = Libc.call("eventfd", 0, EVENT_FLAGS);
    if (descriptor < 0) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("the node has no free file descriptor");
    }
    return new FileDescriptor(descriptor);
  }

  /** Waits for this socket or an event. Returns whether the socket is ready, or has failed. */
  boolean await(short wanted, FileDescriptor event, long timeoutNanos) {
    pollFd.set(ValueLayout.JAVA_SHORT, Integer.BYTES, wanted);
    pollFd.set(ValueLayout.JAVA_INT, Long.BYTES, event.intValue());
    pollFd.set(ValueLayout.JAVA_SHORT, Long.BYTES + Integer.BYTES, READABLE);
    int millis = Math.clamp(Math.ceilDiv(timeoutNanos, 1_000_000), 0, Integer.MAX_VALUE);
    return poll(2, millis) > 0 && pollFd.get(ValueLayout.JAVA_SHORT, RETURNED_EVENTS) != 0;
  }

  private int poll(long count, int millis) {
    try {
      return (int) POLL.invokeExact(pollFd, count, millis);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to call poll", e);
    }
  }

  /** Ends the connection and wakes its thread. */
  synchronized void shutdown() {
    try {
      socket.shutdown();
    } catch (IOException | NotYetConnectedException e) {
      LOG.debug("a framed connection had already ended", e);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    socket.close();
  }
}
