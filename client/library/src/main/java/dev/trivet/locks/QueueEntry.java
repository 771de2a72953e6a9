package dev.trivet.locks;

import com.google.protobuf.ByteString;
import dev.trivet.client.Compares;
import dev.trivet.client.KeptLease;
import dev.trivet.client.Operations;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest.SortOrder;
import dev.trivet.proto.etcd.RangeRequest.SortTarget;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.proto.etcd.WatchCreateRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * An entry in a wait queue: a key under the queue's name, attached to the owner's lease. The entry
 * with the lowest create revision holds the lock.
 *
 * <p>Invariant: the create revisions of successive holders increase, so an entry's revision is its
 * fencing token.
 */
final class QueueEntry {
  private final TrivetClient client;
  private final ByteString prefix;
  private final ByteString key;
  private final long revision;

  private QueueEntry(TrivetClient client, ByteString prefix, ByteString key, long revision) {
    this.client = client;
    this.prefix = prefix;
    this.key = key;
    this.revision = revision;
  }

  /** Joins the end of the queue. A lease has one entry, so a second call changes nothing. */
  static CompletableFuture<QueueEntry> take(
      TrivetClient client, ByteString name, ByteString value, KeptLease lease) {
    ByteString prefix = name.concat(ByteString.copyFromUtf8("/"));
    ByteString key = prefix.concat(ByteString.copyFromUtf8(Long.toHexString(lease.id())));
    return client
        .keys()
        .txn()
        .when(Compares.absent(key))
        .then(
            Operations.put(
                PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease.id()).build()))
        .orElse(Operations.get(Query.key(key)))
        .commitAsync()
        .thenApply(done -> new QueueEntry(client, prefix, key, revisionOf(done)));
  }

  private static long revisionOf(TxnResponse taken) {
    return taken.getSucceeded()
        ? taken.getHeader().getRevision()
        : taken.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
  }

  ByteString key() {
    return key;
  }

  long revision() {
    return revision;
  }

  /**
   * Completes with this entry when it holds the lock. Fails with {@link
   * java.util.concurrent.TimeoutException} on a timeout, in which case the entry stays in the
   * queue, or with LEASE_NOT_FOUND if the entry was lost meanwhile.
   */
  CompletableFuture<QueueEntry> awaitTurn(KeptLease lease, Duration limit) {
    return awaitTurn(lease, System.nanoTime() + limit.toNanos());
  }

  private CompletableFuture<QueueEntry> awaitTurn(KeptLease lease, long endNanos) {
    Query lastBefore =
        Query.prefix(prefix)
            .createdWithin(0, revision - 1)
            .sortedBy(SortTarget.CREATE, SortOrder.DESCEND)
            .limit(1);
    return client
        .keys()
        .async()
        .range(lastBefore)
        .thenCompose(before ->
            before.getKvsCount() == 0
                ? requireKept(lease)
                : awaitDeletion(
                        before.getKvs(0), before.getHeader().getRevision() + 1, lease, endNanos)
                    .thenCompose(_ -> awaitTurn(lease, endNanos)));
  }

  private CompletableFuture<QueueEntry> requireKept(KeptLease lease) {
    return client
        .keys()
        .async()
        .get(key)
        .thenApply(now -> {
          boolean isThere = now.filter(it -> it.getCreateRevision() == revision).isPresent();
          if (!isThere || !lease.isAlive()) {
            throw lost();
          }
          return this;
        });
  }

  private CompletableFuture<Void> awaitDeletion(
      KeyValue before, long from, KeptLease lease, long endNanos) {
    CompletableFuture<Void> gone = new CompletableFuture<>();
    Watch watch =
        client.watch(
            WatchCreateRequest.newBuilder().setKey(before.getKey()).setStartRevision(from).build(),
            response -> {
              if (response.getEventsList().stream()
                  .anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
                gone.complete(null);
              }
            });
    long left = Math.max(0, endNanos - System.nanoTime());
    CompletableFuture<Object> first = CompletableFuture.anyOf(gone, watch.ended(), lease.lost());
    BackgroundThreads.onTimeout(
        first, Duration.ofNanos(left), () -> first.completeExceptionally(new TimeoutException()));
    return first.handle((_, failure) -> {
      watch.close();
      if (!lease.isAlive()) {
        throw lost();
      }
      // After a compaction, events may have been missed, so the caller checks again.
      if (failure != null && Blocking.errorOf(failure).code() != ErrorCode.COMPACTED) {
        throw new CompletionException(failure);
      }
      return null;
    });
  }

  private static TrivetException lost() {
    return ErrorCode.LEASE_NOT_FOUND.exception(
        "the lease expired or the key was deleted while waiting");
  }
}
