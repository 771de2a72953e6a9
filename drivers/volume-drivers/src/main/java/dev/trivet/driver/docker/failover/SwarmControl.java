package dev.trivet.driver.docker.failover;

import com.google.protobuf.Empty;
import com.google.protobuf.StringValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * A connection to the control socket of this server's swarm manager. Docker's API cannot remove a
 * task, and does not document this one.
 *
 * <p>Source: api/control.proto of SwarmKit.
 */
public final class SwarmControl implements AutoCloseable {
  public static final Path SOCKET = Path.of(Evictions.CONTROL_DIRECTORY, "control.sock");

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The request's only field is the task's id, so it is encoded like a StringValue. */
  private static final MethodDescriptor<StringValue, Empty> REMOVE_TASK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(StringValue.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("docker.swarmkit.v1.Control/RemoveTask")
          .build();

  private final EventLoopGroup loop;
  private final ManagedChannel channel;

  public SwarmControl(Path socket) throws SSLException {
    // Only root can create this socket, so its certificate proves nothing more.
    SslContext tls =
        GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build();
    loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    channel =
        NettyChannelBuilder.forAddress(new DomainSocketAddress(socket.toString()))
            .channelType(EpollDomainSocketChannel.class, DomainSocketAddress.class)
            .eventLoopGroup(loop)
            // Unsets a default of gRPC that Unix sockets do not have.
            .withOption(ChannelOption.SO_KEEPALIVE, null)
            .overrideAuthority("localhost")
            .sslContext(tls)
            .directExecutor()
            .build();
  }

  /** Returns false if the task was gone already. The swarm replaces it at once. */
  public boolean removeTask(String id) {
    try {
      var _ =
          ClientCalls.blockingUnaryCall(
              channel,
              REMOVE_TASK,
              CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT),
              StringValue.of(id));
      return true;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
        return false;
      }
      throw e;
    }
  }

  /** Throws unless the swarm could remove a task now. */
  void check() {
    var _ = removeTask("no-such-task");
  }

  @Override
  public void close() {
    channel.shutdownNow();
    var _ = loop.shutdownGracefully(100, 1_000, TimeUnit.MILLISECONDS);
  }
}
