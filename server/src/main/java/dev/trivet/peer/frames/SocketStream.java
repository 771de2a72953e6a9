package dev.trivet.peer.frames;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.FrameWriter;
import dev.trivet.frames.Transport;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A {@link FrameStream} on a detached socket. It takes only frames that fit its reader. */
final class SocketStream implements FrameStream, MessageStream.Readiness, AutoCloseable {
  private static final long FLUSH_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final DetachedSocket socket;
  private final Transport transport;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final FileDescriptor wakeUps = DetachedSocket.newEvent();

  /** Whether the event's counter is not zero. */
  @GuardedBy("this") private boolean isWoken;

  @GuardedBy("this") private boolean isClosed;

  @GuardedBy("this") private final ByteBuffer counter;

  /** Saves a system call that would find no input. */
  private boolean isReadable;

  SocketStream(DetachedSocket socket, Transport transport, FrameReader reader, FrameWriter writer) {
    this.socket = socket;
    this.transport = transport;
    this.reader = reader;
    this.writer = writer;
    this.counter =
        Arena.ofAuto().allocate(Long.BYTES).asByteBuffer().order(ByteOrder.nativeOrder());
  }

  @Override
  public @Nullable ByteBuffer poll() throws IOException {
    if (!isReadable && !reader.hasInput() && !transport.hasInput()) {
      return null;
    }
    isReadable = false;
    return reader.next(bytes -> {
      throw ErrorCode.REQUEST_TOO_LARGE.exception("a session's frame has " + bytes + " bytes");
    });
  }

  @Override
  public int type() {
    return reader.type();
  }

  @Override
  public void add(int type, ByteBuffer... parts) {
    writer.add(type, parts);
  }

  @Override
  public void flush() throws IOException {
    long deadline = System.nanoTime() + FLUSH_NANOS;
    while (!writer.flush()) {
      socket.await(DetachedSocket.WRITABLE, deadline);
    }
  }

  @Override
  public void await(long timeoutNanos) {
    await(DetachedSocket.READABLE, timeoutNanos);
  }

  @Override
  public void awaitReady(boolean hasOutput) {
    int output = hasOutput ? DetachedSocket.WRITABLE : 0;
    await((short) (DetachedSocket.READABLE | output), Long.MAX_VALUE);
  }

  private void await(short events, long timeoutNanos) {
    isReadable = socket.await(events, wakeUps, timeoutNanos);
    synchronized (this) {
      if (isWoken) {
        isWoken = false;
        try {
          wakeUps.read(counter, 0, Long.BYTES);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }

  @Override
  public synchronized void wakeUp() {
    if (!isWoken && !isClosed) {
      isWoken = true;
      try {
        wakeUps.write(counter.putLong(0, 1), 0, Long.BYTES);
      } catch (IOException _) {
        // The caller may be the apply thread, and the client retries on another connection.
        socket.shutdown();
      }
    }
  }

  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    wakeUps.close();
  }
}
