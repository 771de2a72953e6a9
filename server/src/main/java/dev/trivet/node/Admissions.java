package dev.trivet.node;

import dev.trivet.api.admin.CopyGuard;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Failures;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.GiveUpPlace;
import dev.trivet.proto.log.PlaceRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.members.MemberReservations;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the addition of members that were added before they started. The leader adds a node
 * that is waiting to join at a reservation's address, promotes it once it has caught up and holds
 * all extents (unless it is to stay a learner), and then releases the reservation.
 *
 * <p>Each round takes the next step from the current state, so a new leader continues where its
 * predecessor stopped. The reservation is released last: while it exists, the node has not reached
 * its requested role.
 *
 * <p>Runs on its own thread, because adding a member takes as long as it needs to catch up.
 */
final class Admissions {
  private static final Logger LOG = LoggerFactory.getLogger(Admissions.class);
  private static final Duration ROUND = Duration.ofMillis(250);
  private static final Duration PROPOSAL = Duration.ofSeconds(10);

  private final CommandLog log;
  private final Membership membership;
  private final CopyGuard copies;
  private final Store store;
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("admissions", Schedule.every(ROUND)).showing(progress).running(this::round);

  Admissions(CommandLog log, Membership membership, CopyGuard copies, Store store) {
    this.copies = copies;
    this.log = log;
    this.membership = membership;
    this.store = store;
  }

  Duty duty() {
    return duty;
  }

  /**
   * A step fails while a learner lags, another change is in progress, or there is no quorum. The
   * next round, here or on the next leader, retries it.
   */
  private void round() throws InterruptedException {
    if (log.leadership().isSelf()) {
      for (PlaceRecord place : places()) {
        try {
          step(place);
        } catch (TrivetException | ExecutionException | TimeoutException e) {
          Failures.escalateError(e);
          // A node that died before catching up must not block the others.
          LOG.debug("the place {} waits for another round", place.getId(), e);
        }
      }
    }
  }

  private List<PlaceRecord> places() {
    try (ReadView view = store.view()) {
      return MemberReservations.all(view);
    }
  }

  private void step(PlaceRecord place)
      throws InterruptedException, ExecutionException, TimeoutException {
    Optional<Member> member = at(place, membership.members());
    if (member.isEmpty()) {
      Optional<Member> visitor = at(place, membership.waiting());
      if (visitor.isPresent()) {
        admit(visitor.get());
      }
    } else if (member.get().role() == Member.Role.LEARNER
        && !place.getIsLearner()
        && !copies.hasLayout()) {
      var _ = copies.checkPromotion(member.get().name(), /* isForced= */ false);
      await(membership.promote(member.get().name()), Membership.LONGEST_CHANGE);
    } else {
      GiveUpPlace done = GiveUpPlace.newBuilder().setId(place.getId()).build();
      await(log.propose(Command.newBuilder().setGiveUpPlace(done).build()), PROPOSAL);
      LOG.info("{} has joined under its reservation", member.get().name());
    }
  }

  /** Never replaces a member: that must be requested by name, with 'trivet cluster add'. */
  private void admit(Member visitor)
      throws InterruptedException, ExecutionException, TimeoutException {
    boolean isNameTaken =
        membership.members().stream().anyMatch(each -> each.name().equals(visitor.name()));
    if (!isNameTaken) {
      await(membership.add(visitor.name()), Membership.LONGEST_CHANGE);
    }
  }

  private void await(CompletableFuture<?> change, Duration limit)
      throws InterruptedException, ExecutionException, TimeoutException {
    progress.allow(limit);
    var _ = change.get(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  private static Optional<Member> at(PlaceRecord place, List<Member> members) {
    return members.stream()
        .filter(member ->
            place.getAddressesList().contains(member.peerAddress())
                || place.getAddressesList().contains(member.raftAddress()))
        .findFirst();
  }
}
