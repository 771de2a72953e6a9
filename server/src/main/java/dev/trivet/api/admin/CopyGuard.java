package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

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
  private final Predicate<ExtentId> isHere;

  /**
   * @param isHere whether this node's disk holds an extent
   */
  public CopyGuard(
      CommandLog log,
      Membership membership,
      Store store,
      PeerNetwork peers,
      Predicate<ExtentId> isHere) {
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.peers = peers;
    this.isHere = isHere;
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
    return check(new CopyRule.Departure(leaving.get(), voters, isDiskLost), members, isForced);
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
    return check(new CopyRule.Promotion(learner.get(), voters), members, isForced);
  }

  private List<Member> currentMembers() {
    Calls.awaitBarrier(log.readBarrier());
    return membership.members();
  }

  private List<String> check(CopyRule rule, List<Member> members, boolean isForced) {
    Shortage shortage = new Shortage(rule, new ExtentCensus(peers, isHere, members));
    examineAll(shortage, isForced);
    long deadline = System.nanoTime() + GRACE.toNanos();
    while (!shortage.isEmpty() && !shortage.isOverflowing() && System.nanoTime() - deadline < 0) {
      pause();
      List<ExtentId> remaining = stillReferenced(shortage.ids());
      shortage = new Shortage(rule, new ExtentCensus(peers, isHere, members));
      shortage.examine(remaining);
    }
    if (!shortage.isEmpty() && !isForced) {
      throw shortage.rejection();
    }
    return shortage.describe();
  }

  /** A rejection needs no exact count, and is repeated often while a new member fetches. */
  private void examineAll(Shortage shortage, boolean needsExactCount) {
    ExtentId after = null;
    while (true) {
      List<ExtentId> page;
      try (ReadView view = store.view()) {
        page = ObjectQueries.referencedExtents(view, after, ExtentCensus.MAX_IDS);
      }
      shortage.examine(page);
      if (page.size() < ExtentCensus.MAX_IDS) {
        return;
      }
      if (shortage.isOverflowing() && !needsExactCount) {
        shortage.markPartial();
        return;
      }
      after = page.getLast();
    }
  }

  private List<ExtentId> stillReferenced(List<ExtentId> ids) {
    try (ReadView view = store.view()) {
      return ids.stream()
          .filter(
              id -> {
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

  private static void pause() {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }
}
