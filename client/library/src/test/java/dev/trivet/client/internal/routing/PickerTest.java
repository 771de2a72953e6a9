package dev.trivet.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.etcd.KVGrpc;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.LoadBalancer.PickSubchannelArgs;
import io.grpc.LoadBalancer.Subchannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class PickerTest {
  private final Connected a = new Connected();
  private final Connected b = new Connected();
  private final Connected c = new Connected();
  private final Picker picker = new Picker(Map.of("a:1", a, "b:1", b, "c:1", c), List.of(a, b, c));
  private final AtomicLong nanos = new AtomicLong();
  private final LeaderHint hint = new LeaderHint(nanos::get);

  @Test
  void anUnresponsiveLeaderIsNotPickedNext() {
    hint.learn("b=b:1");
    Subchannel leader = pick();
    hint.forget();

    List<Subchannel> asked = List.of(pick(), pick(), pick(), pick());

    assertThat(leader).isSameAs(b);
    assertThat(asked).containsExactly(a, c, a, c);
  }

  @Test
  void anUnresponsiveLeaderIsPickedAgainLaterIfNoNodeNamesAnother() {
    hint.learn("b=b:1");
    hint.forget();

    nanos.addAndGet(Duration.ofSeconds(5).toNanos());

    assertThat(List.of(pick(), pick(), pick())).containsExactly(a, b, c);
  }

  @Test
  void aNodeThatLeadsAgainIsPickedAgain() {
    hint.learn("b=b:1");
    hint.forget();

    hint.learn("b=b:1");

    assertThat(pick()).isSameAs(b);
  }

  @Test
  void aLateTimeoutCountsAgainstTheCalledNodeAndNotTheNewLeader() {
    Route route = new Route();
    hint.learn("b=b:1");
    assertThat(pick(route)).isSameAs(b);
    Runnable hedge = hint.forgetLater();
    hint.learn("c=c:1");

    route.finish(false, hint);
    hedge.run();

    assertThat(List.of(pick(), pick())).containsOnly(c);
    hint.learn("");
    assertThat(List.of(pick(), pick(), pick())).containsOnly(a, c);
  }

  @Test
  void anUnansweredRenewalGoesElsewhereEvenIfItsNodeIsStillNamedAsLeader() {
    Route renewals = new Route();
    hint.learn("b=b:1");
    assertThat(pick(renewals)).isSameAs(b);
    renewals.finish(false, hint);
    hint.learn("b=b:1");

    assertThat(pick(renewals)).isNotSameAs(b);
    renewals.finish(true, hint);
    assertThat(pick(renewals)).isSameAs(b);
  }

  private @Nullable Subchannel pick() {
    return pick(new Route());
  }

  private @Nullable Subchannel pick(Route route) {
    return picker.pickSubchannel(new Read(route)).getSubchannel();
  }

  private static final class Connected extends Subchannel {
    @Override
    public void shutdown() {}

    @Override
    public void requestConnection() {}

    @Override
    public Attributes getAttributes() {
      return Attributes.EMPTY;
    }
  }

  private final class Read extends PickSubchannelArgs {
    private final Route route;

    Read(Route route) {
      this.route = route;
    }

    @Override
    public CallOptions getCallOptions() {
      return CallOptions.DEFAULT
          .withOption(LeaderHint.OPTION, hint)
          .withOption(Route.OPTION, route);
    }

    @Override
    public Metadata getHeaders() {
      return new Metadata();
    }

    @Override
    public MethodDescriptor<?, ?> getMethodDescriptor() {
      return KVGrpc.getRangeMethod();
    }
  }
}
