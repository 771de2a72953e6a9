package dev.trivet.api.port.limits;

import com.google.protobuf.MessageLite;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.ErrorCode;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of responses that clients have not read. HTTP/2 holds a response until the
 * client's window opens, which may never happen, and a connection may have thousands of calls.
 *
 * <p>A unary response counts until it is sent or its call ends. While a connection, or all
 * connections together, exceed their limit, new calls are rejected with {@code TOO_MANY_REQUESTS}.
 * For calls in progress, a read's response is replaced by the same error and a write's by {@code
 * OUTCOME_UNKNOWN}. One response is always sent, however large, and counts for at most half of its
 * connection's limit, so that the client's other calls go on meanwhile. Streamed responses count
 * only against the {@link OutboundLimits}.
 *
 * <p>Thread-safe.
 */
public final class ResponseBackpressure extends ServerTransportFilter implements ServerInterceptor {
  private static final Attributes.Key<AtomicLong> WAITING =
      Attributes.Key.create("dev.trivet.responses-waiting");

  /** Smaller ones are bounded by the number of calls. */
  private static final int SMALL_BYTES = 4 << 10;

  private final long connectionBytes;
  private final long allBytes;
  private final Set<String> reads;
  private final AtomicLong all = new AtomicLong();

  /**
   * @param reads full names of methods that change nothing
   */
  ResponseBackpressure(long connectionBytes, long allBytes, Set<String> reads) {
    this.connectionBytes = connectionBytes;
    this.allBytes = allBytes;
    this.reads = Set.copyOf(reads);
  }

  /** Limits that fit this process's heap. */
  public static ResponseBackpressure ofHeap(Set<String> reads) {
    long heap = Runtime.getRuntime().maxMemory();
    long each = Math.clamp(heap / 16, 8 << 20, 64 << 20);
    return new ResponseBackpressure(each, Math.max(each, heap / 4), reads);
  }

  public long allBytes() {
    return allBytes;
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    return connection.toBuilder().set(WAITING, new AtomicLong()).build();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    AtomicLong waiting = call.getAttributes().get(WAITING);
    if (waiting == null) {
      return next.startCall(call, headers);
    }
    if (!call.getMethodDescriptor().getType().serverSendsOneMessage()) {
      return next.startCall(new StreamedCall<>(call), headers);
    }
    if (waiting.get() >= connectionBytes || all.get() >= allBytes) {
      close(call, ErrorCode.TOO_MANY_REQUESTS);
      return new ServerCall.Listener<>() {};
    }
    CountedCall<Q, A> counted = new CountedCall<>(call, waiting);
    return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
      @Override
      public void onComplete() {
        counted.release();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        counted.release();
        super.onCancel();
      }
    };
  }

  private static void close(ServerCall<?, ?> call, ErrorCode code) {
    Statuses.close(call, code.exception("too many unread responses are buffered"));
  }

  /** Small messages never wait, because the event loop and the apply thread may send them. */
  private static final class StreamedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    StreamedCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void sendMessage(A message) {
      if (message instanceof MessageLite response && response.getSerializedSize() > SMALL_BYTES) {
        OutboundLimits.PROCESS.awaitRoom();
      }
      super.sendMessage(message);
    }
  }

  private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final AtomicLong waiting;

    /** This call's share of {@link #waiting}. */
    private long counted;

    /** This call's share of {@link #all}. */
    private long own;

    private boolean hasEnded;
    private volatile boolean isRejected;

    CountedCall(ServerCall<Q, A> call, AtomicLong waiting) {
      super(call);
      this.waiting = waiting;
    }

    @Override
    public void sendMessage(A message) {
      int size = message instanceof MessageLite response ? response.getSerializedSize() : 0;
      if (size > SMALL_BYTES && !reserve(size)) {
        isRejected = true;
        boolean isRead = reads.contains(getMethodDescriptor().getFullMethodName());
        ResponseBackpressure.close(
            delegate(), isRead ? ErrorCode.TOO_MANY_REQUESTS : ErrorCode.OUTCOME_UNKNOWN);
      } else {
        super.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!isRejected) {
        super.close(status, trailers);
      }
    }

    /**
     * Reserves memory for a response. If the call has ended, nothing is sent and nothing counts.
     */
    private synchronized boolean reserve(int size) {
      if (hasEnded) {
        return true;
      }
      long first = Math.min(size, connectionBytes / 2);
      long before = waiting.getAndUpdate(bytes -> bytes + (bytes == 0 ? first : size));
      counted += before == 0 ? first : size;
      own += size;
      long everywhere = all.addAndGet(size);
      if (before == 0 || (before + size <= connectionBytes && everywhere <= allBytes)) {
        return true;
      }
      giveBack();
      return false;
    }

    synchronized void release() {
      hasEnded = true;
      giveBack();
    }

    private void giveBack() {
      waiting.addAndGet(-counted);
      all.addAndGet(-own);
      counted = 0;
      own = 0;
    }
  }
}
