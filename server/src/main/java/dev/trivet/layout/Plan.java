package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.Move;
import dev.trivet.state.layout.Layout;
import java.util.List;
import java.util.Map;

/**
 * What is left to do in one version of the layout.
 *
 * @param shares how many partitions each member holds at the end
 * @param moves including the running ones that are still wanted; those of partitions with the most
 *     holders away come first
 * @param obsolete the running moves that are no longer wanted
 */
public record Plan(
    Layout layout, Map<String, Integer> shares, List<Move> moves, List<Move> obsolete) {
  public Plan {
    shares = Map.copyOf(shares);
    moves = List.copyOf(moves);
    obsolete = List.copyOf(obsolete);
  }

  public int shareOf(String name) {
    return shares.getOrDefault(name, 0);
  }

  /** The members that are draining or away, but keep partitions because no other can take them. */
  List<LayoutMember> irreplaceable() {
    return layout.members().stream()
        .filter(member -> Shares.rank(member) > 0 && shareOf(member.getName()) > 0)
        .toList();
  }
}
