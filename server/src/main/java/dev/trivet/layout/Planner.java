package dev.trivet.layout;

import dev.trivet.layout.MinCostFlow.Edge;
import dev.trivet.layout.MinCostFlow.Vertex;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.Move;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the fewest moves that give each member its {@link Shares share}. Three units flow from each
 * partition, through different domains, to the members, and a unit costs nothing if its member has
 * the partition already.
 *
 * <p>Beginning a plan's moves makes it cheaper than any plan without them. So a plan need not be
 * stored: the next one continues it.
 */
public final class Planner {
  private static final int CANCEL_COST = 1;
  private static final int COPY_COST = 2;

  /** For a copy beyond a member's share. No chain of ordinary moves costs as much. */
  private static final int EXCESS_COST = 1_000;

  /** For a copy to a full member, which is the last resort. */
  private static final int FULL_COST = 10 * EXCESS_COST;

  private final Layout layout;
  private final Domains domains;
  private final Map<String, Integer> shares;
  private final Set<String> away;
  private final Set<String> full;
  private final List<Move> moves = new ArrayList<>();
  private final List<Move> obsolete = new ArrayList<>();

  private Planner(Layout layout) {
    this.layout = layout;
    this.domains = new Domains(layout);
    this.shares = Shares.of(layout, domains);
    this.away = names(layout, LayoutMember::getIsAway);
    this.full = names(layout, LayoutMember::getIsFull);
  }

  private static Set<String> names(Layout layout, Predicate<LayoutMember> filter) {
    return layout.members().stream()
        .filter(filter)
        .map(LayoutMember::getName)
        .collect(Collectors.toSet());
  }

  /** Every node computes the same plan from the same layout. */
  public static Plan plan(Layout layout) {
    return new Planner(layout).run();
  }

  /** Returns {@code cached} if it is the plan for this version. */
  static Plan plan(Layout layout, @Nullable Plan cached) {
    return cached != null && cached.layout().version() == layout.version() ? cached : plan(layout);
  }

  private Plan run() {
    List<Map<String, Edge>> choices = solve();
    Map<String, Integer> targets = new HashMap<>();
    for (int holdersAway = Layout.COPIES; holdersAway >= 0; holdersAway--) {
      for (Partition partition : layout.partitions()) {
        if (partition.holders().stream().filter(away::contains).count() == holdersAway) {
          Map<String, Edge> chosen = choices.get(partition.number());
          chosen.values().removeIf(edge -> !edge.isUsed());
          chosen.keySet().forEach(name -> targets.merge(name, 1, Integer::sum));
          addMoves(partition, chosen.keySet());
        }
      }
    }
    return new Plan(layout, targets, moves, obsolete);
  }

  /** For each partition, its edge to each member. */
  private List<Map<String, Edge>> solve() {
    MinCostFlow flow = new MinCostFlow();
    List<Map.Entry<String, Vertex>> members = new ArrayList<>();
    Set<String> withRoom = names(layout, member -> Shares.rank(member) == 0 && !member.getIsFull());
    shares.forEach((name, share) -> {
      Vertex member = flow.addVertex();
      var _ = flow.addEdge(member, flow.sink, share, 0);
      if (!full.isEmpty() && withRoom.contains(name)) {
        var _ = flow.addEdge(member, flow.sink, Layout.PARTITIONS, EXCESS_COST);
      }
      members.add(Map.entry(name, member));
    });
    // Mixed holder sets let all members share the work when one of them is lost.
    Random tieBreaker = new Random(members.size());
    List<Map<String, Edge>> choices = new ArrayList<>();
    for (Partition partition : layout.partitions()) {
      Vertex copies = flow.addVertex();
      var _ = flow.addEdge(flow.source, copies, Layout.COPIES, 0);
      Map<String, Vertex> byDomain = new HashMap<>();
      Map<String, Edge> edges = new LinkedHashMap<>();
      Collections.shuffle(members, tieBreaker);
      for (Map.Entry<String, Vertex> member : members) {
        Vertex domain =
            byDomain.computeIfAbsent(
                domains.of(member.getKey()),
                _ -> {
                  Vertex added = flow.addVertex();
                  var _ = flow.addEdge(copies, added, 1, 0);
                  return added;
                });
        edges.put(
            member.getKey(),
            flow.addEdge(domain, member.getValue(), 1, cost(partition, member.getKey())));
      }
      choices.add(edges);
    }
    flow.solve();
    return choices;
  }

  private int cost(Partition partition, String name) {
    int penalty = full.contains(name) && !partition.holders().contains(name) ? FULL_COST : 0;
    if (!partition.isStoredBy(name)) {
      return penalty + COPY_COST;
    }
    return name.equals(partition.outgoing()) ? CANCEL_COST : penalty;
  }

  private void addMoves(Partition partition, Set<String> target) {
    List<String> holders = partition.holders();
    if (partition.isMoving()) {
      Move running = move(partition, partition.outgoing(), partition.incoming());
      if (target.contains(partition.incoming())
          && !target.contains(partition.outgoing())
          && !away.contains(partition.incoming())) {
        moves.add(running);
        holders = partition.nextHolders();
      } else {
        obsolete.add(running);
      }
    }
    List<String> leaving = new ArrayList<>(holders);
    leaving.removeAll(target);
    leaving.sort(Comparator.comparing(name -> !away.contains(name)));
    List<String> arriving = new ArrayList<>(target);
    arriving.removeAll(holders);
    arriving.sort(Comparator.comparing(away::contains));
    // A successor in the same domain must replace that holder, or the domain would have two copies
    // in between.
    Map<String, String> successors = new HashMap<>();
    for (String outgoing : leaving) {
      arriving.stream()
          .filter(name -> domains.of(name).equals(domains.of(outgoing)))
          .findFirst()
          .ifPresent(name -> successors.put(outgoing, name));
      arriving.removeAll(successors.values());
    }
    for (String outgoing : leaving) {
      moves.add(
          move(
              partition,
              outgoing,
              successors.computeIfAbsent(outgoing, _ -> arriving.removeFirst())));
    }
  }

  private static Move move(Partition partition, String outgoing, String incoming) {
    return Move.newBuilder()
        .setPartition(partition.number())
        .setOutgoing(outgoing)
        .setIncoming(incoming)
        .build();
  }
}
