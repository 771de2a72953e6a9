package dev.trivet.layout;

import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.Move;
import dev.trivet.proto.layout.Moves;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader's decisions about the layout: it keeps the members up to date, begins and cancels
 * moves, and fences them. Their receivers finish them.
 *
 * <p>One instance serves one term, on one thread. It remembers only timers, so a new leader
 * continues from the layout and starts those again.
 */
public final class Coordinator {
  /**
   * A member that was away must respond for this long, or for the heal delay if that is shorter.
   */
  private static final long RETURN_MILLIS = 30_000;

  /** After this silence, a member's uploads no longer delay a fence. */
  private static final long UPLOADER_SILENCE_MILLIS = 60_000;

  /** Some file systems report a size that varies, so a change of up to 5 % moves no data. */
  private static final int CAPACITY_TOLERANCE_DIVISOR = 20;

  private final FenceTimer fence;
  private final FullMembers full = new FullMembers();
  private final Map<String, Contact> contacts = new HashMap<>();

  /**
   * The layout's members that were in Raft during this term. After a recovery, the others get the
   * heal delay to rejoin.
   */
  private final Set<String> configured = new HashSet<>();

  private @Nullable Plan plan;

  /**
   * The leader's knowledge at one time.
   *
   * @param views all Raft members
   * @param sizes called only if moves are waiting, or a member is full
   * @param healAfterMillis 0 for never
   * @param nowMillis of a monotonic clock
   */
  public record Observation(
      List<MemberView> views,
      Supplier<PartitionSizes> sizes,
      long healAfterMillis,
      long nowMillis) {}

  /**
   * Since when a member has been reachable, or unreachable, and the epoch that it last reported.
   */
  private record Contact(boolean isReachable, long sinceMillis, long oldestUploadEpoch) {}

  /**
   * @param fenceGrace the time that a finished upload gets to commit
   */
  public Coordinator(Duration fenceGrace) {
    this.fence = new FenceTimer(fenceGrace);
  }

  /** The next command to propose; null if there is nothing to do now. */
  public @Nullable LayoutCommand next(Layout layout, Observation seen) {
    return next(layout, seen, Long.MAX_VALUE);
  }

  /** The same, if fences above an epoch must wait for a journal. Moves still begin meanwhile. */
  public @Nullable LayoutCommand next(Layout layout, Observation seen, long fenceLimit) {
    noteContacts(layout, seen);
    LayoutCommand change = memberChange(layout, seen);
    if (change != null) {
      return change;
    }
    long epoch = fence.dueEpoch(layout, oldestUploadEpoch(layout, seen), seen.nowMillis);
    return epoch > 0 && epoch <= fenceLimit
        ? LayoutCommand.newBuilder().setFenceEpoch(epoch).build()
        : moveChange(layout, seen);
  }

  private void noteContacts(Layout layout, Observation seen) {
    contacts.keySet().removeIf(name -> layout.member(name) == null);
    configured.retainAll(contacts.keySet());
    seen.views.forEach(view -> configured.add(view.name()));
    for (LayoutMember member : layout.members()) {
      MemberView view = MemberView.named(member.getName(), seen.views);
      MemberView.Report report = view == null ? null : view.report();
      boolean isReachable = report != null;
      Contact last =
          contacts.getOrDefault(member.getName(), new Contact(isReachable, seen.nowMillis, 0));
      contacts.put(
          member.getName(),
          new Contact(
              isReachable,
              last.isReachable == isReachable ? last.sinceMillis : seen.nowMillis,
              report == null ? last.oldestUploadEpoch : report.oldestUploadEpoch()));
    }
  }

  private Contact contact(LayoutMember member) {
    return Objects.requireNonNull(contacts.get(member.getName()));
  }

  private @Nullable LayoutCommand memberChange(Layout layout, Observation seen) {
    for (MemberView view : seen.views) {
      MemberView.Report report = view.report();
      if (report == null) {
        continue;
      }
      LayoutMember member = layout.member(view.name());
      UpdateMember.Builder update =
          UpdateMember.newBuilder().setName(view.name()).setCapacityBytes(report.capacityBytes());
      if (member == null || member.getMemberId() != view.id()) {
        return command(update.setMemberId(view.id()).setIsAway(false).setIsDraining(false));
      }
      if (Math.abs(report.capacityBytes() - member.getCapacityBytes())
          > member.getCapacityBytes() / CAPACITY_TOLERANCE_DIVISOR) {
        return command(update);
      }
    }
    for (LayoutMember member : layout.members()) {
      String name = member.getName();
      if (MemberView.named(name, seen.views) == null && layout.countStoredBy(name) == 0) {
        return LayoutCommand.newBuilder().setDropMember(name).build();
      }
      if (isAway(member, seen) != member.getIsAway()) {
        return command(UpdateMember.newBuilder().setName(name).setIsAway(!member.getIsAway()));
      }
    }
    return null;
  }

  private boolean isAway(LayoutMember member, Observation seen) {
    boolean isRemoved =
        configured.contains(member.getName())
            && MemberView.named(member.getName(), seen.views) == null;
    if (isRemoved) {
      return true;
    }
    Contact contact = contact(member);
    long millis = seen.nowMillis - contact.sinceMillis;
    return contact.isReachable
        ? member.getIsAway() && millis < Math.min(RETURN_MILLIS, seen.healAfterMillis)
        : member.getIsAway() || (seen.healAfterMillis > 0 && millis >= seen.healAfterMillis);
  }

  private long oldestUploadEpoch(Layout layout, Observation seen) {
    return layout.members().stream()
        .filter(member -> !member.getIsAway())
        .map(this::contact)
        .filter(contact ->
            contact.isReachable || seen.nowMillis - contact.sinceMillis < UPLOADER_SILENCE_MILLIS)
        .mapToLong(Contact::oldestUploadEpoch)
        .min()
        .orElse(0);
  }

  private @Nullable LayoutCommand moveChange(Layout layout, Observation seen) {
    Plan current = Planner.plan(layout, plan);
    plan = current;
    LayoutCommand.Builder command = LayoutCommand.newBuilder();
    if (!current.obsolete().isEmpty()) {
      return command.setCancelMoves(Moves.newBuilder().addAllMoves(current.obsolete())).build();
    }
    UpdateMember.Builder mark = full.next(current, seen);
    if (mark != null) {
      return command(mark);
    }
    if (current.moves().stream()
        .anyMatch(move -> !layout.partition(move.getPartition()).isMoving())) {
      List<Move> moves = MoveAdmission.startable(current, seen.views, seen.sizes.get());
      if (!moves.isEmpty()) {
        return command.setBeginMoves(Moves.newBuilder().addAllMoves(moves)).build();
      }
    }
    // Also if the remaining moves are blocked, or the wait would distort their time estimate.
    boolean isIdle = layout.partitions().stream().noneMatch(Partition::isMoving);
    return isIdle && layout.head().getMovingSinceMillis() != 0
        ? command.setSettle(true).build()
        : null;
  }

  private static LayoutCommand command(UpdateMember.Builder update) {
    return LayoutCommand.newBuilder().setUpdateMember(update).build();
  }
}
