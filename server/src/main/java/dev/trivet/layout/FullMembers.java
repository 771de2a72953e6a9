package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.Move;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.state.layout.Layout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members are marked as full. Shares follow the sizes of disks, which other programs
 * may fill too. The mark is replicated, so a plan still depends only on the layout.
 *
 * <p>Confined to the coordinator's thread.
 */
final class FullMembers {
  /** Keeps free space that varies from changing the plan all the time. */
  private static final long MIN_MARK_MILLIS = 60_000;

  private final Map<String, Long> markedSinceMillis = new HashMap<>();

  /** The next mark to set or clear; null if all are right. */
  UpdateMember.@Nullable Builder next(Plan plan, Coordinator.Observation seen) {
    Layout layout = plan.layout();
    markedSinceMillis.keySet().removeIf(name -> !isMarked(layout, name));
    for (Map.Entry<String, Long> room : MoveAdmission.room(layout, seen.views()).entrySet()) {
      String name = room.getKey();
      boolean isMarked = isMarked(layout, name);
      if (isMarked
          ? hasRoomAgain(name, room.getValue(), layout, seen)
          : isStuck(name, room.getValue(), plan, seen)) {
        return UpdateMember.newBuilder().setName(name).setIsFull(!isMarked);
      }
    }
    return null;
  }

  private static boolean isStuck(
      String name, long roomBytes, Plan plan, Coordinator.Observation seen) {
    if (plan.layout().partitions().stream().anyMatch(each -> each.incoming().equals(name))) {
      // Its free space does not tell how much of the running moves it has copied.
      MemberView view = MemberView.named(name, seen.views());
      return view != null && view.report() != null && view.report().isStalledForSpace();
    }
    List<Move> waiting =
        plan.moves().stream().filter(move -> move.getIncoming().equals(name)).toList();
    if (waiting.isEmpty()) {
      return false;
    }
    PartitionSizes sizes = seen.sizes().get();
    return waiting.stream()
            .mapToLong(move -> sizes.of(move.getPartition()))
            .filter(bytes -> bytes > 0)
            .min()
            .orElse(0)
        > roomBytes;
  }

  /** Waits for the other members' moves, which a new plan would cancel. */
  private boolean hasRoomAgain(
      String name, long roomBytes, Layout layout, Coordinator.Observation seen) {
    long since = markedSinceMillis.computeIfAbsent(name, _ -> seen.nowMillis());
    return seen.nowMillis() - since >= MIN_MARK_MILLIS
        && layout.partitions().stream()
            .noneMatch(each -> each.isMoving() && !isMarked(layout, each.incoming()))
        && roomBytes > 0
        && roomBytes > 2 * seen.sizes().get().largest();
  }

  private static boolean isMarked(Layout layout, String name) {
    LayoutMember member = layout.member(name);
    return member != null && member.getIsFull();
  }
}
