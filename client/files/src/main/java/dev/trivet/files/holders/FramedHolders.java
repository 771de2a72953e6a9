package dev.trivet.files.holders;

import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.FrameConnection;
import dev.trivet.client.internal.frames.FrameWaiter;
import dev.trivet.frames.Frames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reaches the holders over framed connections. */
public final class FramedHolders implements HolderNetwork {
  private final FrameClient frames;

  private FramedHolders(FrameClient frames) {
    this.frames = frames;
  }

  /** Null if there are no framed connections. */
  public static @Nullable HolderNetwork over(@Nullable FrameClient frames) {
    return frames == null ? null : new FramedHolders(frames);
  }

  @Override
  public List<String> endpoints() {
    return frames.endpoints();
  }

  @Override
  public Connection connect(String endpoint, Duration timeout) {
    return new Framed(frames.connect(endpoint, timeout));
  }

  @Override
  public Waiter newWaiter() {
    return new Selecting(new FrameWaiter());
  }

  private record Framed(FrameConnection connection) implements Connection {
    @Override
    public long holder() {
      return Long.parseUnsignedLong(connection.incarnation(), 16);
    }

    @Override
    public String memberName() {
      return connection.memberName();
    }

    @Override
    public boolean isOpen() {
      return connection.isOpen();
    }

    @Override
    public int pending() {
      return connection.pending();
    }

    @Override
    public void send(ByteBuffer append) {
      connection.send(Frames.JOURNAL_APPEND, append);
    }

    @Override
    public boolean poll() {
      return connection.poll() != null;
    }

    @Override
    public void close() {
      connection.close();
    }
  }

  private record Selecting(FrameWaiter waiter) implements Waiter {
    @Override
    public void await(List<Connection> connections, long timeoutNanos) {
      List<FrameConnection> framed = new ArrayList<>(connections.size());
      for (Connection each : connections) {
        framed.add(((Framed) each).connection());
      }
      waiter.await(framed, timeoutNanos);
    }

    @Override
    public void close() {
      waiter.close();
    }
  }
}
