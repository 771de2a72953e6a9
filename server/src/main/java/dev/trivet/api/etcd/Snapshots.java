package dev.trivet.api.etcd;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.SnapshotResponse;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.InstantSource;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Snapshots of the key space for clients. */
public final class Snapshots {
  private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

  private final CommandLog log;
  private final Store store;
  private final Headers headers;
  private final String clusterId;
  private final InstantSource clock;
  private final RandomGenerator random;

  /**
   * @param clusterId 16 hexadecimal digits
   * @param clock for the snapshot's timestamp, which is only informational
   * @param random generates snapshot ids
   */
  public Snapshots(
      CommandLog log,
      Store store,
      Headers headers,
      String clusterId,
      InstantSource clock,
      RandomGenerator random) {
    this.log = log;
    this.store = store;
    this.headers = headers;
    this.clusterId = clusterId;
    this.clock = clock;
    this.random = random;
  }

  /**
   * Streams everything that was acknowledged before the call, with backpressure. Without a quorum
   * it streams this node's local state: a cluster that has lost two servers permanently is
   * bootstrapped from that, and etcd never guarantees more. A node that has a leader but has not
   * caught up fails the call.
   */
  void stream(StreamObserver<SnapshotResponse> observer) {
    ReplyStream.begin(
        observer,
        replies -> {
          awaitNewest(log);
          // Not inside the view: this counts as an open view too, and would deadlock with a thread
          // that waits for all views to close.
          long bytes = store.size().total();
          try (ReadView view = store.view()) {
            send(replies, view, bytes);
          }
        });
  }

  /** Waits for a read barrier. Fails if this node has a leader but does not catch up. */
  static void awaitNewest(CommandLog log) {
    try {
      var _ = Calls.await(log.readBarrier());
    } catch (TrivetException e) {
      // A new leader also reports NO_LEADER until it has committed an entry in its term.
      boolean isLed = log.leadership().leader() != null;
      if (isLed || (e.code() != ErrorCode.NO_LEADER && e.code() != ErrorCode.OUTCOME_UNKNOWN)) {
        throw e;
      }
      LOG.warn("no quorum; serving a snapshot of this node's local state: {}", e.toString());
    }
  }

  private void send(ReplyStream<SnapshotResponse> replies, ReadView view, long bytes) {
    SnapshotHead head =
        SnapshotHead.newBuilder()
            .setId(random.nextLong() | 1)
            .setClusterId(clusterId)
            .setTakenMillis(clock.millis())
            .setVersion(MaintenanceService.ETCD_VERSION)
            .build();
    new SnapshotStream(
            replies, headers.of(Counter.REVISION.in(view)), MaintenanceService.ETCD_VERSION, bytes)
        .send(view, head);
  }
}
