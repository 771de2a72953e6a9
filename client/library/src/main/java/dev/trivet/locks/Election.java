package dev.trivet.locks;

import com.google.protobuf.ByteString;
import dev.trivet.client.Prefixes;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest.SortOrder;
import dev.trivet.proto.etcd.RangeRequest.SortTarget;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.WatchCreateRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A leader election. The leader publishes a value, and the other candidates wait in request order.
 * Interoperates with {@code etcdctl elect NAME}.
 */
public final class Election {
  private final TrivetClient client;
  private final ByteString name;
  private final Duration ttl;

  /**
   * Creates a handle; see also {@link TrivetClient#election}.
   *
   * @param ttl how long a disconnected leader stays leader; whole seconds, at least 1
   */
  public Election(TrivetClient client, String name, Duration ttl) {
    this.client = client;
    this.name = ByteString.copyFromUtf8(name);
    this.ttl = ttl;
  }

  /**
   * Waits to become the leader. On timeout or interruption, the caller leaves the queue.
   *
   * @param value the value to publish as leader
   * @param limit the maximum time to wait for other leaders
   * @throws TimeoutException if the caller was not elected in time
   */
  public Leading campaign(ByteString value, Duration limit)
      throws InterruptedException, TimeoutException {
    return new Leading(client, enter(value, limit).await());
  }

  /** Like {@link #campaign(ByteString, Duration)}, for UTF-8 text. */
  public Leading campaign(String value, Duration limit)
      throws InterruptedException, TimeoutException {
    return campaign(ByteString.copyFromUtf8(value), limit);
  }

  /**
   * Campaigns without blocking. The future fails with {@link TimeoutException} or {@link
   * dev.trivet.errors.TrivetException}, and cancelling it leaves the queue. Callbacks run on the
   * client's threads and must not block.
   */
  public CompletableFuture<Leading> campaignAsync(ByteString value, Duration limit) {
    return enter(value, limit).turn(held -> new Leading(client, held));
  }

  /** Like {@link #campaignAsync(ByteString, Duration)}, for UTF-8 text. */
  public CompletableFuture<Leading> campaignAsync(String value, Duration limit) {
    return campaignAsync(ByteString.copyFromUtf8(value), limit);
  }

  private Candidate enter(ByteString value, Duration limit) {
    return Candidate.enter(client, name, value, ttl, limit);
  }

  /** Returns the leader's key and value, or empty if there is no leader. */
  public Optional<KeyValue> leader() {
    return Blocking.on(leaderAsync());
  }

  public CompletableFuture<Optional<KeyValue>> leaderAsync() {
    return first().thenApply(first -> first.getKvsList().stream().findFirst());
  }

  private CompletableFuture<RangeResponse> first() {
    return client
        .keys()
        .async()
        .range(Query.prefix(prefix()).sortedBy(SortTarget.CREATE, SortOrder.ASCEND).limit(1));
  }

  /**
   * Reports the leader's key and value, now and after each change. Short-lived states may be
   * skipped. The listener is called by one thread at a time.
   */
  public Watch observe(Consumer<KeyValue> listener) {
    AtomicReference<KeyValue> last = new AtomicReference<>(KeyValue.getDefaultInstance());
    RangeResponse now = Blocking.on(first());
    now.getKvsList().forEach(leader -> report(leader, last, listener));
    return client.watch(
        WatchCreateRequest.newBuilder()
            .setKey(Prefixes.first(prefix()))
            .setRangeEnd(Prefixes.end(prefix()))
            .setStartRevision(now.getHeader().getRevision() + 1)
            .build(),
        // If the leader cannot be read, the watch redelivers the response.
        _ -> leader().ifPresent(leader -> report(leader, last, listener)));
  }

  private static void report(
      KeyValue leader, AtomicReference<KeyValue> last, Consumer<KeyValue> listener) {
    if (!leader.equals(last.get())) {
      listener.accept(leader);
      last.set(leader);
    }
  }

  private ByteString prefix() {
    return name.concat(ByteString.copyFromUtf8("/"));
  }
}
