package dev.trivet.layout;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.proto.layout.Move;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks moves against their receivers' free space. A move must leave 5 % of the disk, so that
 * healing does not stop the cluster's writes.
 */
public final class MoveAdmission {
  private static final int HEADROOM_DIVISOR = 20;

  private MoveAdmission() {}

  /** The moves that can begin now, at most one for each partition. */
  static List<Move> startable(Plan plan, List<MemberView> views, PartitionSizes sizes) {
    Map<String, Long> room = room(plan.layout(), views);
    Set<Integer> busy = new HashSet<>();
    for (Partition partition : plan.layout().partitions()) {
      if (partition.isMoving()) {
        busy.add(partition.number());
        room.computeIfPresent(
            partition.incoming(), (_, bytes) -> bytes - sizes.of(partition.number()));
      }
    }
    List<Move> startable = new ArrayList<>();
    for (Move move : plan.moves()) {
      Long left = room.get(move.getIncoming());
      long size = sizes.of(move.getPartition());
      if (left != null && size <= left && busy.add(move.getPartition())) {
        room.put(move.getIncoming(), left - size);
        startable.add(move);
      }
    }
    return startable;
  }

  /**
   * Checks that the other members can take all of a member's partitions.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if too few would remain, UNREACHABLE
   *     if a receiver does not respond, or NO_SPACE
   */
  public static void requireDrainable(
      String name, Layout layout, List<MemberView> views, PartitionSizes sizes) {
    LayoutRecord.Builder head = layout.head().toBuilder();
    head.getMembersBuilderList().stream()
        .filter(member -> member.getName().equals(name))
        .forEach(member -> member.setIsDraining(true));
    Plan plan = Planner.plan(new Layout(head.build(), layout.partitions()));
    if (!plan.irreplaceable().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot drain %s: three copies need three other active members, in different zones if zones are set; add a member first"
              .formatted(name));
    }
    Map<String, Long> growth = new TreeMap<>();
    plan.moves()
        .forEach(
            move -> growth.merge(move.getIncoming(), sizes.of(move.getPartition()), Long::sum));
    plan.moves()
        .forEach(
            move ->
                growth.computeIfPresent(
                    move.getOutgoing(), (_, bytes) -> bytes - sizes.of(move.getPartition())));
    Map<String, Long> room = room(layout, views);
    growth.forEach(
        (receiver, bytes) -> {
          Long left = room.get(receiver);
          if (left == null) {
            throw ErrorCode.UNREACHABLE.exception(
                "cannot drain %s: %s would receive data, but is unreachable"
                    .formatted(name, receiver));
          }
          if (bytes > left) {
            throw ErrorCode.NO_SPACE.exception(
                "cannot drain %s: %s would receive about %d MiB, but has room for %d MiB"
                    .formatted(name, receiver, Math.ceilDiv(bytes, 1 << 20), left >> 20));
          }
        });
  }

  /** The bytes that each member may receive. Omits those that are unreachable or away. */
  static Map<String, Long> room(Layout layout, List<MemberView> views) {
    Map<String, Long> room = new HashMap<>();
    for (MemberView view : views) {
      MemberView.Report report = view.report();
      LayoutMember member = layout.member(view.name());
      if (report != null && member != null && !member.getIsAway()) {
        room.put(
            view.name(),
            Math.max(0, report.availableBytes() - report.capacityBytes() / HEADROOM_DIVISOR));
      }
    }
    return room;
  }
}
