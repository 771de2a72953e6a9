package dev.trivet.api.etcd;

import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one stream, in an order that etcd's client can follow: it puts the pieces of a
 * revision together only while nothing else comes. Of a message about another watcher in between it
 * drops either that one or the pieces before, and says nothing.
 *
 * <p>Guarantees: what follows a message that is a fragment is about the same watcher. Answers to
 * others wait until then, in their order. Events do not wait: nobody hands them over for a watcher
 * that the stream is not {@link #isOpenTo open to}.
 *
 * <p>Guarded by the stream's lock, but for {@code isOpenTo}, which the hub's dispatcher asks.
 *
 * <p>Source: {@code watchGRPCStream.run} in etcd's {@code client/v3/watch.go}.
 */
final class MessageOrder {
  /** When so many answers wait, the stream takes no more requests. */
  private static final int MAX_WAITING = 1_000;

  private final StreamObserver<WatchResponse> observer;
  private final Queue<WatchResponse> waiting = new ArrayDeque<>();

  /** The watcher that has a piece of a revision, and not its last one; null when nobody has. */
  private volatile @Nullable Long inside;

  MessageOrder(StreamObserver<WatchResponse> observer) {
    this.observer = observer;
  }

  /** Whether events of this watcher may be sent now. */
  boolean isOpenTo(long watchId) {
    Long only = inside;
    return only == null || only == watchId;
  }

  /** Whether nobody is inside a revision, so that no message waits here. */
  boolean isOpenToAll() {
    return inside == null;
  }

  boolean isFull() {
    return waiting.size() >= MAX_WAITING;
  }

  /**
   * Sends a message now, or as soon as its turn comes.
   *
   * @return whether the stream was open to one watcher alone and now is to all
   */
  boolean send(WatchResponse message) {
    if (!isOpenTo(message.getWatchId())) {
      waiting.add(message);
      return false;
    }
    observer.onNext(message);
    if (message.getFragment()) {
      inside = message.getWatchId();
      return false;
    }
    if (inside == null) {
      return false;
    }
    waiting.forEach(observer::onNext);
    waiting.clear();
    inside = null;
    return true;
  }
}
