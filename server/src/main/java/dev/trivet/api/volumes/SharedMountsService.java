package dev.trivet.api.volumes;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.internal.DelegationRules;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.internal.reads.SharedRead;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import io.grpc.stub.StreamObserver;
import java.time.Duration;

/**
 * The service with which the mounts of a shared volume follow and acknowledge each other's changes,
 * and lock files. Its methods may block and are called on virtual threads.
 */
public final class SharedMountsService extends SharedMountsGrpc.SharedMountsImplBase {
  private static final Duration LONGEST_POLL = Duration.ofSeconds(1);

  /** Shorter than a mount's attempt. The mount then repeats its read. */
  private static final Duration LONGEST_RECALL = Duration.ofSeconds(2);

  /** Changes that no mount waits for end a poll when there are this many. */
  private static final int MAX_DELAYED_CHANGES = 256;

  private final AcknowledgementRelay relay = new AcknowledgementRelay();
  private final CommandLog log;
  private final Store store;
  private final MountSignals signals;
  private final AuthInterceptor auth;

  public SharedMountsService(
      CommandLog log, Store store, MountSignals signals, AuthInterceptor auth) {
    this.log = log;
    this.store = store;
    this.signals = signals;
    this.auth = auth;
  }

  @Override
  public void followChanges(FollowChangesRequest request, StreamObserver<ChangeFeed> observer) {
    Calls.answer(observer, () -> follow(request));
  }

  private ChangeFeed follow(FollowChangesRequest request) {
    if (!request.hasKnown() || !awaitNews(request)) {
      // The barrier also makes a partitioned node fail, so that the mount tries another.
      Calls.await(log.readBarrier());
    }
    try (ReadView view = store.view()) {
      SessionRecord session = session(view, request.getSessionId());
      SharedRead reader = new SharedRead(view, session);
      ChangeFeed.Builder feed = feed(view, session, reader.mounts(), request.getAfter());
      if (request.getWantsAttributes()) {
        feed.addAllAttributes(reader.changedAttributes(feed.getChangesList()));
      }
      return feed.build();
    }
  }

  /** Returns false if there were none in time. */
  private boolean awaitNews(FollowChangesRequest request) {
    awaitApplied(request.getKnownIndex());
    SessionRecord session;
    try (ReadView view = store.view()) {
      session = session(view, request.getSessionId());
    }
    long volume = session.getVolumeId();
    if (request.hasAcknowledged() && relay.polled(session, request.getAcknowledged())) {
      signals.changed(volume);
    }
    long end = System.nanoTime() + LONGEST_POLL.toNanos();
    while (true) {
      MountSignals.Signal signal = signals.next(volume);
      if (hasNews(request)) {
        return true;
      }
      if (!await(signal, end)) {
        return false;
      }
    }
  }

  private static boolean await(MountSignals.Signal signal, long endNanos) {
    try {
      return signal.await(endNanos - System.nanoTime());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception("interrupted while waiting for changes", e);
    }
  }

  private boolean hasNews(FollowChangesRequest request) {
    try (ReadView view = store.view()) {
      SessionRecord session = VolumeQueries.requireSession(view, request.getSessionId());
      ChangeFeeds.requireShared(session);
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      return hasDueChanges(mounts, request)
          || !relay.status(mounts, session).equals(request.getKnown());
    }
  }

  private static boolean hasDueChanges(VolumeMounts mounts, FollowChangesRequest request) {
    long unseen = mounts.getPosition() - request.getAfter();
    return unseen >= (request.hasAcknowledged() ? MAX_DELAYED_CHANGES : 1)
        || mounts.getMountsList().stream()
            .anyMatch(
                other ->
                    other.getSessionId() != request.getSessionId()
                        && other.getLastChange() > request.getAfter());
  }

  @Override
  public void readShared(ReadSharedRequest request, StreamObserver<ReadSharedResponse> observer) {
    Calls.answer(observer, () -> read(request));
  }

  /** Recalls or publishes other mounts' inodes until it may show the result. */
  private ReadSharedResponse read(ReadSharedRequest request) {
    awaitApplied(request.getMinIndex());
    long end = System.nanoTime() + LONGEST_RECALL.toNanos();
    MountSignals.Signal signal = null;
    while (true) {
      SharedRead.Blocked blocked;
      long volume;
      try (ReadView view = store.view()) {
        SessionRecord session = session(view, request.getSessionId());
        volume = session.getVolumeId();
        SharedRead reader = new SharedRead(view, session);
        switch (reader.read(request)) {
          case SharedRead.Found(ReadSharedResponse.Builder response) -> {
            return response
                .setFeed(feed(view, session, reader.mounts(), request.getAfter()))
                .build();
          }
          case SharedRead.Blocked found -> blocked = found;
        }
      }
      if (System.nanoTime() - end >= 0) {
        // As in a poll, the barrier makes a partitioned node fail.
        Calls.await(log.readBarrier());
        throw DelegationRules.notReturned();
      }
      if (blocked.update() != null) {
        commit(blocked.update());
      } else if (signal != null) {
        var _ = await(signal, end);
      }
      // Taken before the next view, so that no return is missed.
      signal = signals.next(volume);
    }
  }

  private void commit(MountUpdate update) {
    Committed committed =
        Calls.await(log.propose(Command.newBuilder().setUpdateMount(update).build()));
    var _ = Calls.accepted(committed);
    awaitApplied(committed.index());
  }

  @Override
  public void updateMount(MountUpdate request, StreamObserver<MountUpdateResult> observer) {
    Calls.answer(
        observer,
        log.propose(Command.newBuilder().setUpdateMount(request).build()),
        committed -> Calls.accepted(committed).getMountUpdate());
  }

  private ChangeFeed.Builder feed(
      ReadView view, SessionRecord session, VolumeMounts mounts, long after) {
    return ChangeFeeds.feed(view, session, after)
        .setStatus(relay.status(mounts, session))
        .setRelaysAcknowledgements(relay.reachesAll(mounts))
        .setLogIndex(Store.appliedIn(view).index());
  }

  /** Fences and authorizes a read. */
  private SessionRecord session(Rows rows, long sessionId) {
    SessionRecord session = VolumeQueries.requireSession(rows, sessionId);
    auth.caller().storage(rows).requireRead(session);
    return session;
  }

  private void awaitApplied(long index) {
    if (index <= 0 || log.appliedIndex() < index) {
      Calls.await(log.readBarrier());
    }
  }
}
