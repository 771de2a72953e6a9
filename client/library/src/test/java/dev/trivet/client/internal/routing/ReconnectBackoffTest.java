package dev.trivet.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The balancer after a failed connection, with timers that expire by hand. */
final class ReconnectBackoffTest {
  private static final EquivalentAddressGroup NODE =
      new EquivalentAddressGroup(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 2379),
          Attributes.newBuilder().set(EndpointResolver.ENDPOINT, "node:2379").build());

  private final List<FakeSubchannel> subchannels = new ArrayList<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final ScheduledExecutorService scheduler =
      new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
          timers.add(task);
          return super.schedule(task, 1, TimeUnit.DAYS);
        }
      };
  private final LeaderFirst balancer = new LeaderFirst(new FakeHelper());
  private ConnectivityState published = ConnectivityState.IDLE;

  @BeforeEach
  void failToConnect() {
    balancer.acceptResolvedAddresses(
        LoadBalancer.ResolvedAddresses.newBuilder().setAddresses(List.of(NODE)).build());
    subchannels
        .getFirst()
        .listener
        .onSubchannelState(ConnectivityStateInfo.forTransientFailure(Status.UNAVAILABLE));
  }

  @AfterEach
  void stopScheduler() {
    scheduler.shutdownNow();
  }

  @Test
  void aLongBackoffIsCutShortWhileCallsKeepFailingAtOnce() {
    timers.forEach(Runnable::run);

    assertThat(subchannels).extracting(each -> each.isActive).containsExactly(false, true);
    subchannels.getLast().enter(ConnectivityState.CONNECTING);
    assertThat(published).isEqualTo(ConnectivityState.TRANSIENT_FAILURE);
    subchannels.getLast().enter(ConnectivityState.READY);
    assertThat(published).isEqualTo(ConnectivityState.READY);
  }

  @Test
  void aSlowHandshakeIsNotInterrupted() {
    subchannels.getFirst().enter(ConnectivityState.CONNECTING);

    timers.forEach(Runnable::run);

    assertThat(subchannels).extracting(each -> each.isActive).containsExactly(true);
  }

  @Test
  void aClosedBalancerDoesNotReconnect() {
    balancer.shutdown();

    timers.forEach(Runnable::run);

    assertThat(subchannels).extracting(each -> each.isActive).containsExactly(false);
  }

  private final class FakeHelper extends LoadBalancer.Helper {
    private final SynchronizationContext context =
        new SynchronizationContext((thread, failure) -> {
          throw new AssertionError(failure);
        });

    @Override
    public LoadBalancer.Subchannel createSubchannel(LoadBalancer.CreateSubchannelArgs arguments) {
      subchannels.add(new FakeSubchannel());
      return subchannels.getLast();
    }

    @Override
    public void updateBalancingState(
        ConnectivityState state, LoadBalancer.SubchannelPicker picker) {
      published = state;
    }

    @Override
    public void refreshNameResolution() {}

    @Override
    public SynchronizationContext getSynchronizationContext() {
      return context;
    }

    @Override
    public ScheduledExecutorService getScheduledExecutorService() {
      return scheduler;
    }

    @Override
    public ManagedChannel createOobChannel(EquivalentAddressGroup group, String authority) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String getAuthority() {
      return "node";
    }
  }

  private static final class FakeSubchannel extends LoadBalancer.Subchannel {
    LoadBalancer.SubchannelStateListener listener = state -> {};
    boolean isActive;

    void enter(ConnectivityState state) {
      listener.onSubchannelState(ConnectivityStateInfo.forNonError(state));
    }

    @Override
    public void start(LoadBalancer.SubchannelStateListener listener) {
      this.listener = listener;
    }

    @Override
    public void requestConnection() {
      isActive = true;
    }

    @Override
    public void shutdown() {
      isActive = false;
    }

    @Override
    public List<EquivalentAddressGroup> getAllAddresses() {
      return List.of(NODE);
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.EMPTY;
    }
  }
}
