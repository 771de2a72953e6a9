package dev.trivet.api.port.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the accepted connections of a TLS port until the {@link HandshakeGate} has room. They
 * have no pipeline yet, so the event loop stays free for Raft.
 *
 * <p>The newest goes first. In the order of arrival, an overloaded node would serve only clients
 * that have given up. One is closed if its client has left or it has waited too long, which is also
 * what a health check waits for. Confined to the listening channel's event loop, except for {@link
 * #hasAny} and {@link #wake}.
 */
final class WaitingConnections extends ChannelInboundHandlerAdapter {
  /** At this limit the oldest is closed. */
  private static final int MAX_WAITING = 4096;

  /** As long as a handshake may take, and half of the health check's timeout. */
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** An admitted client may send nothing, and then no handshake ends to make room. */
  private static final long RETRY_MILLIS = 20;

  private static final int TCP_ESTABLISHED = 1;

  private record Waiting(Channel channel, long sinceNanos) {}

  private final IntSupplier room;
  private final EpollTcpInfo info = new EpollTcpInfo();

  /** Oldest first. */
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /** Set while connections are left waiting. */
  private volatile @Nullable ChannelHandlerContext crowded;

  private boolean isRetryScheduled;

  WaitingConnections(IntSupplier room) {
    this.room = room;
  }

  boolean hasAny() {
    return crowded != null;
  }

  /** Called when there may be room again. */
  void wake() {
    ChannelHandlerContext context = crowded;
    if (context != null) {
      context.executor().execute(() -> admit(context));
    }
  }

  /**
   * Empties the kernel's backlog before it admits any connection. That queue has the oldest first,
   * and a slow node that took only a few at a time would never get to a client that still waits.
   */
  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    RecvByteBufAllocator reads = context.channel().config().getRecvByteBufAllocator();
    if (reads instanceof MaxMessagesRecvByteBufAllocator limited) {
      var _ = limited.maxMessagesPerRead(MAX_WAITING);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    if (waiting.size() == MAX_WAITING) {
      closeOldest();
    }
    waiting.addLast(new Waiting((Channel) accepted, System.nanoTime()));
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    admit(context);
    context.fireChannelReadComplete();
  }

  private void admit(ChannelHandlerContext context) {
    long now = System.nanoTime();
    while (!waiting.isEmpty() && now - waiting.getFirst().sinceNanos() > MAX_WAIT_NANOS) {
      closeOldest();
    }
    int left = room.getAsInt();
    while (left > 0 && !waiting.isEmpty()) {
      Channel newest = waiting.removeLast().channel();
      if (hasLeft(newest)) {
        close(newest);
      } else {
        context.fireChannelRead(newest);
        left--;
      }
    }
    crowded = waiting.isEmpty() ? null : context;
    if (!waiting.isEmpty() && !isRetryScheduled) {
      isRetryScheduled = true;
      var _ =
          context.executor().schedule(() -> retry(context), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void retry(ChannelHandlerContext context) {
    isRetryScheduled = false;
    admit(context);
  }

  /** Asks the kernel, because a pipeline that could read the end of input costs far more. */
  private boolean hasLeft(Channel channel) {
    try {
      return channel instanceof EpollSocketChannel socket
          && socket.tcpInfo(info).state() != TCP_ESTABLISHED;
    } catch (ChannelException _) {
      return true;
    }
  }

  private void closeOldest() {
    close(waiting.removeFirst().channel());
  }

  /** A channel that has no event loop yet can only be closed this way. */
  private static void close(Channel channel) {
    channel.unsafe().closeForcibly();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    while (!waiting.isEmpty()) {
      closeOldest();
    }
    crowded = null;
    context.fireChannelInactive();
  }
}
