package dev.trivet.api.port.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.peer.NetworkLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

final class HandshakeGateTest {
  @Test
  void begunHandshakesGoFirstAndAbandonedOnesAreDropped() {
    HandshakeGate gate = new HandshakeGate(() -> false, 1);
    List<String> computed = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    Executor begun = gate.executorOf(new EmbeddedChannel());
    begun.execute(() -> {
      entered.complete(null);
      released.join();
    });
    entered.join();
    EmbeddedChannel abandoned = new EmbeddedChannel();
    gate.executorOf(abandoned).execute(() -> computed.add("abandoned"));
    gate.executorOf(new EmbeddedChannel()).execute(() -> computed.add("new"));
    begun.execute(() -> computed.add("begun"));

    var _ = abandoned.close();
    released.complete(null);

    await().until(() -> computed.contains("new"));
    assertThat(computed).containsExactly("begun", "new");
  }

  @Test
  void theNewestConnectionsAreAdmittedAndTheOthersCloseWithThePort() {
    AtomicInteger room = new AtomicInteger(2);
    EmbeddedChannel port = new EmbeddedChannel(new WaitingConnections(() -> room.getAndSet(0)));
    List<Channel> accepted = Stream.<Channel>generate(EmbeddedChannel::new).limit(4).toList();

    port.writeInbound(accepted.toArray());

    assertThat(port.inboundMessages()).containsExactly(accepted.get(3), accepted.get(2));
    assertThat(accepted).allMatch(Channel::isOpen);
    var _ = port.close();
    assertThat(accepted).map(Channel::isOpen).containsExactly(false, false, true, true);
  }

  @Test
  void aConnectionWhoseClientHasLeftIsClosedInsteadOfAdmitted() throws Exception {
    AtomicInteger room = new AtomicInteger();
    List<SocketAddress> admitted = new CopyOnWriteArrayList<>();
    Channel port =
        new ServerBootstrap()
            .group(NetworkLoops.group())
            .channel(EpollServerSocketChannel.class)
            .handler(new WaitingConnections(room::get))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    admitted.add(channel.remoteAddress());
                    var _ = channel.close();
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    try (Socket waiting = new Socket();
        Socket left = new Socket()) {
      waiting.connect(port.localAddress());
      left.connect(port.localAddress());
      left.shutdownOutput();

      room.set(2);

      assertThat(left.getInputStream().read()).isEqualTo(-1);
      assertThat(waiting.getInputStream().read()).isEqualTo(-1);
      assertThat(admitted).containsExactly(waiting.getLocalSocketAddress());
    } finally {
      port.close().sync();
    }
  }

  @Test
  void anEngineIsNotTouchedWhenItsClientLeavesDuringAStep() throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    SSLEngine server = SSLContext.getDefault().createSSLEngine();
    server.setUseClientMode(false);
    List<Runnable> steps = new ArrayList<>();
    SslHandler handler = new GatedSslHandler(server, steps::add);
    EmbeddedChannel channel = new EmbeddedChannel(handler);
    EmbeddedChannel sender = new EmbeddedChannel(new SslHandler(client));
    channel.writeInbound(sender.<Object>readOutbound());
    assertThat(steps).hasSize(1);

    // As after a reset by the client, which does not pass through the pipeline.
    channel.unsafe().close(channel.newPromise());
    channel.runPendingTasks();

    assertThat(server.isInboundDone()).isFalse();
    assertThat(handler.handshakeFuture().cause()).isNotNull();
  }
}
