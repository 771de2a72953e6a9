package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.state.layout.Layout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Decides how many partitions each member should hold. */
final class Shares {
  private Shares() {}

  /**
   * Gives out the copies one at a time, each to the member whose disk is then the least full
   * (D'Hondt's method). That maximizes what the cluster holds when its first disk fills up, and a
   * new member only ever takes from the others. A full member gets more than it holds only if no
   * other can take a copy.
   *
   * @return by name, for every member; the sum is 768, and at most 256 in a domain
   */
  static Map<String, Integer> of(Layout layout, Domains domains) {
    Map<String, Integer> shares = new LinkedHashMap<>();
    layout.members().forEach(member -> shares.put(member.getName(), 0));
    List<LayoutMember> open = eligible(layout, domains);
    Map<String, Integer> held = new HashMap<>();
    layout
        .partitions()
        .forEach(
            partition -> partition.holders().forEach(name -> held.merge(name, 1, Integer::sum)));
    Comparator<LayoutMember> byLoad =
        Comparator.comparing((LayoutMember member) ->
                member.getIsFull()
                    && shares.getOrDefault(member.getName(), 0)
                        >= held.getOrDefault(member.getName(), 0))
            .thenComparingDouble(member ->
                (shares.getOrDefault(member.getName(), 0) + 1.0)
                    / Math.max(1, member.getCapacityBytes()));
    Map<String, Integer> inDomain = new HashMap<>();
    for (int copy = 0; copy < Layout.COPIES * Layout.PARTITIONS; copy++) {
      String name = Collections.min(open, byLoad).getName();
      String domain = domains.of(name);
      shares.merge(name, 1, Integer::sum);
      if (inDomain.merge(domain, 1, Integer::sum) == Layout.PARTITIONS) {
        open.removeIf(member -> domains.of(member.getName()).equals(domain));
      }
    }
    return shares;
  }

  /**
   * The active members. If they cover too few domains, draining ones fill in, and then those that
   * are away.
   */
  private static List<LayoutMember> eligible(Layout layout, Domains domains) {
    Map<String, Integer> rankOfDomain = new HashMap<>();
    Comparator<LayoutMember> best =
        Comparator.comparingInt(Shares::rank)
            .thenComparingInt(member -> -layout.countStoredBy(member.getName()));
    for (LayoutMember member : layout.members().stream().sorted(best).toList()) {
      if (rank(member) == 0 || rankOfDomain.size() < Layout.COPIES) {
        rankOfDomain.putIfAbsent(domains.of(member.getName()), rank(member));
      }
    }
    List<LayoutMember> eligible = new ArrayList<>(layout.members());
    eligible.removeIf(
        member -> rankOfDomain.getOrDefault(domains.of(member.getName()), -1) != rank(member));
    return eligible;
  }

  /** 0 for an active member, and higher the less suitable it is. */
  static int rank(LayoutMember member) {
    return (member.getIsAway() ? 2 : 0) + (member.getIsDraining() ? 1 : 0);
  }
}
