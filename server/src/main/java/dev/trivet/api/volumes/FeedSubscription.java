package dev.trivet.api.volumes;

import dev.trivet.api.edge.Calls;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.ReadView;
import dev.trivet.watch.MountSignals;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Produces the feeds that one connection sends to a mount unasked. Each continues the previous one.
 * Confined to the connection's thread, except for the listener's methods.
 */
final class FeedSubscription implements MountSignals.Listener, AutoCloseable {
  /** After this long without changes, the mount gets an empty feed. */
  static final Duration HEARTBEAT = Duration.ofSeconds(1);

  private final MountFeeds feeds;
  private final Runnable wakeUp;

  /** What the mount has been sent, as the poll that it would make next. */
  private final FollowChangesRequest.Builder known;

  private final AtomicBoolean mayHaveChanges = new AtomicBoolean(true);

  /** Set before the acknowledgements are read, so that none is missed. */
  private volatile boolean awaitsAcknowledgements;

  /** Null until the node is known to have the session. */
  private @Nullable SessionRecord session;

  private Runnable stopListening = () -> {};

  /** A partitioned node fails it, so that the mount tries another. */
  private @Nullable CompletableFuture<Long> barrier;

  private long sentNanos = System.nanoTime();

  /** The mount has every change up to this position, from feeds or with its own results. */
  private long delivered;

  /** The mount needs the changes up to this position, even if no other mount waits for that. */
  private long needed;

  FeedSubscription(MountFeeds feeds, FollowChangesRequest request, Runnable wakeUp) {
    this.feeds = feeds;
    this.wakeUp = wakeUp;
    this.known = request.toBuilder().setAcknowledged(request.getAcknowledged()).clearKnown();
    this.delivered = request.getAfter();
    if (request.getKnownIndex() <= 0 || feeds.log.appliedIndex() < request.getKnownIndex()) {
      startBarrier();
    }
  }

  private void startBarrier() {
    CompletableFuture<Long> started = Calls.limited(feeds.log.readBarrier());
    barrier = started;
    var _ = started.whenComplete((_, _) -> wakeUp.run());
  }

  @Override
  public void changed() {
    mayHaveChanges.set(true);
    wakeUp.run();
  }

  @Override
  public void acknowledged() {
    if (awaitsAcknowledgements) {
      changed();
    }
  }

  void acknowledge(long position, PartlySeen partly) {
    known.setAcknowledged(Math.max(known.getAcknowledged(), position));
    // The mount may have got these changes in other responses.
    known.setAfter(Math.max(known.getAfter(), position));
    delivered = Math.max(delivered, position);
    if (session != null) {
      feeds.acknowledge(session, known.getAcknowledged(), partly);
    }
  }

  /** The mount is about to get the result of its own change, which it applies in order. */
  void beforeOwnChange(long position) {
    if (delivered < position - 1) {
      needed = Math.max(needed, position - 1);
      mayHaveChanges.set(true);
    }
    delivered = Math.max(delivered, position);
  }

  /** How long {@link #next} will have nothing, unless the connection is woken. */
  long idleNanos() {
    if (barrier != null && !barrier.isDone() && (session == null || !mayHaveChanges.get())) {
      return HEARTBEAT.toNanos();
    }
    return mayHaveChanges.get() ? 0 : sentNanos + HEARTBEAT.toNanos() - System.nanoTime();
  }

  /**
   * The feed to send now; null if there is none.
   *
   * @throws RuntimeException as a poll fails, which ends the subscription
   */
  @Nullable ChangeFeed next() {
    if (barrier == null
        && session != null
        && System.nanoTime() - sentNanos >= HEARTBEAT.toNanos()) {
      startBarrier();
    }
    boolean isDue = false;
    if (barrier != null && barrier.isDone()) {
      var _ = barrier.join();
      barrier = null;
      isDue = true;
    }
    if (session == null && barrier != null) {
      return null;
    }
    return mayHaveChanges.getAndSet(false) || isDue
        ? read(session == null ? start() : session, isDue)
        : null;
  }

  private SessionRecord start() {
    SessionRecord found;
    try (ReadView view = feeds.store.view()) {
      found = feeds.session(view, known.getSessionId());
    }
    session = found;
    stopListening = feeds.signals.listen(found.getVolumeId(), this);
    return found;
  }

  private @Nullable ChangeFeed read(SessionRecord started, boolean isDue) {
    awaitsAcknowledgements = true;
    try (ReadView view = feeds.store.view()) {
      SessionRecord current = feeds.session(view, started.getSessionId());
      VolumeMounts mounts = ChangeFeeds.mounts(view, current.getVolumeId());
      ChangeFeed feed = null;
      if (isDue
          || !known.hasKnown()
          || (needed > known.getAfter() && mounts.getPosition() > known.getAfter())
          || feeds.hasChanges(view, current, mounts, known)) {
        // This also keeps the mount among those that follow the feed here.
        feeds.acknowledge(current, known.getAcknowledged());
        feed =
            feeds
                .feedWithAttributes(view, current, mounts, known.getAfter())
                .setIsPushed(true)
                .build();
        sent(feed);
      }
      awaitsAcknowledgements = known.getKnown().getSeenByOthers() < lastChange(mounts);
      return feed;
    }
  }

  private long lastChange(VolumeMounts mounts) {
    return mounts.getMountsList().stream()
        .filter(mount -> mount.getSessionId() == known.getSessionId())
        .mapToLong(Mount::getLastChange)
        .sum();
  }

  private void sent(ChangeFeed feed) {
    long end =
        feed.getChangesCount() == 0
            ? feed.getPosition()
            : feed.getChangesList().getLast().getPosition();
    known.setAfter(Math.max(known.getAfter(), end));
    known.setKnown(feed.getStatus()).setKnownLockTurns(feed.getLockTurns());
    delivered = Math.max(delivered, end);
    sentNanos = System.nanoTime();
    if (end < feed.getPosition()) {
      mayHaveChanges.set(true);
    }
  }

  @Override
  public void close() {
    stopListening.run();
  }
}
