package dev.trivet.client.internal.routing;

import io.grpc.CallOptions;
import java.util.Collections;
import java.util.Set;

/**
 * Records which node a call was sent to, so that a timeout counts against that node. If calls share
 * an instance, one after another, each avoids the node that did not respond to the previous one.
 */
public final class Route {
  /** Without this option, a call gets an instance of its own. */
  public static final CallOptions.Key<Route> OPTION = CallOptions.Key.create("trivet-route");

  // Each has all the names and addresses of one node, or is empty.
  private volatile Set<String> picked = Set.of();
  private volatile Set<String> avoided = Set.of();

  void pick(Set<String> node) {
    picked = node;
  }

  boolean avoids(Set<String> node) {
    return !Collections.disjoint(avoided, node);
  }

  /** Ends a call, and reports its node to the hint unless that has responded. */
  public void finish(boolean hasResponse, LeaderHint hint) {
    avoided = hasResponse ? Set.of() : picked;
    picked = Set.of();
    avoided.forEach(hint::markSilent);
  }
}
