package dev.trivet.filelocks;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sessions.LockTurn;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.DelegationTable;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.state.volumes.sharing.LockEpochs;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides requests for locks while this node leads, and fails with NOT_LEADER otherwise. */
public final class LeaderLocks implements LockDecisions {
  private final CommandLog log;
  private final Store store;
  private final LongSupplier nanoTime;

  @GuardedBy("this") private final LockMemory memory = new LockMemory();

  /** By volume. An entry stays for its whole epoch, because the mounts report only once. */
  @GuardedBy("this") private final Map<Long, VolumeLocks> volumes = new HashMap<>();

  public LeaderLocks(CommandLog log, Store store, LongSupplier nanoTime) {
    this.log = log;
    this.store = store;
    this.nanoTime = nanoTime;
  }

  /** Frees the memory of locks that have ended, and of waiters that have gone. */
  public Duty newSweep() {
    return Duty.named("file-locks", Schedule.every(LockedFile.PLACE)).running(this::sweep);
  }

  @Override
  public CompletableFuture<LocksDecision> decide(LocksRequest request) {
    CompletableFuture<LocksDecision> first = decideOnce(request);
    if (!first.isCompletedExceptionally()) {
      return first;
    }
    // A rejection may fence the mount, which can have seen later rows on another node.
    CompletableFuture<Long> confirmed = log.confirmLeadership();
    return confirmed.isDone()
        ? confirmed.thenCompose(_ -> decideOnce(request))
        : confirmed.thenComposeAsync(_ -> decideOnce(request), Thread::startVirtualThread);
  }

