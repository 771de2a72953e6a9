package dev.trivet.api.etcd.coordination;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeRequest.SortOrder;
import dev.trivet.proto.etcd.RangeRequest.SortTarget;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.watch.Interest;
import dev.trivet.watch.WatchHub;
import io.grpc.Context;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The waiters for one lock or election, ordered by the create revisions of their keys; the first is
 * the holder. A key is the name, a slash and the lease id in hexadecimal, and is attached to that
 * lease.
 *
 * <p>Each waiter watches only its predecessor's key, so a release wakes one waiter. That waiter
 * checks again, because its predecessor may have left from the middle of the queue.
 *
 * <p>Source: etcd's concurrency API, whose clients create the same keys and share the queue.
 */
final class WaitQueue {
  private static final Logger LOG = LoggerFactory.getLogger(WaitQueue.class);
  private static final long OWN_LEASE_SECONDS = 60;
  private static final long LEAVING_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final KeyCalls calls;
  private final IdempotentTransactions sure;
  private final WatchHub hub;
  private final Claims claims = new Claims();

  WaitQueue(KeyCalls calls, WatchHub hub) {
    this.calls = calls;
    this.sure = new IdempotentTransactions(calls);
    this.hub = hub;
  }

  /**
   * An entry in the queue.
   *
   * @param revision the key's create_revision; a different one means that the entry was lost
   * @param before the key's mod_revision before this call's put, because an earlier call with the
   *     same lease may already have the entry; 0 if the key was absent
   * @param isFirst whether it was just seen at the head of the queue; if false, that must be
   *     checked
   * @param header the header of that response; its revision is that of this call's put
   */
  record Place(
      ByteString key,
      long revision,
      long lease,
      long before,
      boolean isFirst,
      ResponseHeader header) {}

  /** A range request for the keys of all waiters for a name, which callers narrow down. */
  static RangeRequest.Builder everybody(ByteString name) {
    // '0' follows '/', so the range covers exactly the keys that continue with a slash.
    return RangeRequest.newBuilder()
        .setKey(name.concat(ByteString.copyFromUtf8("/")))
        .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")));
  }

  /** A range request for the holder's key. */
  static RangeRequest.Builder first(ByteString name) {
    return everybody(name)
        .setSortTarget(SortTarget.CREATE)
        .setSortOrder(SortOrder.ASCEND)
        .setLimit(1);
  }

  /**
   * Joins the queue and runs the next step. Leaves the queue if that fails or the caller
   * disconnects. A caller that retries with the same lease gets the same entry, which the abandoned
   * call must then not delete; see {@link Claims}.
   *
   * @param lease 0 for a lease that the server grants and that is not renewed
   * @param next usually waits for ownership
   */
  <A> A enter(ByteString name, long lease, ByteString value, Next<A> next) {
    Context later = calls.contextForLater();
    long held = lease == 0 ? calls.grant(OWN_LEASE_SECONDS) : lease;
    ByteString key = name.concat(ByteString.copyFromUtf8("/" + hex(held)));
    long granted = 0;
    if (lease != 0) {
      claims.begin(key);
    }
    try {
      Place place = take(name, key, held, value);
      long put = place.header().getRevision();
      claims.put(key, put, place.before());
      A result = next.at(place);
      // A disconnected caller would never learn that it is the holder.
      KeyEvents.requireCaller(Context.current());
      granted = put;
      return result;
    } finally {
      if (lease == 0 && granted == 0) {
        giveUp(later, () -> calls.revoke(held));
      }
      long abandoned = claims.end(key, granted);
      if (abandoned != 0) {
        Calls.ASIDE.execute(later.fork().wrap(() -> leaveForGood(key, abandoned)));
      }
    }
  }

  /** The step that runs after joining the queue. */
  interface Next<A> {
    A at(Place place);
  }

