package dev.trivet.client.internal.routing;

import io.grpc.LoadBalancer.PickResult;
import io.grpc.LoadBalancer.PickSubchannelArgs;
import io.grpc.LoadBalancer.Subchannel;
import io.grpc.LoadBalancer.SubchannelPicker;
import io.grpc.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Picks a connected endpoint: the preferred one, the leader, or else round-robin. Thread-safe. */
final class Picker extends SubchannelPicker {
  private final Map<String, Subchannel> byEndpoint;
  private final List<Subchannel> inTurn;
  private final Map<Subchannel, Set<String>> names = new HashMap<>();
  private final AtomicInteger turn = new AtomicInteger();

  Picker(Map<String, Subchannel> byEndpoint, List<Subchannel> inTurn) {
    this.byEndpoint = Map.copyOf(byEndpoint);
    this.inTurn = List.copyOf(inTurn);
    byEndpoint.forEach((name, node) -> names.computeIfAbsent(node, _ -> new HashSet<>()).add(name));
  }

  @Override
  public PickResult pickSubchannel(PickSubchannelArgs call) {
    Subchannel preferred = byEndpoint.get(call.getCallOptions().getOption(NearestNode.PREFERRED));
    if (preferred == null && call.getCallOptions().getOption(NearestNode.REQUIRED)) {
      return PickResult.withDrop(Status.UNAVAILABLE.withDescription("not connected"));
    }
    LeaderHint hint = call.getCallOptions().getOption(LeaderHint.OPTION);
    Route route =
        Objects.requireNonNullElseGet(call.getCallOptions().getOption(Route.OPTION), Route::new);
    Subchannel picked = preferred == null ? choose(hint, route) : preferred;
    route.pick(namesOf(picked));
    return PickResult.withSubchannel(picked);
  }

  private Subchannel choose(LeaderHint hint, Route route) {
    Subchannel leader = byEndpoint.get(hint.address());
    if (leader != null && !route.avoids(namesOf(leader))) {
      return leader;
    }
    List<Subchannel> allowed = withoutUnlessAll(inTurn, route::avoids);
    List<Subchannel> responsive =
        withoutUnlessAll(allowed, node -> node.stream().anyMatch(hint::isSilent));
    return responsive.get(Math.floorMod(turn.getAndIncrement(), responsive.size()));
  }

  private List<Subchannel> withoutUnlessAll(
      List<Subchannel> nodes, Predicate<Set<String>> isAvoided) {
    List<Subchannel> left = nodes.stream().filter(node -> !isAvoided.test(namesOf(node))).toList();
    return left.isEmpty() ? nodes : left;
  }

  private Set<String> namesOf(Subchannel node) {
    return names.getOrDefault(node, Set.of());
  }
}
