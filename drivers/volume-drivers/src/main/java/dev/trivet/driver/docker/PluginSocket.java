package dev.trivet.driver.docker;

import dev.trivet.errors.ErrorCode;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves HTTP/1.1 on the Unix socket by which the Docker daemon finds the driver. Uses one event
 * loop; a connection has one call in flight at a time.
 */
final class PluginSocket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PluginSocket.class);

  /** Fits a system's whole bundle of CAs in a {@link CredentialOffer}. */
  private static final int MOST_REQUEST_BYTES = 512 << 10;

  private static final long IDLE_MINUTES = 10;
  private static final long CLOSE_SECONDS = 3;

  private final Path path;
  private final EventLoopGroup loop;
  private final Channel channel;
  private final ChannelGroup connections;
  private final Phaser calls;

  private PluginSocket(
      Path path, EventLoopGroup loop, Channel channel, ChannelGroup connections, Phaser calls) {
    this.path = path;
    this.loop = loop;
    this.channel = channel;
    this.connections = connections;
    this.calls = calls;
  }

  /**
   * Starts serving. A socket that an earlier plugin left is taken over.
   *
   * @throws IOException if the socket cannot be made
   */
  static PluginSocket serve(Path path, DriverConnection.Handler driver) throws IOException {
    Files.createDirectories(path.toAbsolutePath().getParent());
    Files.deleteIfExists(path);
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    ChannelGroup connections = new DefaultChannelGroup(loop.next());
    Phaser calls = new Phaser(1);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerDomainSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    connections.add(connection);
                    connection
                        .pipeline()
                        .addLast(new ReadTimeoutHandler(IDLE_MINUTES, TimeUnit.MINUTES))
                        .addLast(new HttpServerCodec())
                        .addLast(new HttpObjectAggregator(MOST_REQUEST_BYTES))
                        .addLast(new DriverConnection(driver, calls));
                  }
                })
            .bind(UnixDomainSocketAddress.of(path))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      var _ = loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
      throw new IOException("cannot serve the socket " + path, bound.cause());
    }
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
    return new PluginSocket(path, loop, bound.channel(), connections, calls);
  }

  /** Frees the path for the next driver. Calls in flight still get their responses. */
  synchronized void stopListening() {
    if (!channel.isOpen()) {
      return;
    }
    channel.close().awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot delete the socket " + path, e);
    }
  }

  /** Waits for the responses to calls in flight, including the last Unmount. */
  @Override
  public void close() {
    stopListening();
    try {
      calls.awaitAdvanceInterruptibly(calls.arrive(), CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException _) {
      LOG.warn("calls from Docker were still in flight at shutdown");
    }
    connections.close().awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
    loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
  }
}
