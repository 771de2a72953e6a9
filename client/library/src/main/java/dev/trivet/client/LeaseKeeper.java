package dev.trivet.client;

import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/**
 * Renews all leases of a client on one stream, each after a third of its TTL. A broken stream is
 * reopened. A stream is abandoned if a renewal has no response when the next one is due, because
 * its node may be hung.
 *
 * <p>Renewals are retried while there is no leader, because a new leader resets every lease to its
 * full TTL. A lease that is not confirmed for its entire TTL is lost.
 *
 * <p>Nodes respond to renewals in order, and end the stream at the first failure. If the user may
 * not make that renewal, only its lease is lost.
 *
 * <p>Invariant: a lease in {@code kept} has exactly one task on the timer. The fields are guarded
 * by this object's lock, which is never held while a lease's owner is notified.
 */
final class LeaseKeeper implements AutoCloseable {
  /** The backoff after an error. It is short because a renewal may already be late. */
  private static final long PAUSE_MILLIS = 100;

  private final ClientContext clientContext;
  private final Map<Long, Kept> kept = new HashMap<>();
  private @Nullable Stream stream;
  private boolean isClosed;

  /** One lease and its renewal in flight. */
  private static final class Kept {
    final KeptLease lease;

    /** When the renewal was sent; 0 if none is in flight. */
    long sentNanos;

    /** The stream on which it was sent. */
    @Nullable Stream sentOn;

    volatile @Nullable ScheduledFuture<?> task;

    Kept(KeptLease lease) {
      this.lease = lease;
    }

    void stop() {
      ScheduledFuture<?> next = task;
      if (next != null) {
        next.cancel(false);
      }
    }

    long pauseMillis() {
      return Math.max(PAUSE_MILLIS, lease.ttlSeconds() * 1_000 / 3);
    }
  }

  LeaseKeeper(ClientContext clientContext) {
    this.clientContext = clientContext;
  }

  KeptLease keep(Leases leases, long id, long ttlSeconds, long confirmedNanos) {
    KeptLease lease = new KeptLease(leases, this, id, ttlSeconds, confirmedNanos);
    Kept entry = new Kept(lease);
    synchronized (this) {
      if (isClosed) {
        throw ErrorCode.STOPPING.exception("the client is closed");
      }
      kept.put(id, entry);
    }
    later(entry, 0);
    return lease;
  }

  void forget(KeptLease lease) {
    Stream idle = null;
    synchronized (this) {
      Kept entry = kept.remove(lease.id());
      if (entry != null) {
        entry.stop();
      }
      if (kept.isEmpty()) {
        idle = stream;
        stream = null;
      }
    }
    if (idle != null) {
      idle.cancel();
    }
  }

  @Override
  public void close() {
    List<Kept> rest;
    Stream open;
    synchronized (this) {
      isClosed = true;
      rest = List.copyOf(kept.values());
      kept.clear();
      open = stream;
      stream = null;
    }
    if (open != null) {
      open.cancel();
    }
    rest.forEach(Kept::stop);
    rest.forEach(each -> each.lease.lose(ErrorCode.STOPPING.exception("the client is closed")));
  }

  private void later(Kept entry, long millis) {
    // Null if the client was closed meanwhile; close then notifies the lease.
    entry.task = clientContext.later(() -> renew(entry), millis);
    boolean isKept;
    synchronized (this) {
      isKept = kept.get(entry.lease.id()) == entry;
    }
    if (!isKept) {
      // The lease was just removed, and nothing else would cancel the task.
      entry.stop();
    }
  }

  /** Runs on the timer thread. */
  private void renew(Kept entry) {
    long now = System.nanoTime();
    long left = entry.lease.endNanos() - now;
    if (left <= 0) {
      TrivetException reason =
          ErrorCode.LEASE_NOT_FOUND.exception(
              "no node has renewed the lease for %d s".formatted(entry.lease.ttlSeconds()));
      // The program's stages must not hold up the renewals of other leases.
      BackgroundThreads.callBack(() -> lose(entry, reason));
      return;
    }
    Stream useless = null;
    Stream open;
    synchronized (this) {
      if (kept.get(entry.lease.id()) != entry) {
        return;
      }
      // Only the first overdue lease replaces the stream; the others then use the new one.
      if (entry.sentNanos != 0 && entry.sentOn == stream) {
        useless = stream;
        stream = null;
      }
      if (stream == null) {
        stream = new Stream();
      }
      open = stream;
      entry.sentNanos = now;
      entry.sentOn = open;
      open.pending.add(entry.lease.id());
    }
    if (useless != null) {
      clientContext.hint().forget();
      useless.cancel();
    }
    open.send(entry.lease.id());
    later(entry, Math.min(entry.pauseMillis(), Math.max(1, left / 1_000_000)));
  }

