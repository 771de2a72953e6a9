package dev.trivet.api.port.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class HandshakeGateTest {
  @Test
  void begunHandshakesGoFirstAndAbandonedOnesAreDropped() {
    HandshakeGate gate = new HandshakeGate(() -> false, 1);
    List<String> computed = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    Executor begun = gate.executorOf(new EmbeddedChannel());
    begun.execute(
        () -> {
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
}