  private CompletableFuture<LocksDecision> decideOnce(LocksRequest request) {
    LocksDecision decision;
    try {
      decision = decideNow(request);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    // The holder may have released the lock at a later leader. A waiter just asks again.
    return decision.getResponse().getResult().hasConflict() && !request.getUpdate().getWaits()
        ? log.confirmLeadership().thenApply(_ -> decision)
        : CompletableFuture.completedFuture(decision);
  }

  /** The view is opened under the lock, so that no decision uses older rows than the last. */
  private synchronized LocksDecision decideNow(LocksRequest request) {
    try (ReadView view = store.view()) {
      long term = Store.appliedIn(view).term();
      if (!leadsIn(term)) {
        throw ErrorCode.NOT_LEADER.exception();
      }
      SessionRecord session = VolumeQueries.requireSession(view, request.getSessionId());
      ChangeFeeds.requireShared(session);
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      LockEpoch epoch = LockEpochs.of(mounts, term);
      // Only a later leader can have committed a change that this node lacks.
      if (!mounts.getLocksInMemory()
          || !epoch.equals(request.getEpoch())
          || Long.compareUnsigned(request.getLastChange(), mounts.getPosition()) > 0) {
        return describe(request, mounts, LockResult.of(LocksResponse.Status.STALE));
      }
      LocksDecision recall = recallIfOffered(view, session, mounts, request.getUpdate());
      return recall != null
          ? recall
          : describe(
              request,
              mounts,
              locksOf(session.getVolumeId(), epoch, mounts).decide(request, nanoTime.getAsLong()));
    }
  }

  /** The term is read again, because it is not read atomically with the role. */
  private boolean leadsIn(long term) {
    Leadership leadership = log.leadership();
    return leadership.isSelf() && leadership.term() == term && log.leadership().term() == term;
  }

  /** No mount may lock an inode that another one owns, or could still claim. */
  private static @Nullable LocksDecision recallIfOffered(
      Rows rows, SessionRecord session, VolumeMounts mounts, LockUpdate update) {
    if (update.getRangesCount() == 0 || update.getIsHeld()) {
      return null;
    }
    if (mounts.getAloneSessionId() != 0 && mounts.getAloneSessionId() != session.getSessionId()) {
      throw ErrorCode.VOLUME_IN_USE.exception("another mount has not shared the volume yet");
    }
    DelegationTable.Holder holder =
        Delegations.existIn(mounts)
            ? new DelegationTable(rows, session.getVolumeId()).holder(update.getInode())
            : null;
    if (holder == null || holder.sessionId() == session.getSessionId()) {
      return null;
    }
    if (holder.isOwner()) {
      throw DelegationRules.delegated(update.getInode());
    }
    return LocksDecision.newBuilder()
        .setResponse(LocksResponse.newBuilder().setStatus(LocksResponse.Status.RECOVERING))
        .setRemedy(
            MountUpdate.newBuilder()
                .setSessionId(session.getSessionId())
                .addRecall(update.getInode()))
        .build();
  }

  @GuardedBy("this") private VolumeLocks locksOf(long volume, LockEpoch epoch, VolumeMounts mounts) {
    Set<Long> sessions = sessionsOf(mounts);
    VolumeLocks locks = volumes.get(volume);
    if (locks == null || !locks.epoch().equals(epoch)) {
      drop(volume);
      locks = new VolumeLocks(epoch, sessions, memory.newShare());
      volumes.put(volume, locks);
    }
    locks.retain(sessions);
    return locks;
  }

  private static Set<Long> sessionsOf(VolumeMounts mounts) {
    return mounts.getMountsList().stream().map(Mount::getSessionId).collect(Collectors.toSet());
  }

  @GuardedBy("this") private void drop(long volume) {
    VolumeLocks locks = volumes.remove(volume);
    if (locks != null) {
      locks.retain(Set.of());
    }
  }

  private static LocksDecision describe(
      LocksRequest request, VolumeMounts mounts, LockResult ruling) {
    LocksDecision.Builder decision = LocksDecision.newBuilder().setIsQueued(ruling.isQueued());
    MountUpdateResult.Builder result =
        decision.getResponseBuilder().setStatus(ruling.status()).getResultBuilder();
    result.setPosition(mounts.getPosition());
    if (ruling.conflict() != null) {
      result.setConflict(ruling.conflict()).setGaveWay(ruling.obstacles().isEmpty());
    }
    for (Mount mount : mounts.getMountsList()) {
      if (mount.getIsLapsed() && ruling.obstacles().contains(mount.getSessionId())) {
        decision
            .getRemedyBuilder()
            .setSessionId(request.getSessionId())
            .addLockHolders(mount.getSessionId());
      }
    }
    return decision.build();
  }

  @Override
  public synchronized CompletableFuture<LockTurn> awaitTurn(LocksRequest request) {
    SessionRecord session;
    try (ReadView view = store.view()) {
      session = VolumeQueries.session(view, request.getSessionId());
    }
    VolumeLocks locks = session == null ? null : volumes.get(session.getVolumeId());
    return locks == null
        ? CompletableFuture.completedFuture(LockTurn.getDefaultInstance())
        : locks
            .turn(request.getSessionId(), request.getUpdate())
            .thenApply(hasCome -> LockTurn.newBuilder().setHasCome(hasCome).build());
  }

  synchronized void sweep() {
    if (volumes.isEmpty()) {
      return;
    }
    try (ReadView view = store.view()) {
      for (Map.Entry<Long, VolumeLocks> each : Map.copyOf(volumes).entrySet()) {
        VolumeMounts mounts = ChangeFeeds.mounts(view, each.getKey());
        VolumeLocks locks = each.getValue();
        if (locks.epoch().equals(LockEpochs.of(mounts, Store.appliedIn(view).term()))) {
          locks.retain(sessionsOf(mounts));
          locks.expire(nanoTime.getAsLong());
        } else {
          drop(each.getKey());
        }
      }
    }
    checkState(!volumes.isEmpty() || memory.usedBytes() == 0, "the memory of locks has leaked");
  }

  /** The memory that locks and waiters take. */
  public synchronized long usedBytes() {
    return memory.usedBytes();
  }
}
