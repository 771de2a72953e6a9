package dev.trivet.layout;

import dev.trivet.proto.layout.HolderSet;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.layout.Move;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.store.Rows;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Describes the shares and the moves for the cluster's status, on any node. Thread-safe. */
public final class LayoutProgress {
  private final Function<Rows, PartitionSizes> sampled;
  private volatile @Nullable Plan cached;

  public LayoutProgress(Function<Rows, PartitionSizes> sampled) {
    this.sampled = sampled;
  }

  /** Null if there is no layout. */
  public @Nullable LayoutStatus status(Rows rows, List<MemberView> views) {
    Plan last = cached;
    Layout layout = Layout.in(rows, last == null ? null : last.layout());
    if (layout == null) {
      return null;
    }
    Plan plan = Planner.plan(layout, last);
    cached = plan;
    PartitionSizes sizes = sampled.apply(rows);
    int running = (int) layout.partitions().stream().filter(Partition::isMoving).count();
    int left = Math.max(running, plan.moves().size());
    String blocked = blockedReason(plan, views, sizes);
    LayoutStatus.Builder status =
        LayoutStatus.newBuilder()
            .setEpoch(layout.epoch())
            .setDataBytes(sizes.total())
            .addAllHolderSets(holderSets(layout))
            .setMovesLeft(left)
            .setMovesRunning(running)
            .setMovesDone(left == 0 ? 0 : layout.head().getMovesDone())
            .setBytesLeft(
                plan.moves().stream().mapToLong(move -> sizes.of(move.getPartition())).sum())
            .setSecondsLeft(blocked.isEmpty() ? secondsLeft(rows, plan, sizes) : 0)
            .setBlockedReason(blocked);
    layout.members().forEach(member -> status.addMembers(share(member, plan, views, sizes)));
    return status.build();
  }

  private static MemberShare share(
      LayoutMember member, Plan plan, List<MemberView> views, PartitionSizes sizes) {
    String name = member.getName();
    List<Partition> held =
        plan.layout().partitions().stream()
            .filter(partition -> partition.holders().contains(name))
            .toList();
    int stored = plan.layout().countStoredBy(name);
    MemberView view = MemberView.named(name, views);
    return MemberShare.newBuilder()
        .setMember(member)
        .setPartitions(held.size())
        .setTargetPartitions(plan.shareOf(name))
        .setIncomingPartitions(stored - held.size())
        .setHeldBytes(held.stream().mapToLong(partition -> sizes.of(partition.number())).sum())
        .setIsLossHealable(MoveAdmission.isLossHealable(name, plan.layout(), views, sizes))
        .setIsDrained(
            member.getIsDraining()
                && stored == 0
                && plan.shareOf(name) == 0
                && (view == null || !view.isVoter()))
        .build();
  }

  private static List<HolderSet> holderSets(Layout layout) {
    Map<HolderSet, Integer> counts = new LinkedHashMap<>();
    for (Partition partition : layout.partitions()) {
      HolderSet set =
          HolderSet.newBuilder()
              .addAllHolders(partition.holders().stream().sorted().toList())
              .setOutgoing(partition.outgoing())
              .setIncoming(partition.incoming())
              .build();
      counts.merge(set, 1, Integer::sum);
    }
    return counts.entrySet().stream()
        .map(entry -> entry.getKey().toBuilder().setPartitions(entry.getValue()).build())
        .toList();
  }

  /** By the pace so far, but no less than the busiest receiver needs at the bandwidth limit. */
  private static long secondsLeft(Rows rows, Plan plan, PartitionSizes sizes) {
    if (plan.moves().isEmpty()) {
      return 0;
    }
    Map<String, Long> incoming = new HashMap<>();
    plan.moves()
        .forEach(
            move -> incoming.merge(move.getIncoming(), sizes.of(move.getPartition()), Long::sum));
    long limit = Counter.MOVE_BYTES_PER_SECOND.in(rows);
    long atLimit = limit == 0 ? 0 : Math.ceilDiv(Collections.max(incoming.values()), limit);
    LayoutRecord head = plan.layout().head();
    if (head.getMovesDone() == 0 || head.getMovingSinceMillis() == 0) {
      return atLimit;
    }
    long elapsedMillis = Counter.LOG_TIME.in(rows) - head.getMovingSinceMillis();
    return Math.max(
        atLimit, Math.ceilDiv(elapsedMillis * plan.moves().size(), 1000L * head.getMovesDone()));
  }

  private static String blockedReason(Plan plan, List<MemberView> views, PartitionSizes sizes) {
    List<String> irreplaceable = plan.irreplaceable().stream().map(LayoutMember::getName).toList();
    if (!irreplaceable.isEmpty()) {
      return "no other member can take the copies of %s: three copies need three active members, in different zones if zones are set"
          .formatted(String.join(", ", irreplaceable));
    }
    Set<String> reachable = MoveAdmission.room(plan.layout(), views).keySet();
    boolean isCopying =
        plan.layout().partitions().stream()
            .anyMatch(partition -> canReceive(partition.incoming(), views));
    if (isCopying || !MoveAdmission.startable(plan, views, sizes).isEmpty()) {
      return "";
    }
    List<String> receivers =
        plan.moves().stream().map(Move::getIncoming).distinct().sorted().toList();
    List<String> silent = receivers.stream().filter(name -> !reachable.contains(name)).toList();
    if (!silent.isEmpty()) {
      return "no response from " + String.join(", ", silent);
    }
    for (MemberView view : views) {
      MemberView.Report report = view.report();
      if (receivers.contains(view.name())
          && report != null
          && !report.moveError().isEmpty()
          && !report.isStalledForSpace()) {
        return "the copies to %s fail with %s; see its log"
            .formatted(view.name(), report.moveError());
      }
    }
    return receivers.isEmpty() ? "" : "not enough free space on " + String.join(", ", receivers);
  }

  private static boolean canReceive(String name, List<MemberView> views) {
    MemberView view = MemberView.named(name, views);
    return view != null
        && view.report() != null
        && view.report().availableBytes() > 0
        && view.report().moveError().isEmpty();
  }
}
