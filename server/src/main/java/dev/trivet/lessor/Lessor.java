package dev.trivet.lessor;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExpireLeases;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.OverdueLease;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.BindableService;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews leases and expires overdue ones.
 *
 * <p>A renewal is not a command in the log, which would cost an fsync and an apply on three nodes.
 * The leader keeps all deadlines in memory, by its monotonic clock, and responds after it has
 * confirmed its leadership. An expiry is a command that lists the leases.
 *
 * <h2>Why no lease expires early</h2>
 *
 * A renewal that reaches the leader at {@code t} and returns a TTL keeps its lease alive until at
 * least {@code t + ttl}. None of the following can expire it sooner:
 *
 * <ul>
 *   <li><em>The same leader, in the same term.</em> An expiry is proposed only for leases whose
 *       deadline has passed. These are marked first, under the lock that renewals hold to move
 *       deadlines. If a renewal comes before the mark, the lease is not overdue. If it comes after
 *       the mark, it waits for the expiry's outcome: either the lease is gone and the response is
 *       0, or the command is known not to have been applied and the renewal counts. While the
 *       outcome is unknown, the mark stays and the same command is proposed again.
 *   <li><em>A later leader.</em> This node responds only after it has received the renewal, then
 *       polled a majority and seen no later term. A later leader is therefore elected after {@code
 *       t}. It gives each lease its full TTL from when it first reads it, so nothing expires before
 *       {@code t + ttl}.
 *   <li><em>An earlier leader's command.</em> The state rejects an expiry whose term differs from
 *       that of its entry. An expiry that an earlier leader appended precedes all entries of the
 *       later leader's term. That leader first applies one of its own entries, then reads the
 *       leases, and only then serves renewals.
 *   <li><em>A command for another lease with the same id.</em> The command identifies the grant,
 *       and a lease that was granted again has a different one.
 *   <li><em>A pause of the leader.</em> {@link LeaseClock} stops while the process is paused,
 *       whether or not the others elect a new leader. A proposal that the paused leader had
 *       prepared is void in a later term, and a pending response waits for a confirmation of
 *       leadership that it cannot get.
 *   <li><em>A wall clock.</em> None is read.
 * </ul>
 *
 * <p>A lease that its holder renews in time also survives periods in which renewals cannot be
 * served, as when one entry takes long to apply. Each round requests the same confirmation of
 * leadership that a renewal needs, and expires only leases that were overdue before that request.
 * If the log was unresponsive for {@value #LONGEST_SILENCE_MILLIS} ms, all leases get their full
 * TTL again.
 *
 * <p>A lease that is not renewed expires once a leader has lasted for the lease's TTL without such
 * a stall. It is late by up to {@value #ROUND_MILLIS} ms plus the latency of the command.
 *
 * <p>Whether a lease exists is read from the table, which follows the applied state. The
 * confirmation guarantees that everything acknowledged before it has been applied.
 *
 * <p>Threads: the duty {@code lease-expiry} fills the table and proposes. Changes arrive on the
 * apply thread, and renewals on any thread.
 */
public final class Lessor implements AppliedListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Lessor.class);
  private static final long ROUND_MILLIS = 200;

  /** Leases per command, limited so that the apply thread is not blocked for long. */
  private static final int EXPIRE_LIMIT = 200;

  private static final long RESPONSE_WAIT_SECONDS = 10;

  /**
   * After a shorter stall, a holder that renews in time has time left or is still waiting for its
   * response.
   */
  private static final long LONGEST_SILENCE_MILLIS = 2_000;

  private final Store store;
  private final long selfId;
  private final LeaderCalls leader;
  private final LeaseClock clock;
  private final Deadlines deadlines = new Deadlines();
  private final Renewals renewals;
  private final LessorThread thread;
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("lease-expiry", Schedule.timeCritical(Duration.ofMillis(ROUND_MILLIS)))
          .logging(DutyEvents.failingAs(getMarker("Lessor.round-failed")))
          .showing(progress)
          .running(this::round);

  private volatile @Nullable CommandLog log;
  private volatile long revision;

  /** The leases of a proposal whose outcome is unknown. Confined to the duty's thread. */
  private List<Deadlines.Overdue> unsettled = List.of();

  public Lessor(Store store, PeerNetwork peers) {
    this(store, peers.self().id(), new LeaderLeases(peers), LessorThread.real());
  }

  Lessor(Store store, long selfId, LeaderCalls leader, LessorThread thread) {
    this.store = store;
    this.selfId = selfId;
    this.leader = leader;
    this.thread = thread;
    this.clock = new LeaseClock(thread.nanos());
    this.renewals = new Renewals(this::renewAtLeader, thread.nanos(), thread.afterAPause());
  }

  /** Starts the lessor. The log must report its applied entries to this object. */
  public void start(CommandLog replicated, DutyRunner runner) {
    runner.start(follow(replicated));
  }

  /** Returns the duty, which is not started. */
  Duty follow(CommandLog replicated) {
    log = replicated;
    revision = storedRevision();
    return duty;
  }

  /** The service for other nodes, to register on the peer port. */
  public BindableService peerService() {
    return new LeaseForwardingService(this);
  }

  /**
   * Renews a lease through the leader and returns its TTL in seconds, or 0 if it does not exist.
   * Fails with {@code NO_LEADER} if no leader was found for five seconds.
   */
  public CompletableFuture<Long> renew(long id) {
    return renewals.renew(id);
  }

  /**
   * Returns a lease's remaining milliseconds as the leader counts them, or -1 if it does not exist.
   * Not retried during a leader change: it then fails with {@code NO_LEADER} or {@code NOT_LEADER}.
   */
  public CompletableFuture<Long> remainingMillis(long id) {
    try {
      Member other = otherLeader();
      return other == null ? remainingHere(id) : leader.remainingMillis(other, id);
    } catch (TrivetException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** The key space's revision as this node has applied it. */
  public long revision() {
    return revision;
  }

  private CompletableFuture<long[]> renewAtLeader(long[] ids) {
    Member other = otherLeader();
    return other == null ? renewHere(ids) : leader.renew(other, ids);
  }

  /** Null if this node is the leader, or none is known. */
  private @Nullable Member otherLeader() {
    CommandLog known = log;
    if (deadlines.isOpen() || known == null) {
      return null;
    }
    Leadership leadership = known.leadership();
    if (leadership.leader() == null) {
      throw ErrorCode.NO_LEADER.exception();
    }
    return leadership.leader().id() == selfId ? null : leadership.leader();
  }

  CompletableFuture<long[]> renewHere(long[] ids) {
    return confirmed().thenCompose(_ -> renewConfirmed(ids));
  }

  CompletableFuture<Long> remainingHere(long id) {
    return confirmed().thenApply(_ -> deadlines.remainingMillis(id, clock.millis()));
  }

  /** Confirms leadership. Fails at once if the table is closed. */
  private CompletableFuture<Long> confirmed() {
    CommandLog known = log;
    return known == null || !deadlines.isOpen()
        ? CompletableFuture.failedFuture(ErrorCode.NOT_LEADER.exception())
        : known.confirmLeadership();
  }

  /**
   * If one renewal must wait for an expiry's outcome, the batch waits and confirms leadership
   * again.
   */
  private CompletableFuture<long[]> renewConfirmed(long[] ids) {
    Deadlines.Renewed renewed = deadlines.renew(ids, clock.millis());
    return renewed.undecided() == null
        ? CompletableFuture.completedFuture(renewed.ttlSeconds())
        : renewed.undecided().thenCompose(_ -> renewHere(ids));
  }

  @Override
  public void onApplied(Applied applied) {
    long newest = revision;
    for (Change change : applied.changes()) {
      switch (change) {
        case Change.LeaseGranted(long id, long grant, long ttlSeconds) ->
            deadlines.granted(id, grant, ttlSeconds, clock.millis());
        case Change.LeaseEnded(long id) -> deadlines.ended(id);
        case Change.KeysChanged keys -> newest = keys.revision();
        case Change.ManyKeysChanged(long changed) -> newest = changed;
        case Change.Restored restored -> {
          newest = restored.revision();
          // The TTLs of restored leases start when all their keys are there. Until then none is
          // counted: an expiry proposed before the restore's end could be applied after it.
          deadlines.drop();
        }
        case Change.MountsChanged _ -> {}
        case Change.Compacted _,
            Change.ExtentReferenced _,
            Change.ExtentReleased _,
            Change.LayoutChanged _ -> {}
      }
    }
    // Set last, so that a reader of a revision no longer finds the leases that it ended.
    revision = newest;
  }

  @Override
  public void onRestored() {
    deadlines.drop();
    revision = storedRevision();
  }

  private long storedRevision() {
    try (ReadView view = store.view()) {
      return Counter.REVISION.in(view);
    }
  }

  private void round() throws InterruptedException, ExecutionException, TimeoutException {
    // The clock only advances if it is read regularly.
    long _ = clock.millis();
    CommandLog known = log;
    if (known != null) {
      work(known, known.leadership());
    }
  }

  private void work(CommandLog known, Leadership leadership)
      throws InterruptedException, ExecutionException, TimeoutException {
    Member leading = leadership.leader();
    if (leading != null) {
      // Cancels calls to the former leader.
      leader.follow(leading);
    }
    if (!leadership.isSelf() || deadlines.term() != leadership.term()) {
      deadlines.drop();
      unsettled = List.of();
      if (!leadership.isSelf()) {
        return;
      }
      catchUp(known);
      fill(leadership.term());
    }
    if (!unsettled.isEmpty() && !propose(known, leadership.term(), unsettled)) {
      return;
    }
    if (areKeysReadOnly()) {
      // An expiry deletes the lease's keys.
      return;
    }
    long requestedMillis = clock.millis();
    if (deadlines.size() == 0) {
      return;
    }
    catchUp(known);
    List<Deadlines.Overdue> overdue;
    do {
      overdue = deadlines.takeOverdue(requestedMillis, EXPIRE_LIMIT);
    } while (!overdue.isEmpty() && propose(known, leadership.term(), overdue));
  }

  private boolean areKeysReadOnly() {
    try (ReadView view = store.view()) {
      return Counter.CORRUPT_ALARMS.in(view) > 0 || StandbyState.isActive(view);
    }
  }

  /** Waits until all entries of earlier terms are applied, which a confirmed leadership implies. */
  private void catchUp(CommandLog known)
      throws InterruptedException, ExecutionException, TimeoutException {
    var _ = await(known.confirmLeadership());
  }

  /**
   * Waits for the log, as renewals do. A long wait means that no lease could be renewed meanwhile.
   */
  private <T> T await(CompletableFuture<T> response)
      throws InterruptedException, ExecutionException, TimeoutException {
    long requestedNanos = thread.nanos().getAsLong();
    try {
      return thread.waits().get(response, RESPONSE_WAIT_SECONDS);
    } finally {
      long silentNanos = thread.nanos().getAsLong() - requestedNanos;
      if (silentNanos > TimeUnit.MILLISECONDS.toNanos(LONGEST_SILENCE_MILLIS)) {
        deadlines.renewAll(clock.millis());
      }
    }
  }

  private void fill(long term) {
    deadlines.begin(term);
    try (ReadView view = store.view()) {
      // The revision is 0 during a restore.
      if (Counter.REVISION.in(view) > 0) {
        LeaseQueries.each(
            view,
            lease ->
                deadlines.fill(
                    lease.getId(), lease.getGrant(), lease.getTtlSeconds(), clock.millis()));
        if (deadlines.open()) {
          LOG.info("keeps the time of {} leases in term {}", deadlines.size(), term);
        }
      }
    } finally {
      if (!deadlines.isOpen()) {
        // The next round starts from scratch, also after a failed disk read.
        deadlines.drop();
      }
    }
  }

  /** Returns whether the expiry was accepted, and throws if it was not applied in time. */
  private boolean propose(CommandLog known, long term, List<Deadlines.Overdue> overdue)
      throws InterruptedException, ExecutionException, TimeoutException {
    ExpireLeases.Builder expire = ExpireLeases.newBuilder().setTerm(term);
    overdue.forEach(each ->
        expire.addLeases(OverdueLease.newBuilder().setId(each.id()).setGrant(each.grant())));
    Command command = Command.newBuilder().setExpireLeases(expire).build();
    try {
      Outcome outcome = await(known.propose(command)).outcome();
      unsettled = List.of();
      deadlines.spare(overdue);
      progress.note();
      return !outcome.hasRefusal();
    } catch (ExecutionException e) {
      boolean isNotAppended =
          e.getCause() instanceof TrivetException failure
              && failure.code().effect() == Effect.NOT_APPLIED;
      // This error says nothing about the outcome of an earlier attempt.
      if (isNotAppended && unsettled.isEmpty()) {
        deadlines.spare(overdue);
      } else {
        unsettled = overdue;
      }
      throw e;
    } catch (TimeoutException e) {
      unsettled = overdue;
      throw e;
    }
  }

  @Override
  public void close() {
    duty.close();
    deadlines.drop();
  }
}
