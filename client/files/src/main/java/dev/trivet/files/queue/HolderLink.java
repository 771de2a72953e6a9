package dev.trivet.files.queue;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.holders.HolderNetwork;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to one holder. One append is in flight at a time, so a slow holder gets fewer and
 * larger ones. Used by one thread at a time.
 */
final class HolderLink {
  private static final Logger LOG = LoggerFactory.getLogger(HolderLink.class);

  private static final long RESPONSE_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** After a rejection. A new epoch ends it. */
  private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  final long holder;
  final HolderNetwork.Connection connection;

  // Of the last append.
  private long epoch;
  private long last;
  private long sentNanos;
  private boolean isRejected;

  HolderLink(HolderNetwork.Connection connection) {
    this.holder = connection.holder();
    this.connection = connection;
  }

  boolean isBusy() {
    return connection.isOpen() && connection.pending() > 0;
  }

  boolean canSend(AppendQuorum quorum, long nowNanos) {
    boolean isBackingOff =
        isRejected && epoch == quorum.epoch() && nowNanos - sentNanos < BACKOFF_NANOS;
    return connection.isOpen() && connection.pending() == 0 && !isBackingOff;
  }

  /** Whether an append has been in flight for longer than this. */
  boolean isSlowerThan(long nanos, long nowNanos) {
    return isBusy() && nowNanos - sentNanos > nanos;
  }

  void send(AppendQuorum quorum, ByteBuffer append, long lastEntry, long nowNanos) {
    epoch = quorum.epoch();
    last = lastEntry;
    sentNanos = nowNanos;
    isRejected = false;
    try {
      connection.send(append);
    } catch (TrivetException e) {
      failed(quorum, e);
    }
  }

  /** Counts the response if it has arrived. */
  void poll(AppendQuorum quorum, long nowNanos) {
    try {
      if (isBusy() && connection.poll()) {
        quorum.acknowledge(holder, epoch, last);
      } else if (isSlowerThan(RESPONSE_LIMIT_NANOS, nowNanos)) {
        connection.close();
        quorum.reset(holder);
      }
    } catch (TrivetException e) {
      failed(quorum, e);
    }
  }

  private void failed(AppendQuorum quorum, TrivetException cause) {
    LOG.debug(
        "{} has not stored a journal append: {}", connection.memberName(), cause.getMessage());
    isRejected = true;
    quorum.reset(holder);
  }
}
