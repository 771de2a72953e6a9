package dev.trivet.locks;

import com.google.protobuf.ByteString;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.PutRequest;
import java.util.concurrent.CompletableFuture;

/**
 * A handle to won leadership; closing it resigns. {@link Held} explains the token and the guard.
 */
public final class Leading implements AutoCloseable {
  private final TrivetClient client;
  private final Held held;

  Leading(TrivetClient client, Held held) {
    this.client = client;
    this.held = held;
  }

  /** Returns the fencing token, which is higher for each later leader. */
  public long token() {
    return held.token();
  }

  public ByteString key() {
    return held.key();
  }

  /** Returns a comparison that is true as long as this client is the leader. */
  public Compare guard() {
    return held.guard();
  }

  /**
   * Returns a future that completes when leadership is lost, and fails if this client resigns
   * first.
   */
  public CompletableFuture<TrivetException> lost() {
    return held.lost();
  }

  public boolean isLeading() {
    return held.isHeld();
  }

  /**
   * Publishes a new value.
   *
   * @throws TrivetException LEASE_NOT_FOUND if this client is no longer the leader
   */
  public void proclaim(ByteString value) {
    Blocking.on(proclaimAsync(value));
  }

  /** Like {@link #proclaim(ByteString)}, for UTF-8 text. */
  public void proclaim(String value) {
    proclaim(ByteString.copyFromUtf8(value));
  }

  /** Publishes a new value without blocking. */
  public CompletableFuture<Void> proclaimAsync(ByteString value) {
    PutRequest put =
        PutRequest.newBuilder().setKey(key()).setValue(value).setLease(held.leaseId()).build();
    return client
        .keys()
        .txn()
        .when(guard())
        .then(Operations.put(put))
        .commitAsync()
        .thenAccept(done -> {
          if (!done.getSucceeded()) {
            throw ErrorCode.LEASE_NOT_FOUND.exception("this client is no longer the leader");
          }
        });
  }

  /** Like {@link #proclaimAsync(ByteString)}, for UTF-8 text. */
  public CompletableFuture<Void> proclaimAsync(String value) {
    return proclaimAsync(ByteString.copyFromUtf8(value));
  }

  /** Resigns, so that the next candidate becomes the leader. */
  @Override
  public void close() {
    held.close();
  }

  /** Resigns without blocking; completes when the cluster has recorded it. */
  public CompletableFuture<Void> closeAsync() {
    return held.closeAsync();
  }
}
