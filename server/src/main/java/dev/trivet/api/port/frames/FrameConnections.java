package dev.trivet.api.port.frames;

import io.grpc.Attributes;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the framed connections of a port, and owns their threads. Thread-safe.
 *
 * @deprecated remains for programs that were compiled against 0.3.0
 */
@Deprecated
public final class FrameConnections {
  private final dev.trivet.peer.internal.frames.FrameConnections current;

  public FrameConnections(@Nullable FrameService service, Executor calls) {
    current = new dev.trivet.peer.internal.frames.FrameConnections(service, calls);
  }

  /** Takes over a connection whose preface has been read. Runs on its event loop. */
  public void accept(ChannelHandlerContext detector, Attributes attributes) {
    current.accept(detector, attributes);
  }

  /** Ends all connections. */
  public void close() {
    current.close();
  }

  /** The same connections, as the type that a port uses. */
  public dev.trivet.peer.internal.frames.FrameConnections unwrap() {
    return current;
  }
}
