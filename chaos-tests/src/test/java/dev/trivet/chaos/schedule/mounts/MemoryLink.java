package dev.trivet.chaos.schedule.mounts;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.frames.Messages;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.peer.frames.FrameStream;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A session's connection without a socket. When it is cut, the mount loses all responses at once,
 * while the node still gets the requests that are on their way.
 */
final class MemoryLink {
  private static final int LATEST_MILLIS = 80;

  private record Frame(int type, ByteBuffer payload, long dueNanos) {}

  final Messages mountEnd = new MountEnd();
  final FrameStream nodeEnd = new NodeEnd();

  private final World world;
  private final Direction requests = new Direction();
  private final Direction responses = new Direction();
  private volatile boolean isCut;

  MemoryLink(World world) {
    this.world = world;
  }

  /** Takes no lock. */
  void cut() {
    isCut = true;
    requests.wakeUp();
    responses.wakeUp();
  }

  private static Frame frame(int type, int delayMillis, ByteBuffer... parts) {
    ByteBuffer payload =
        ByteBuffer.allocate(Arrays.stream(parts).mapToInt(ByteBuffer::remaining).sum());
    Arrays.stream(parts).forEach(part -> payload.put(part.duplicate()));
    return new Frame(
        type, payload.flip(), System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMillis));
  }

  /** The frames on their way to one thread. */
  private static final class Direction {
    final Queue<Frame> frames = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Thread reader;

    @Nullable Frame poll() {
      Frame first = frames.peek();
      return first == null || first.dueNanos() - System.nanoTime() > 0 ? null : frames.poll();
    }

    void wakeUp() {
      Thread waiting = reader;
      if (waiting != null) {
        LockSupport.unpark(waiting);
      }
    }

    /** Ignores spurious wake-ups, which would hide lost ones. */
    void await(long timeoutNanos, BooleanSupplier isOver) {
      reader = Thread.currentThread();
      long end = System.nanoTime() + timeoutNanos;
      while (!isOver.getAsBoolean()) {
        Frame first = frames.peek();
        long left = (first == null ? end : Math.min(end, first.dueNanos())) - System.nanoTime();
        if (left <= 0) {
          return;
        }
        LockSupport.parkNanos(Math.max(left, TimeUnit.MILLISECONDS.toNanos(1)));
      }
    }
  }

  private final class MountEnd implements Messages {
    private final MessageReader reader = new MessageReader();

    /** A fault loses the request, delays it beyond the mount's retry, or loses its response. */
    @Override
    public void send(int type, long number, ByteBuffer message) {
      requireOpen();
      boolean isFaulty = world.isFaultDue();
      if (!isFaulty || world.random.nextInt(3) > 0) {
        boolean isLate = isFaulty && world.random.nextBoolean();
        int delay = isLate ? world.random.nextInt(LATEST_MILLIS) : world.travelMillis();
        SessionFrames.write(
            type, number, message, (each, parts) -> requests.frames.add(frame(each, delay, parts)));
        requests.wakeUp();
      }
      if (isFaulty) {
        cut();
      }
    }

    @Override
    public MessageReader.@Nullable Message receive(Duration timeout) {
      responses.await(timeout.toNanos(), () -> isCut);
      requireOpen();
      Frame frame = responses.poll();
      return frame == null ? null : reader.add(frame.type(), frame.payload());
    }

    private void requireOpen() {
      if (isCut) {
        throw ErrorCode.UNREACHABLE.exception("the link is cut");
      }
    }

    @Override
    public TrivetException decodeFailure(ByteString body) {
      return Frames.decodeError(body.asReadOnlyByteBuffer());
    }

    @Override
    public void close() {
      cut();
    }
  }

  private final class NodeEnd implements FrameStream {
    private final List<Frame> unsent = new ArrayList<>();
    private volatile boolean isWoken;
    private int type;

    @Override
    public @Nullable ByteBuffer poll() throws EOFException {
      if (hasEnded()) {
        throw new EOFException();
      }
      Frame frame = requests.poll();
      if (frame == null) {
        return null;
      }
      type = frame.type();
      return frame.payload();
    }

    private boolean hasEnded() {
      return isCut && requests.frames.isEmpty();
    }

    @Override
    public int type() {
      return type;
    }

    @Override
    public void add(int sent, ByteBuffer... parts) {
      unsent.add(frame(sent, world.travelMillis(), parts));
    }

    @Override
    public void flush() {
      if (!unsent.isEmpty()) {
        responses.frames.addAll(unsent);
        unsent.clear();
        responses.wakeUp();
      }
    }

    @Override
    public void await(long timeoutNanos) {
      requests.await(timeoutNanos, () -> isWoken || hasEnded());
      isWoken = false;
    }

    @Override
    public void wakeUp() {
      isWoken = true;
      requests.wakeUp();
    }
  }
}
