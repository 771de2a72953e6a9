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

  private @Nullable Subchannel pick() {
    return picker.pickSubchannel(new Read()).getSubchannel();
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
    @Override
    public CallOptions getCallOptions() {
      return CallOptions.DEFAULT.withOption(LeaderHint.OPTION, hint);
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
