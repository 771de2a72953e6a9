package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.layout.VoterChange;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps membership changes from leaving extents short of copies. Raft knows only the log, so every
 * caller of {@link Membership} checks here before it promotes, replaces or removes a member.
 *
 * <p>A check asks all members about each extent that was committed before it began. Extents that
 * fail are asked about again for a short time, since the newest may still be on their way. Later
 * writes do not extend that list, so a check passes under steady writes.
 *
 * <p>Methods block and are thread-safe. They throw {@code COPIES_MISSING}, or {@code UNREACHABLE}
 * if no majority of the future voters responds. A forced check returns the findings instead.
 * Requests that are invalid for another reason pass: {@link Membership} rejects them.
 */
public final class CopyGuard {
  /** Well below etcdctl's default timeout of five seconds. */
  private static final Duration GRACE = Duration.ofSeconds(2);

  private static final Duration PAUSE = Duration.ofMillis(100);

  private final CommandLog log;
  private final Membership membership;
  private final Store store;
  private final PeerNetwork peers;
  private final Function<List<ExtentId>, Set<ExtentId>> presentAmong;

  /**
   * Checks begin after this id and wrap around; null for the lowest. A new member fetches in the
   * order of ids, so a repeated check fails at once if it begins where the last one failed.
   */
  private volatile @Nullable ExtentId resumeAfter;

  /**
   * A guard that asks this node's disk about many extents at once.
   *
   * @param presentAmong selects the extents that this node's disk holds
   */
  public static CopyGuard batched(
      CommandLog log,
      Membership membership,
      Store store,
      PeerNetwork peers,
      Function<List<ExtentId>, Set<ExtentId>> presentAmong) {
    return new CopyGuard(presentAmong, log, membership, store, peers);
  }

  private CopyGuard(
      Function<List<ExtentId>, Set<ExtentId>> presentAmong,
      CommandLog log,
      Membership membership,
      Store store,
      PeerNetwork peers) {
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.peers = peers;
    this.presentAmong = presentAmong;
  }

  /**
   * As {@link #checkDeparture}. A member that has partitions and responds must also be drained
   * first.
   */
  public List<String> checkRemoval(String name, boolean isForced) {
    List<Member> leaving = named(name, currentMembers()).stream().toList();
    Layout layout = layout();
    int partitions = layout == null ? 0 : layout.countStoredBy(name);
    if (partitions > 0 && !leaving.isEmpty() && !isForced) {
      ExtentCensus census = new ExtentCensus(peers, presentAmong, leaving);
      var _ = census.holders(List.of());
      if (census.silent().isEmpty()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "%s still stores %d of the %d partitions: run 'trivet cluster drain %s' first"
                .formatted(name, partitions, Layout.PARTITIONS, name));
      }
    }
    return checkDeparture(name, isForced);
  }

  /** Whether the cluster has a layout. Its leader then chooses the voters. */
  public boolean hasLayout() {
    try (ReadView view = store.view()) {
      return Layout.exists(view);
    }
  }

  private @Nullable Layout layout() {
    try (ReadView view = store.view()) {
      return Layout.in(view);
    }
  }

  /** Checks the removal of a member, or an admission that replaces the member of that name. */
  public List<String> checkDeparture(String name, boolean isForced) {
    List<Member> members = currentMembers();
    Optional<Member> leaving = named(name, members);
    List<Member> voters =
        members.stream().filter(each -> isVoter(each) && !each.name().equals(name)).toList();
    if (leaving.isEmpty() || voters.isEmpty()) {
      return List.of();
    }
    boolean isDiskLost =
        membership.waiting().stream()
            .anyMatch(visitor -> visitor.peerAddress().equals(leaving.get().peerAddress()));
    CopyRule.Departure departure = new CopyRule.Departure(leaving.get(), voters, isDiskLost);
    return check(
        hasLayout() ? new CopyRule.SpreadDeparture(departure) : departure, members, isForced);
  }

  /** Checks the promotion of a learner. */
  public List<String> checkPromotion(String name, boolean isForced) {
    List<Member> members = currentMembers();
    Optional<Member> learner = named(name, members).filter(member -> !isVoter(member));
    if (learner.isEmpty()) {
      return List.of();
    }
    List<Member> voters =
        members.stream().filter(each -> isVoter(each) || each.name().equals(name)).toList();
    if (hasLayout()) {
      if (voters.size() > VoterChange.VOTERS) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            name
                + " stays a learner and stores its share: a cluster with storage members has three voters");
      }
      return List.of();
    }
    return check(new CopyRule.Promotion(learner.get(), voters), members, isForced);
  }

  private List<Member> currentMembers() {
    Calls.awaitBarrier(log.readBarrier());
    return membership.members();
  }

  private List<String> check(CopyRule rule, List<Member> members, boolean isForced) {
    Shortage shortage = new Shortage(rule, new ExtentCensus(peers, presentAmong, members));
    examineAll(shortage, isForced);
    long deadline = System.nanoTime() + GRACE.toNanos();
    while (!shortage.isEmpty() && !shortage.isOverflowing() && System.nanoTime() - deadline < 0) {
      pause();
      List<ExtentId> remaining = stillReferenced(shortage.ids());
      shortage = new Shortage(rule, new ExtentCensus(peers, presentAmong, members));
      shortage.examine(remaining);
    }
    if (!shortage.isEmpty() && !isForced) {
      throw shortage.rejection();
    }
    return shortage.describe();
  }

  /** A rejection needs no exact count, and is repeated often while a new member fetches. */
  private void examineAll(Shortage shortage, boolean needsExactCount) {
    ExtentId first = resumeAfter;
    boolean isComplete =
        examineRange(shortage, first, null, needsExactCount)
            && (first == null || examineRange(shortage, null, first, needsExactCount));
    if (!isComplete) {
      shortage.markPartial();
    }
  }

  /** Examines the ids above one and up to another; null is no bound. False if it stopped early. */
  private boolean examineRange(
      Shortage shortage,
      @Nullable ExtentId begin,
      @Nullable ExtentId end,
      boolean needsExactCount) {
    ExtentId after = begin;
    while (needsExactCount || !shortage.isOverflowing()) {
      List<ExtentId> page;
      try (ReadView view = store.view()) {
        page =
            ObjectQueries.referencedExtents(view, after, ExtentCensus.MAX_IDS).stream()
                .filter(id -> end == null || id.compareTo(end) <= 0)
                .toList();
      }
      if (shortage.isEmpty()) {
        resumeAfter = after;
      }
      shortage.examine(page);
      if (page.size() < ExtentCensus.MAX_IDS) {
        return true;
      }
      after = page.getLast();
    }
    return false;
  }

  private List<ExtentId> stillReferenced(List<ExtentId> ids) {
    try (ReadView view = store.view()) {
      return ids.stream()
          .filter(id -> {
            ExtentRecord record = ObjectQueries.extent(view, id);
            return record != null && record.getReferences() > 0;
          })
          .toList();
    }
  }

  private static Optional<Member> named(String name, List<Member> members) {
    return members.stream().filter(member -> member.name().equals(name)).findFirst();
  }

  private static boolean isVoter(Member member) {
    return member.role() == Member.Role.VOTER;
  }

  static void pause() {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
