package dev.trivet.client.internal.routing;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import java.time.Duration;

/**
 * Enables TCP keepalive, to detect a dead host. Nothing closes its connections, and calls would
 * otherwise wait for gRPC's keepalive, which pings at most every ten seconds.
 *
 * <p>Only the remote kernel must respond, so a paused node keeps its connections. Does nothing
 * without Netty's native transport.
 */
public final class TcpKeepalive {
  /** A connection is closed if sent data stays unacknowledged for this long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The idle time before the first probe, and the interval between probes. */
  private static final Duration SILENCE = Duration.ofSeconds(1);

  private TcpKeepalive() {}

  public static NettyChannelBuilder noticed(NettyChannelBuilder channel) {
    if (!Epoll.isAvailable()) {
      return channel;
    }
    int seconds = (int) SILENCE.toSeconds();
    return channel
        .withOption(EpollChannelOption.TCP_KEEPIDLE, seconds)
        .withOption(EpollChannelOption.TCP_KEEPINTVL, seconds)
        .withOption(EpollChannelOption.TCP_USER_TIMEOUT, (int) TIMEOUT.toMillis());
  }
}