  private void lose(Kept entry, TrivetException reason) {
    synchronized (this) {
      if (kept.get(entry.lease.id()) != entry) {
        return;
      }
      kept.remove(entry.lease.id());
    }
    entry.lease.lose(reason);
  }

  private void onResponse(Stream from, LeaseKeepAliveResponse response) {
    Kept entry;
    synchronized (this) {
      from.pending.remove(response.getID());
      entry = kept.get(response.getID());
      if (entry == null) {
        return;
      }
      if (response.getTTL() > 0 && entry.sentNanos != 0 && entry.sentOn == from) {
        entry.lease.confirmed(entry.sentNanos);
        entry.sentNanos = 0;
      }
    }
    if (response.getTTL() <= 0) {
      BackgroundThreads.callBack(
          () -> lose(entry, ErrorCode.LEASE_NOT_FOUND.exception("the lease has expired")));
    }
  }

  /**
   * Handles the end of a stream. Its renewals in flight are soon resent on another stream.
   *
   * @param rejection why the first renewal without a response is not permitted; null if the stream
   *     ended for another reason
   */
  private void ended(Stream ending, @Nullable TrivetException rejection) {
    List<Kept> pending;
    Kept rejected;
    synchronized (this) {
      if (stream != ending) {
        return;
      }
      stream = null;
      rejected = rejection == null ? null : kept.get(ending.pending.peek());
      pending = kept.values().stream().filter(entry -> entry.sentNanos != 0).toList();
      pending.forEach(entry -> entry.sentNanos = 0);
    }
    if (rejection != null && rejected != null) {
      lose(rejected, rejection);
    }
    for (Kept entry : pending) {
      Kept again = new Kept(entry.lease);
      synchronized (this) {
        // The old entry's task sees that it was replaced. Leases lost meanwhile are skipped.
        if (!kept.replace(entry.lease.id(), entry, again)) {
          continue;
        }
      }
      // No backoff after a rejection: it removes a lease, and many backoffs would expire the
      // others.
      later(again, rejected == null ? PAUSE_MILLIS : 0);
    }
  }

  /** One stream of renewals. The observer's lock serializes sends. */
  private final class Stream
      implements ClientResponseObserver<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
    private final StreamObserver<LeaseKeepAliveRequest> requests;
    private @Nullable ClientCallStreamObserver<LeaseKeepAliveRequest> call;

    /** The leases whose renewals were sent, in that order. Guarded by the keeper's lock. */
    private final Queue<Long> pending = new ArrayDeque<>();

    Stream() {
      requests = LeaseGrpc.newStub(clientContext.channel()).leaseKeepAlive(this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<LeaseKeepAliveRequest> started) {
      call = started;
    }

    void send(long id) {
      try {
        synchronized (requests) {
          requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }
      } catch (IllegalStateException _) {
        // The stream has ended. Handling its end resends the renewal.
        ended(this, null);
      }
    }

    void cancel() {
      ClientCallStreamObserver<LeaseKeepAliveRequest> started = call;
      if (started != null) {
        started.cancel("not needed any more", null);
      }
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      onResponse(this, response);
    }

    @Override
    public void onError(Throwable failure) {
      ended(this, rejection(failure));
    }

    private static @Nullable TrivetException rejection(Throwable failure) {
      if (!(failure instanceof StatusRuntimeException status)) {
        return null;
      }
      TrivetException error = StatusMapper.of(status, false);
      return error.code() == ErrorCode.PERMISSION_DENIED
          ? error.code().exception("not permitted to renew the lease: " + error.getMessage(), error)
          : null;
    }

    @Override
    public void onCompleted() {
      ended(this, null);
    }
  }
}