  /**
   * Puts the key. Waits for the outcome even if the caller disconnects or the leader changes, so
   * that no entry is left behind.
   */
  private Place take(ByteString name, ByteString key, long lease, ByteString value) {
    RequestOp put =
        RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).setPrevKv(true))
            .build();
    TxnRequest request =
        TxnRequest.newBuilder()
            .addCompare(created(key, 0))
            .addSuccess(put)
            .addSuccess(range(first(name)))
            // Put again, so that an earlier call sees that the entry is no longer its own.
            .addFailure(put)
            .addFailure(range(first(name)))
            .build();
    IdempotentTransactions.Result reply = inOwnTime(() -> sure.make(request));
    TxnResponse taken = reply.response();
    KeyValue first = taken.getResponses(1).getResponseRange().getKvs(0);
    KeyValue before = taken.getResponses(0).getResponsePut().getPrevKv();
    long created =
        taken.getSucceeded() ? taken.getHeader().getRevision() : before.getCreateRevision();
    return new Place(
        key,
        created,
        lease,
        before.getModRevision(),
        reply.isNew() && first.getCreateRevision() == created,
        taken.getHeader());
  }

  /**
   * Waits until this entry is at the head of the queue.
   *
   * @return the header of the response that showed this
   * @throws TrivetException LOCK_SESSION_EXPIRED if the entry is lost meanwhile
   */
  ResponseHeader awaitTurn(ByteString name, Place place) {
    if (place.isFirst()) {
      return place.header();
    }
    RangeRequest.Builder before =
        everybody(name)
            .setMaxCreateRevision(place.revision() - 1)
            .setSortTarget(SortTarget.CREATE)
            .setSortOrder(SortOrder.DESCEND)
            .setKeysOnly(true)
            .setLimit(1);
    TxnRequest look =
        TxnRequest.newBuilder()
            .addSuccess(range(before))
            .addSuccess(range(RangeRequest.newBuilder().setKey(place.key())))
            .build();
    while (true) {
      TxnResponse seen = calls.txn(look);
      RangeResponse own = seen.getResponses(1).getResponseRange();
      if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != place.revision()) {
        throw ErrorCode.LOCK_SESSION_EXPIRED.exception();
      }
      RangeResponse older = seen.getResponses(0).getResponseRange();
      if (older.getKvsCount() == 0) {
        return seen.getHeader();
      }
      awaitDeletion(older.getKvs(0).getKey(), place.key(), seen.getHeader().getRevision() + 1);
    }
  }

  private void awaitDeletion(ByteString one, ByteString other, long fromRevision) {
    Interest deletions = new KeyChanges(Set.copyOf(List.of(one, other)), true);
    try (KeyEvents events = KeyEvents.open(hub, deletions, fromRevision)) {
      var _ = events.next();
    }
  }

  /**
   * Deletes an entry that all its calls have abandoned. Its lease may be long and all later waiters
   * are blocked, so a deletion that gets no response during a leader change is retried, for up to
   * ten minutes.
   */
  private void leaveForGood(ByteString key, long abandoned) {
    long begin = System.nanoTime();
    long left = abandoned;
    while (left != 0) {
      if (isLeft(key, left) || System.nanoTime() - begin > LEAVING_NANOS) {
        left = claims.end(key, 0);
      } else {
        LockSupport.parkNanos(this, PAUSE_NANOS);
      }
    }
  }

  /** Tries the deletion. Returns true on success, or on a rejection that a retry would repeat. */
  private boolean isLeft(ByteString key, long revision) {
    try {
      leaveUntouched(key, revision);
      return true;
    } catch (TrivetException e) {
      LOG.debug("a place in a line was not given up", e);
      return !IdempotentTransactions.isRetriable(e.code());
    }
  }

  /** Deletes a key unless it was put after that revision. */
  private void leaveUntouched(ByteString key, long revision) {
    var _ =
        calls.txn(
            TxnRequest.newBuilder()
                .addCompare(
                    Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(revision))
                .addSuccess(deletion(key))
                .build());
  }

  private static RequestOp deletion(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /** Deletes a key if it still has this create revision. The response says whether it did. */
  TxnResponse leave(ByteString key, long revision) {
    return calls.txn(
        TxnRequest.newBuilder()
            .addCompare(created(key, revision))
            .addSuccess(deletion(key))
            .build());
  }

  static Compare created(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.CREATE)
        .setCreateRevision(revision)
        .build();
  }

  private static RequestOp range(RangeRequest.Builder request) {
    return RequestOp.newBuilder().setRequestRange(request).build();
  }

  /** Formats a lease id like etcd's clients, which print it as a signed number. */
  private static String hex(long lease) {
    return lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
  }

  private static <T> T inOwnTime(Supplier<T> work) {
    try {
      return Context.current().fork().call(work::get);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("a supplier throws nothing checked", e);
    }
  }

  /**
   * Runs a cleanup step, even if the caller has disconnected or its token has expired. The lease's
   * expiry has the same effect, so a failure here does not fail the call.
   *
   * @param later a context in which the caller is still authenticated
   */
  private static void giveUp(Context later, Runnable step) {
    later
        .fork()
        .run(() -> {
          try {
            step.run();
          } catch (RuntimeException e) {
            LOG.debug("A place in a line was not given up, its lease will", e);
          }
        });
  }
}
