package dev.trivet.api.etcd;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.auth.LastingAccess;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.grpc.Bundle;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.watch.EventSource;
import dev.trivet.watch.Watch;
import dev.trivet.watch.WatchHub;
import dev.trivet.watch.WatchSink;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One stream with any number of watchers.
 *
 * <p>Invariants: a watcher's first message reports its creation, and none follows the one that
 * reports its cancellation. A progress message's revision is at or above that of all earlier
 * events, and all events up to it have been sent to its watchers.
 *
 * <p>Requests arrive on the call's virtual threads, events on the hub's dispatcher, and ticks on
 * the service's thread. This object's lock guards all fields and the observer. It is never held
 * while a {@link Watch} is cancelled, because cancelling waits for the sink, and the sink waits for
 * this lock.
 */
final class WatchStream implements StreamObserver<WatchRequest> {
  private static final long NO_ID = -1;

  /** The statuses that mean that this node cannot currently reach the others. */
  private static final Set<Status.Code> NOT_NOW =
      EnumSet.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  private final WatchHub hub;
  private final EventSource source;
  private final Headers headers;
  private final ServerCallStreamObserver<WatchResponse> observer;
  private final MessageOrder order;
  private final SharedEvents shared;
  private final Caller caller;
  private final Map<Long, Watching> watches = new HashMap<>();

  /** Where to look for the next free id. */
  private long nextId;

  /** The highest revision of an event or a progress message that was sent. */
  private long sentRevision;

  /** A progress response is sent once all watchers reach this revision; 0 if none was requested. */
  private long wantedProgress;

  /**
   * Whether requests are paused, because the client does not read or too many responses are queued.
   */
  private boolean isHeldBack;

  /** Whether the client has finished sending. As in etcd, its watchers continue. */
  private boolean isHalfClosed;

  private boolean isOver;

  /**
   * Whether a watcher's access has ended. Nothing is sent any more, and the next tick ends the
   * stream.
   */
  private boolean hasLostAccess;

  WatchStream(
      WatchHub hub,
      EventSource source,
      Headers headers,
      ServerCallStreamObserver<WatchResponse> observer,
      Caller caller) {
    this.caller = caller;
    this.hub = hub;
    this.source = source;
    this.headers = headers;
    this.observer = observer;
    this.order = new MessageOrder(observer);
    this.shared = new SharedEvents(headers, Bundle.ofThisCall());
  }

