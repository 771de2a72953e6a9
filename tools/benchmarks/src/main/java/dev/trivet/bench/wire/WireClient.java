package dev.trivet.bench.wire;

import dev.trivet.errors.ErrorCode;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;

/**
 * Creates connections, all on one thread. A load run does everything there, so it needs no locks.
 */
public final class WireClient implements AutoCloseable {
  private static final int CONNECT_MILLIS = 5_000;
  private static final long CLOSE_SECONDS = 3;
  private static final long POLL_MILLIS = 20;

  private final EventLoopGroup loop;
  private final Access access;
  private final ChannelGroup channels;

  public WireClient(Access access) {
    this.access = access;
    IoHandlerFactory handlers =
        Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    this.loop =
        new MultiThreadIoEventLoopGroup(
            1, Thread.ofPlatform().name("bench-wire").daemon().factory(), handlers);
    this.channels = new DefaultChannelGroup(loop.next(), true);
  }

  /**
   * Connects, and waits for the connection and any TLS handshake.
   *
   * @param endpoint "host:port"
   * @throws dev.trivet.errors.TrivetException UNREACHABLE, INVALID_ARGUMENT
   */
  public WireConnection connect(String endpoint) {
    int colon = endpoint.lastIndexOf(':');
    if (colon < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + endpoint + "' is not HOST:PORT");
    }
    InetSocketAddress address;
    try {
      address =
          new InetSocketAddress(
              endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + endpoint + "' is not HOST:PORT", e);
    }
    WireConnection connection = new WireConnection(endpoint, access);
    ChannelFuture connected =
        new Bootstrap()
            .group(loop)
            .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
            .handler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    channels.add(channel);
                    encrypt(channel, address);
                    channel.pipeline().addLast(connection);
                  }
                })
            .connect(address)
            .awaitUninterruptibly();
    if (!connected.isSuccess()) {
      throw ErrorCode.UNREACHABLE.exception("cannot connect to " + endpoint, connected.cause());
    }
    SslHandler tls = connected.channel().pipeline().get(SslHandler.class);
    if (tls != null && !tls.handshakeFuture().awaitUninterruptibly().isSuccess()) {
      Throwable cause = tls.handshakeFuture().cause();
      throw ErrorCode.UNREACHABLE.exception(
          "TLS with " + endpoint + " failed: " + cause.getMessage(), cause);
    }
    return connection;
  }

  /** Opens the given number of connections to each endpoint, round-robin. */
  public List<WireConnection> connect(List<String> endpoints, int each) {
    List<WireConnection> connections = new ArrayList<>();
    for (int round = 0; round < each; round++) {
      endpoints.forEach(endpoint -> connections.add(connect(endpoint)));
    }
    return connections;
  }

  /** The node's certificate must match the host, as in the client library. */
  private void encrypt(SocketChannel channel, InetSocketAddress address) {
    SslContext encryption = access.encryption();
    if (encryption != null) {
      SslHandler tls =
          encryption.newHandler(channel.alloc(), address.getHostString(), address.getPort());
      SSLParameters parameters = tls.engine().getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      tls.engine().setSSLParameters(parameters);
      channel.pipeline().addLast(tls);
    }
  }

  /** Runs a task on the client's thread and waits for it. */
  public <T> T run(Callable<T> work) throws InterruptedException {
    var done = loop.submit(work).await();
    if (!done.isSuccess()) {
      throw new IllegalStateException("the load's thread failed", done.cause());
    }
    return done.getNow();
  }

  /** Like {@link #run}, for a task without a result. */
  public void execute(Runnable work) throws InterruptedException {
    var _ = run(Executors.callable(work));
  }

  /** Waits until the condition holds on the client's thread, but no longer than the limit. */
  public void await(Callable<Boolean> condition, Duration limit) throws InterruptedException {
    long untilNanos = System.nanoTime() + limit.toNanos();
    while (!run(condition) && System.nanoTime() < untilNanos) {
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** Runs a task on the client's thread after a delay, unless the client is closed first. */
  public void later(Runnable work, long millis) {
    var _ = loop.schedule(work, millis, TimeUnit.MILLISECONDS);
  }

  /** Closes all connections. Calls in flight fail. */
  @Override
  public void close() {
    // An event loop that is shut down while it runs tasks leaves its connections open, and their
    // watchers would distort the next measurement.
    channels.close().awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
  }
}
