package dev.trivet.api.volumes;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.DelegationRules;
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
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The service with which the mounts of a shared volume follow and acknowledge each other's changes,
 * and lock files. Its methods may block and are called on virtual threads.
 */
public final class SharedMountsService extends SharedMountsGrpc.SharedMountsImplBase {
  private static final Duration LONGEST_POLL = Duration.ofSeconds(1);

  /** Shorter than a mount's attempt. The mount then repeats its read. */
  private static final Duration LONGEST_RECALL = Duration.ofSeconds(2);

  private final CommandLog log;
  private final Store store;
  private final MountSignals signals;
  private final MountFeeds feeds;

  public SharedMountsService(
      CommandLog log, Store store, MountSignals signals, AuthInterceptor auth) {
    this.log = log;
    this.store = store;
    this.signals = signals;
    this.feeds = new MountFeeds(log, store, signals, auth);
  }

  MountFeeds feeds() {
    return feeds;
  }

  @Override
  public void followChanges(FollowChangesRequest request, StreamObserver<ChangeFeed> observer) {
    Calls.answer(observer, () -> follow(request));
  }

  private ChangeFeed follow(FollowChangesRequest request) {
    if (!request.hasKnown() || !awaitChanges(request)) {
      // The barrier also makes a partitioned node fail, so that the mount tries another.
      Calls.await(log.readBarrier());
    }
    try (ReadView view = store.view()) {
      SessionRecord session = feeds.session(view, request.getSessionId());
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      return (request.getWantsAttributes()
              ? feeds.feedWithAttributes(view, session, mounts, request.getAfter())
              : feeds.feed(view, session, mounts, request.getAfter()))
          .build();
    }
  }

  /** Returns false if there were none in time. */
  private boolean awaitChanges(FollowChangesRequest request) {
    awaitApplied(request.getKnownIndex());
    SessionRecord session;
    try (ReadView view = store.view()) {
      session = feeds.session(view, request.getSessionId());
    }
    long volume = session.getVolumeId();
    if (request.hasAcknowledged()) {
      feeds.acknowledge(session, request.getAcknowledged());
    }
    long end = System.nanoTime() + LONGEST_POLL.toNanos();
    while (true) {
      MountSignals.Signal signal = signals.next(volume);
      if (hasChanges(request)) {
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

  private boolean hasChanges(FollowChangesRequest request) {
    try (ReadView view = store.view()) {
      SessionRecord session = VolumeQueries.requireSession(view, request.getSessionId());
      ChangeFeeds.requireShared(session);
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      return feeds.hasChanges(view, session, mounts, request);
    }
  }

  @Override
  public void readShared(ReadSharedRequest request, StreamObserver<ReadSharedResponse> observer) {
    Calls.answer(observer, () -> read(request));
  }

  /** The response to a read that need not wait; null for any other. */
  @Nullable ReadSharedResponse readAtOnce(ReadSharedRequest request) {
    if (request.getMinIndex() <= 0 || log.appliedIndex() < request.getMinIndex()) {
      return null;
    }
    try (ReadView view = store.view()) {
      SessionRecord session = feeds.session(view, request.getSessionId());
      SharedRead reader = new SharedRead(view, session);
      return reader.read(request) instanceof SharedRead.Found(ReadSharedResponse.Builder response)
          ? response.setFeed(feeds.feed(view, session, reader.mounts(), request.getAfter())).build()
          : null;
    }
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
        SessionRecord session = feeds.session(view, request.getSessionId());
        volume = session.getVolumeId();
        SharedRead reader = new SharedRead(view, session);
        switch (reader.read(request)) {
          case SharedRead.Found(ReadSharedResponse.Builder response) -> {
            return response
                .setFeed(feeds.feed(view, session, reader.mounts(), request.getAfter()))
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

  private void awaitApplied(long index) {
    if (index <= 0 || log.appliedIndex() < index) {
      Calls.await(log.readBarrier());
    }
  }
}
