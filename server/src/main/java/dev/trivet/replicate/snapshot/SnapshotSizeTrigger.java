package dev.trivet.replicate.snapshot;

import dev.trivet.duties.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.server.RaftServer;

/**
 * Requests a snapshot when the log since the last one has reached a size or an age. Ratis can only
 * count entries, which says little about disk space or the time of a replay.
 *
 * <p>By default that is after 128 MiB or ten minutes, which bounds the replay after a crash, while
 * the apply thread rarely waits for a flush.
 *
 * <p>Confined to the apply thread, except for {@link #follow} and {@link #renew}.
 */
public final class SnapshotSizeTrigger {
  private static final long TIMEOUT_MILLIS = 60_000;

  /** Small entries cost more memory and replay time than their size suggests. */
  private static final int MIN_ENTRY_BYTES = 4 << 10;

  private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final long maxBytes;
  private final ClientId client = ClientId.randomId();
  private volatile Runnable ask = () -> {};
  private long bytes;
  private long beganNanos = System.nanoTime();

  /**
   * @param maxBytes the maximum bytes of commands between two snapshots
   */
  public SnapshotSizeTrigger(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Sets the server from which snapshots are requested. */
  public void follow(RaftServer server, RaftGroupId group) {
    ask =
        () -> {
          var _ =
              server.snapshotManagementAsync(
                  SnapshotManagementRequest.newCreate(
                      client, server.getId(), group, 0, TIMEOUT_MILLIS));
        };
  }

  /** Counts an entry that was applied. */
  public void add(LogEntryProto entry) {
    bytes += Math.max(MIN_ENTRY_BYTES, entry.getStateMachineLogEntry().getLogData().size());
    if (bytes >= maxBytes || System.nanoTime() - beganNanos >= MAX_AGE_NANOS) {
      // If the request is rejected because a snapshot is arriving, it is retried after as many
      // bytes.
      clear();
      // On another thread, because Ratis takes a lock that is held while a vote is written.
      var _ =
          CompletableFuture.runAsync(ask)
              .whenComplete((_, failure) -> Failures.escalateError(failure));
    }
  }

  /** Requests a snapshot now. Thread-safe. */
  public void renew() {
    ask.run();
  }

  /** Resets the counters when a snapshot is taken, for whatever reason. */
  public void clear() {
    bytes = 0;
    beganNanos = System.nanoTime();
  }
}
