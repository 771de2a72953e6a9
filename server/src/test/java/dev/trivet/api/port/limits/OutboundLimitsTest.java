package dev.trivet.api.port.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class OutboundLimitsTest {
  private final OutboundLimits limits = new OutboundLimits(1000);
  private final EmbeddedChannel stuck = new EmbeddedChannel();
  private final EmbeddedChannel reading = new EmbeddedChannel();

  @Test
  void aSlowClientStaysConnectedWithinTheSoftLimit() {
    limits.shareOf(stuck).acquire(1000);
    limits.awaitRoom();

    assertThat(isOpen(stuck)).isTrue();
  }

  @Test
  void aStreamThatWaitsInVainClosesOnlyTheStuckConnection() {
    limits.shareOf(stuck).acquire(1000);
    limits.shareOf(reading).acquire(100);
    assertThat(isOpen(stuck)).isTrue();

    limits.awaitRoom();

    assertThat(isOpen(stuck)).isFalse();
    assertThat(isOpen(reading)).isTrue();
    assertThat(limits.bytesHeld()).isEqualTo(100);
  }

  @Test
  void theHardLimitClosesNoMoreConnectionsWhileEnoughAreClosing() {
    limits.shareOf(stuck).acquire(1501);
    limits.shareOf(reading).acquire(900);

    assertThat(isOpen(stuck)).isFalse();
    assertThat(isOpen(reading)).isTrue();
  }

  @Test
  void bytesAreReleasedOnceByTheirWriteOrByTheClose() {
    ChannelPromise sent = reading.newPromise();
    ChannelPromise failed = reading.newPromise();
    limits.shareOf(reading).write(10, () -> sent);
    limits.shareOf(reading).write(20, () -> failed);

    assertThat(sent.trySuccess()).isTrue();
    assertThat(limits.bytesHeld()).isEqualTo(20);

    var _ = reading.close();
    assertThat(failed.tryFailure(new IllegalStateException())).isTrue();
    limits.shareOf(reading).acquire(30);
    assertThat(limits.bytesHeld()).isZero();
  }

  private static boolean isOpen(EmbeddedChannel channel) {
    channel.runPendingTasks();
    return channel.isOpen();
  }
}
