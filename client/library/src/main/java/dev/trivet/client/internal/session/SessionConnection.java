package dev.trivet.client.internal.session;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.trivet.client.internal.frames.Messages;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.PartlySeen;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a session. Any number of calls are in flight on it, and the node sends the feed
 * unasked. Callers send their requests themselves, and one thread runs {@link #receiveUntilClosed}.
 *
 * <p>Methods fail with {@link TrivetException}. If the connection is lost, the outcome of every
 * call is unknown. Thread-safe.
 */
public final class SessionConnection implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(500);

  /** The node closes a connection that is silent for twice as long. */
  private static final Duration IDLE = Duration.ofMinutes(1);

  /** A mount that follows the feed sends something this often. */
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(20);

  /** A node that fails calls, and has served none for this long, is left for another. */
  private static final Duration FAILING = Duration.ofMillis(1500);

  /** Errors that another node may not have. */
  private static final Set<ErrorCode> NODE_FAULTS =
      EnumSet.of(
          ErrorCode.DEADLINE_EXCEEDED,
          ErrorCode.NOT_LEADER,
          ErrorCode.NO_LEADER,
          ErrorCode.OUTCOME_UNKNOWN,
          ErrorCode.STOPPING);

  /** The feeds that one request has asked for. */
  private static final class Subscription {
    final long number;

    /** Completed with the feeds that have arrived since the last was taken, or with the failure. */
    CompletableFuture<ChangeFeed> next = new CompletableFuture<>();

    /** The position of the last change that was taken. */
    long taken;

    long acknowledged;

    Subscription(long number, FollowChangesRequest request) {
      this.number = number;
      this.taken = request.getAfter();
      this.acknowledged = request.getAcknowledged();
    }
  }

  private final Messages messages;

  /** By number. The node limits them, and each has a waiting thread. */
  @GuardedBy("this") private final Map<Long, CompletableFuture<ByteString>> calls = new HashMap<>();

  @GuardedBy("this") private long lastNumber;

  @GuardedBy("this") private @Nullable Subscription subscription;

  @GuardedBy("this") private long sentNanos = System.nanoTime();

  /** Why the connection has ended. Written under the lock. */
  private volatile @Nullable TrivetException end;

  private volatile long servedNanos = System.nanoTime();
  private volatile boolean hasFailed;

  public SessionConnection(Messages messages) {
    this.messages = messages;
  }

  public boolean isOpen() {
    return end == null;
  }

  /** Whether it was closed because its node did not serve. */
  public boolean hasFailed() {
    return hasFailed;
  }

  /** Sends a request without blocking, and returns what waits for its response. */
  public <Q, A> Supplier<A> begin(MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
    CompletableFuture<ByteString> response = new CompletableFuture<>();
    ByteBuffer message = encode(requireNonNull(request));
    long number;
    synchronized (this) {
      number = ++lastNumber;
      calls.put(number, response);
      send(SessionFrames.typeOf(method), number, message);
    }
    return () -> {
      try {
        return parse(
            SessionFrames.parserOf(method.getResponseMarshaller()), await(response, deadlineNanos));
      } finally {
        synchronized (this) {
          calls.remove(number);
        }
      }
    };
  }

  private static ByteBuffer encode(Object request) {
    return ByteBuffer.wrap(((MessageLite) request).toByteArray());
  }

  /**
   * Acknowledges what a poll would, and returns the feed that continues the last one. Called by one
   * thread at a time.
   */
  public ChangeFeed nextFeed(FollowChangesRequest request, long deadlineNanos) {
    Subscription current;
    CompletableFuture<ChangeFeed> next;
    synchronized (this) {
      if (subscription == null || request.getAfter() < subscription.taken) {
        subscription = new Subscription(++lastNumber, request);
        send(SessionFrames.SUBSCRIBE, lastNumber, encode(request));
      }
      current = requireNonNull(subscription);
      var _ = acknowledge(request.getAcknowledged(), PartlySeen.getDefaultInstance());
      next = current.next;
    }
    try {
      var _ = await(next, deadlineNanos);
    } catch (TrivetException e) {
      synchronized (this) {
        subscription = null;
      }
      throw e;
    }
    return take(current);
  }

  private synchronized ChangeFeed take(Subscription current) {
    if (current.next.isCompletedExceptionally()) {
      subscription = null;
      throw (TrivetException) current.next.exceptionNow();
    }
    ChangeFeed feed = current.next.resultNow();
    current.next = end == null ? new CompletableFuture<>() : CompletableFuture.failedFuture(end);
    if (feed.getChangesCount() > 0) {
      current.taken = feed.getChangesList().getLast().getPosition();
    }
    return feed;
  }

  /** Acknowledges changes of the feed. Returns false if this connection does not carry it. */
  public synchronized boolean acknowledge(long position, PartlySeen partly) {
    if (subscription == null) {
      return false;
    }
    if (position > subscription.acknowledged
        || partly.getPosition() != 0
        || System.nanoTime() - sentNanos > KEEP_ALIVE.toNanos()) {
      subscription.acknowledged = Math.max(subscription.acknowledged, position);
      send(SessionFrames.ACKNOWLEDGE, subscription.acknowledged, encode(partly));
    }
    return true;
  }

  /** A failure reaches the callers through their futures. */
  @GuardedBy("this") private void send(int type, long number, ByteBuffer message) {
    sentNanos = System.nanoTime();
    try {
      messages.send(type, number, message);
    } catch (TrivetException e) {
      end(e);
    }
  }

  private <T> T await(CompletableFuture<T> response, long deadlineNanos) {
    TrivetException error;
    try {
      return response.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      error = (TrivetException) requireNonNull(e.getCause());
    } catch (TimeoutException e) {
      error = ErrorCode.OUTCOME_UNKNOWN.exception("the node did not respond in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for a node", e);
    }
    if (isOpen()
        && NODE_FAULTS.contains(error.code())
        && System.nanoTime() - servedNanos > FAILING.toNanos()) {
      hasFailed = true;
      end(error);
    }
    throw error;
  }

  private static <T> T parse(Parser<T> parser, ByteString body) {
    try {
      return parser.parseFrom(body);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INTERNAL.exception("a node's response cannot be parsed", e);
    }
  }

  /**
   * Passes responses to their callers, until the connection ends or has long been idle.
   *
   * @param tick runs twice a second, and must not block
   */
  public void receiveUntilClosed(Runnable tick) {
    TrivetException cause = ErrorCode.UNREACHABLE.exception("the connection was closed");
    try {
      long tickNanos = System.nanoTime();
      while (isOpen()) {
        MessageReader.Message message = messages.receive(TICK);
        if (message != null) {
          received(message);
        }
        if (System.nanoTime() - tickNanos >= TICK.toNanos()) {
          tickNanos = System.nanoTime();
          closeIfIdle();
          tick.run();
        }
      }
    } catch (TrivetException e) {
      cause = e;
    } finally {
      end(cause);
    }
  }

  private void received(MessageReader.Message message) {
    if (message.type() == SessionFrames.FAILURE) {
      failed(message.number(), messages.decodeFailure(message.body()));
      return;
    }
    servedNanos = System.nanoTime();
    if (message.type() == SessionFrames.FEED) {
      append(message.number(), parse(ChangeFeed.parser(), message.body()));
    } else {
      CompletableFuture<ByteString> call = takeCall(message.number());
      if (call != null) {
        call.complete(message.body());
      }
    }
  }

  private synchronized @Nullable CompletableFuture<ByteString> takeCall(long number) {
    return calls.remove(number);
  }

  private synchronized void failed(long number, TrivetException error) {
    CompletableFuture<ByteString> call = takeCall(number);
    if (call != null) {
      call.completeExceptionally(error);
    } else if (subscription != null && subscription.number == number) {
      fail(subscription, error);
    }
  }

  /** A feed that was not taken yet is dropped, and the next subscription repeats it. */
  private static void fail(Subscription failed, TrivetException error) {
    if (!failed.next.completeExceptionally(error)) {
      failed.next = CompletableFuture.failedFuture(error);
    }
  }

  /** The cluster limits the changes that a mount has not acknowledged, and so those that wait. */
  private synchronized void append(long number, ChangeFeed feed) {
    if (subscription == null || subscription.number != number || subscription.next.complete(feed)) {
      return;
    }
    if (!subscription.next.isCompletedExceptionally()) {
      ChangeFeed.Builder joined = feed.toBuilder().clearChanges();
      joined.addAllChanges(subscription.next.resultNow().getChangesList());
      subscription.next =
          CompletableFuture.completedFuture(joined.addAllChanges(feed.getChangesList()).build());
    }
  }

  private synchronized void closeIfIdle() {
    if (System.nanoTime() - sentNanos > IDLE.toNanos()) {
      close();
    }
  }

  /** The node may have acted on any call, whatever has ended the connection. */
  private synchronized void end(TrivetException cause) {
    TrivetException lost = end;
    if (lost == null) {
      lost =
          ErrorCode.OUTCOME_UNKNOWN.exception(
              "lost the connection to a node: " + cause.getMessage(), cause);
      end = lost;
      messages.close();
    }
    for (CompletableFuture<ByteString> call : calls.values()) {
      call.completeExceptionally(lost);
    }
    calls.clear();
    if (subscription != null) {
      fail(subscription, lost);
    }
  }

  @Override
  public void close() {
    end(ErrorCode.UNREACHABLE.exception("the connection was closed"));
  }
}
