package dev.trivet.layout;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.proto.layout.Move;
import dev.trivet.proto.layout.SetZone;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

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
    Plan plan = Planner.plan(changed(layout, name, member -> member.setIsDraining(true)));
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
        .forEach(move ->
            growth.computeIfPresent(
                move.getOutgoing(), (_, bytes) -> bytes - sizes.of(move.getPartition())));
    Map<String, Long> room = room(layout, views);
    boolean fitsElsewhere = fits(plan.layout(), views, sizes);
    growth.forEach((receiver, bytes) -> {
      Long left = room.get(receiver);
      if (left == null) {
        throw ErrorCode.UNREACHABLE.exception(
            "cannot drain %s: %s would receive data, but is unreachable".formatted(name, receiver));
      }
      if (bytes > left && !fitsElsewhere) {
        throw ErrorCode.NO_SPACE.exception(
            "cannot drain %s: %s would receive about %d MiB, but has room for %d MiB"
                .formatted(name, receiver, Math.ceilDiv(bytes, 1 << 20), left >> 20));
      }
    });
  }

  /** Throws NO_SPACE if the data fits now, but would not with this label. */
  public static void requireRoomForZone(
      SetZone label, Layout layout, List<MemberView> views, PartitionSizes sizes) {
    Layout labelled = changed(layout, label.getName(), member -> member.setZone(label.getZone()));
    if (fits(layout, views, sizes)
        && bytesByDomain(labelled, views, sizes).size() >= Layout.COPIES
        && !fits(labelled, views, sizes)) {
      throw ErrorCode.NO_SPACE.exception(
          "cannot move %s to zone '%s': the reachable members would have no room for three copies of about %d MiB in different zones"
              .formatted(label.getName(), label.getZone(), Math.ceilDiv(sizes.total(), 1 << 20)));
    }
  }

  /** Whether the other members could rebuild this one's copies. */
  static boolean isLossHealable(
      String name, Layout layout, List<MemberView> views, PartitionSizes sizes) {
    return fits(changed(layout, name, member -> member.setIsAway(true)), views, sizes);
  }

  /** Whether the active members can hold three copies, with at most one in each domain. */
  private static boolean fits(Layout layout, List<MemberView> views, PartitionSizes sizes) {
    Collection<Long> domains = bytesByDomain(layout, views, sizes).values();
    long copyBytes = sizes.total();
    return domains.size() >= Layout.COPIES
        && domains.stream().mapToLong(bytes -> Math.min(bytes, copyBytes)).sum()
            >= Layout.COPIES * copyBytes;
  }

  /** What the active members can hold. One that is unreachable only keeps what it has. */
  private static Map<String, Long> bytesByDomain(
      Layout layout, List<MemberView> views, PartitionSizes sizes) {
    Domains domains = new Domains(layout);
    Map<String, Long> bytes = new HashMap<>();
    for (LayoutMember member : layout.members()) {
      if (Shares.rank(member) == 0) {
        String name = member.getName();
        long held =
            layout.partitions().stream()
                .filter(each -> each.holders().contains(name))
                .mapToLong(each -> sizes.of(each.number()))
                .sum();
        MemberView view = MemberView.named(name, views);
        // Negative below the headroom: it must give up that much before it can exchange partitions.
        long room =
            view == null || view.report() == null || held == sizes.total()
                ? 0
                : aboveHeadroom(view.report());
        bytes.merge(domains.of(name), Math.max(0, held + room), Long::sum);
      }
    }
    return bytes;
  }

  private static Layout changed(Layout layout, String name, Consumer<LayoutMember.Builder> change) {
    LayoutRecord.Builder head = layout.head().toBuilder();
    head.getMembersBuilderList().stream()
        .filter(member -> member.getName().equals(name))
        .forEach(change);
    return new Layout(head.build(), layout.partitions());
  }

  private static long aboveHeadroom(MemberView.Report report) {
    return report.availableBytes() - report.capacityBytes() / HEADROOM_DIVISOR;
  }

  /** The bytes that each member may receive. Omits those that are unreachable or away. */
  static Map<String, Long> room(Layout layout, List<MemberView> views) {
    Map<String, Long> room = new HashMap<>();
    for (MemberView view : views) {
      MemberView.Report report = view.report();
      LayoutMember member = layout.member(view.name());
      if (report != null && member != null && !member.getIsAway()) {
        room.put(view.name(), Math.max(0, aboveHeadroom(report)));
      }
    }
    return room;
  }
}