  @Override
  public void onNext(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST -> cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> requestProgress();
      // etcd also ignores unknown requests.
      case REQUESTUNION_NOT_SET -> {}
    }
    takeNext();
  }

  /**
   * Applies backpressure: each request has a response, and unread responses could fill the memory.
   */
  private synchronized void takeNext() {
    isHeldBack = !observer.isReady() || order.isFull();
    if (!isHeldBack && !isOver) {
      observer.request(1);
    }
  }

  private void create(WatchCreateRequest request) {
    WatchedKeys keys = WatchedKeys.of(request);
    LastingAccess access = null;
    String forbidden = "";
    try {
      access = caller.requireRead(keys.from(), keys.end());
    } catch (TrivetException rejection) {
      if (NOT_NOW.contains(rejection.code().grpcCode())) {
        reconnect("this node cannot check watch permissions right now; use another node");
        return;
      }
      forbidden = Statuses.inGo(rejection.code());
    }
    // Read only now: the node may have applied many entries meanwhile, including a compaction.
    long revision = source.currentRevision();
    if (request.getStartRevision() < 0) {
      reject(revision, source.compactedRevision(), ErrorCode.COMPACTED.text());
    } else if (access == null) {
      reject(revision, 0, forbidden);
    } else if (keys.isEmpty()) {
      reject(revision, 0, "mvcc: watcher range is empty");
    } else {
      add(request, keys, revision, access);
    }
  }

  /**
   * Ends the stream so that the client creates its watchers again. Not with NO_LEADER, on which
   * etcd's client permanently abandons them.
   */
  private void reconnect(String reason) {
    if (leave()) {
      observer.onError(Statuses.of(ErrorCode.UNREACHABLE.exception(reason)));
    }
  }

  /**
   * Ends the stream if a watcher's access has ended. A client that still has a right, as after a
   * change of its password, logs in again and misses nothing. Must be called periodically.
   */
  void checkAccess() {
    boolean isLost;
    synchronized (this) {
      hasLostAccess |= watches.values().stream().anyMatch(each -> each.access.hasEnded());
      isLost = hasLostAccess;
    }
    if (isLost) {
      reconnect("the login or the permissions of a watch have changed; create it again");
    }
  }

  private synchronized void add(
      WatchCreateRequest request, WatchedKeys keys, long revision, LastingAccess access) {
    if (isOver) {
      return;
    }
    long id = request.getWatchId();
    if (id != 0 && watches.containsKey(id)) {
      reject(revision, 0, "mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    if (id == 0) {
      while (watches.containsKey(nextId)) {
        nextId++;
      }
      id = nextId++;
    }
    long start = request.getStartRevision() == 0 ? revision + 1 : request.getStartRevision();
    Watching watching = new Watching(id, request, start, access);
    try {
      watching.watch = hub.watch(keys, start, watching);
    } catch (TrivetException e) {
      reject(revision, 0, e.code().text());
      return;
    }
    watches.put(id, watching);
    send(
        WatchResponse.newBuilder()
            .setHeader(headers.of(revision))
            .setWatchId(id)
            .setCreated(true)
            .build());
  }

  private synchronized void reject(long revision, long compacted, String reason) {
    send(
        WatchResponse.newBuilder()
            .setHeader(headers.of(revision))
            .setWatchId(NO_ID)
            .setCreated(true)
            .setCanceled(true)
            .setCompactRevision(compacted)
            .setCancelReason(reason)
            .build());
  }

  private void cancel(long id) {
    Watching watching = take(id);
    if (watching == null) {
      return;
    }
    watching.cancel();
    long revision = source.currentRevision();
    synchronized (this) {
      send(
          WatchResponse.newBuilder()
              .setHeader(headers.of(revision))
              .setWatchId(id)
              .setCanceled(true)
              .build());
      completeWhenDone();
    }
  }

  private synchronized @Nullable Watching take(long id) {
    return watches.remove(id);
  }

  private void requestProgress() {
    long revision = source.currentRevision();
    synchronized (this) {
      wantedProgress = Math.max(wantedProgress, revision);
      reportProgress(revision);
    }
  }

  /**
   * Sends a requested progress response if it is due. Must be called periodically, because {@code
   * onEvents} runs too early to know what has been delivered.
   *
   * @param currentRevision the store's revision, read before this call
   */
  synchronized void reportProgress(long currentRevision) {
    if (wantedProgress == 0) {
      return;
    }
    long begin =
        watches.values().stream().mapToLong(each -> each.firstRevision - 1).max().orElse(0);
    long target = Math.max(begin, Math.max(wantedProgress, sentRevision));
    if (begin <= currentRevision
        && watches.values().stream().allMatch(each -> each.deliveredRevision() >= target)) {
      wantedProgress = 0;
      sentRevision = target;
      send(WatchResponse.newBuilder().setHeader(headers.of(target)).setWatchId(NO_ID).build());
    }
  }

  /**
   * Sends a progress notification to each idle watcher that requested them. Its revision may lag
   * behind the store's, as it always does under continuous writes. A watcher that waits for a
   * future revision gets none.
   *
   * @param currentRevision the store's revision, read before this call
   */
  synchronized void notifyIdle(long currentRevision, long nowNanos, long idleNanos) {
    for (Watching each : watches.values()) {
      if (each.wantsProgress
          && currentRevision >= each.firstRevision - 1
          && nowNanos - each.receivedNanos >= idleNanos
          && each.deliveredRevision() >= each.sentRevision
          && each.isReady()) {
        each.receivedNanos = nowNanos;
        long reached = Math.min(each.deliveredRevision(), currentRevision);
        long revision = Math.max(reached, each.sentRevision);
        sentRevision = Math.max(sentRevision, revision);
        send(
            WatchResponse.newBuilder().setHeader(headers.of(revision)).setWatchId(each.id).build());
      }
    }
  }

  private void send(WatchResponse message) {
    if (!isOver && !hasLostAccess && order.send(message)) {
      resume();
    }
  }

  /** Called when the client reads again, or the stream is open to all watchers again. */
  synchronized void resume() {
    if (isHeldBack) {
      takeNext();
    }
    watches.values().forEach(Watching::resume);
  }

  /** Fails the stream because the client requires a leader and this node has none. */
  void failWithoutLeader() {
    if (leave()) {
      observer.onError(Statuses.of(ErrorCode.NO_LEADER.exception()));
    }
  }

  @Override
  public synchronized void onCompleted() {
    isHalfClosed = true;
    completeWhenDone();
  }

  /** Completes the stream once it has no watchers and the client can create no more. */
  private void completeWhenDone() {
    if (isHalfClosed && !isOver && watches.isEmpty()) {
      isOver = true;
      observer.onCompleted();
    }
  }

  @Override
  public void onError(Throwable thrown) {
    leave();
  }

  /** Ends all watchers. Returns false if the stream had already ended. */
  boolean leave() {
    List<Watching> left;
    synchronized (this) {
      if (isOver) {
        return false;
      }
      isOver = true;
      left = List.copyOf(watches.values());
      watches.clear();
    }
    left.forEach(Watching::cancel);
    return true;
  }

  /** One watcher. Its fields are guarded by the stream's lock. */
  private final class Watching implements WatchSink {
    private final long id;

    /** The first wanted revision. A client resumes after the revision of a progress message. */
    private final long firstRevision;

    private final LastingAccess access;
    private final boolean isWithPrevious;
    private final boolean isFragmenting;
    private final boolean wantsProgress;
    private @Nullable Watch watch;
    private long receivedNanos = System.nanoTime();
    private long sentRevision;

    Watching(long id, WatchCreateRequest request, long firstRevision, LastingAccess access) {
      this.id = id;
      this.access = access;
      this.firstRevision = firstRevision;
      this.isWithPrevious = request.getPrevKv();
      this.isFragmenting = request.getFragment();
      this.wantsProgress = request.getProgressNotify();
    }

    @Override
    public boolean isReady() {
      return observer.isReady() && order.isOpenTo(id);
    }

    @Override
    public boolean wantsPrevious() {
      return isWithPrevious;
    }

    @Override
    public void onEvents(List<KeysChanged> revisions) {
      synchronized (WatchStream.this) {
        hasLostAccess |= access.hasEnded();
        if (watches.get(id) == this && !hasLostAccess) {
          receivedNanos = System.nanoTime();
          sentRevision = revisions.getLast().revision();
          WatchStream.this.sentRevision = Math.max(WatchStream.this.sentRevision, sentRevision);
          if (!order.isOpenToAll() || !shared.offer(id, revisions)) {
            EventMessages.of(headers, id, isFragmenting, revisions).forEach(WatchStream.this::send);
          }
        }
      }
    }

    @Override
    public void flush() {
      shared.flush();
    }

    @Override
    public void onCompacted(long compactedRevision) {
      end(WatchResponse.newBuilder().setCompactRevision(compactedRevision));
    }

    @Override
    public void onFailed(TrivetException failure) {
      end(WatchResponse.newBuilder().setCancelReason(failure.code().text()));
    }

    private void end(WatchResponse.Builder last) {
      synchronized (WatchStream.this) {
        if (watches.remove(id, this)) {
          send(last.setHeader(headers.withoutRevision()).setWatchId(id).setCanceled(true).build());
          completeWhenDone();
        }
      }
    }

    long deliveredRevision() {
      return watch == null ? 0 : watch.deliveredRevision();
    }

    void resume() {
      if (watch != null) {
        watch.resume();
      }
    }

    void cancel() {
      if (watch != null) {
        watch.cancel();
      }
    }
  }
}
