package dev.trivet.api.volumes;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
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
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.PrivateInodes;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The service with which the mounts of a shared volume follow and acknowledge each other's changes,
 * and lock files. Its methods may block and are called on virtual threads.
 */
public final class SharedMountsService extends SharedMountsGrpc.SharedMountsImplBase {
  private static final Duration LONGEST_POLL = Duration.ofSeconds(1);

  /** With the longest names and link targets, about 1 MiB. */
  private static final int PAGE_ENTRIES = 256;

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
      return feed(view, session(view, request.getSessionId()), request.getAfter());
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
    try {
      while (true) {
        MountSignals.Signal signal = signals.next(volume);
        if (hasNews(request)) {
          return true;
        }
        if (!signal.await(end - System.nanoTime())) {
          return false;
        }
      }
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

  private ReadSharedResponse read(ReadSharedRequest request) {
    awaitApplied(request.getMinIndex());
    ReadSharedResponse response = readIfPublic(request);
    while (response == null) {
      MountUpdate.Builder publish =
          MountUpdate.newBuilder().setSessionId(request.getSessionId()).setPublish(true);
      Committed committed =
          Calls.await(log.propose(Command.newBuilder().setUpdateMount(publish).build()));
      var _ = Calls.accepted(committed);
      awaitApplied(committed.index());
      response = readIfPublic(request);
    }
    return response;
  }

  /** Null if the response would show another mount's {@link PrivateInodes}. */
  private @Nullable ReadSharedResponse readIfPublic(ReadSharedRequest request) {
    try (ReadView view = store.view()) {
      SessionRecord session = session(view, request.getSessionId());
      ReadSharedResponse.Builder response =
          ReadSharedResponse.newBuilder().setFeed(feed(view, session, request.getAfter()));
      try {
        VolumeView files = VolumeView.of(view, session);
        query(files.rows(), files.id(), request, response);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.NO_ENTRY) {
          throw e;
        }
      }
      List<Long> shown =
          new ArrayList<>(List.of(request.getInode(), response.getAttributes().getInode()));
      response.getEntriesList().forEach(entry -> shown.add(entry.getAttributes().getInode()));
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      return PrivateInodes.anyHidden(mounts, session.getSessionId(), shown)
          ? null
          : response.build();
    }
  }

  private static void query(
      Rows rows, long volume, ReadSharedRequest request, ReadSharedResponse.Builder response) {
    long inode = request.getInode();
    switch (request.getQueryCase()) {
      case QUERY_NOT_SET -> response.setAttributes(VolumeQueries.attributes(rows, volume, inode));
      case NAME ->
          response.setAttributes(VolumeQueries.lookup(rows, volume, inode, request.getName()));
      case XATTRS -> response.setXattrs(VolumeQueries.xattrs(rows, volume, inode).toMessage());
      case LIST_AFTER -> {
        VolumeQueries.Page page =
            VolumeQueries.readDirectory(rows, volume, inode, request.getListAfter(), PAGE_ENTRIES);
        response.addAllEntries(page.entries()).setParent(page.parent()).setMore(page.more());
      }
    }
  }

  @Override
  public void updateMount(MountUpdate request, StreamObserver<MountUpdateResult> observer) {
    Calls.answer(
        observer,
        log.propose(Command.newBuilder().setUpdateMount(request).build()),
        committed -> Calls.accepted(committed).getMountUpdate());
  }

  private ChangeFeed feed(ReadView view, SessionRecord session, long after) {
    VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
    return ChangeFeeds.feed(view, session, after)
        .setStatus(relay.status(mounts, session))
        .setRelaysAcknowledgements(relay.reachesAll(mounts))
        .setLogIndex(Store.appliedIn(view).index())
        .build();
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
