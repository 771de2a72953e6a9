package dev.trivet.api.etcd.coordination;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.proto.log.RequestId;
import java.security.SecureRandom;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Transactions whose outcome the caller must learn despite leader changes. Each has a request id,
 * so the state machine applies it once and repeats the response.
 *
 * <p>Limits: retries last one minute. Transactions beyond the number of request slots have no id
 * and are not retried.
 *
 * <p>Thread-safe.
 */
final class IdempotentTransactions {
  private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int LANES = 1_024;
  private static final int CLIENT_BYTES = 16;

  private final KeyCalls calls;

  /** The last request id of each free request slot. */
  private final Deque<RequestId> free;

  IdempotentTransactions(KeyCalls calls) {
    this.calls = calls;
    byte[] name = new byte[CLIENT_BYTES];
    new SecureRandom().nextBytes(name);
    RequestId client = RequestId.newBuilder().setClient(ByteString.copyFrom(name)).build();
    this.free =
        IntStream.range(0, LANES)
            .mapToObj(lane -> client.toBuilder().setLane(lane).build())
            .collect(Collectors.toCollection(ConcurrentLinkedDeque::new));
  }

  /**
   * A transaction's result.
   *
   * @param isNew false if it was retried, in which case its reads may be stale
   */
  record Result(TxnResponse response, boolean isNew) {}

  /**
   * Executes a transaction exactly once.
   *
   * @throws TrivetException OUTCOME_UNKNOWN only when a limit was reached
   */
  Result make(TxnRequest request) {
    RequestId last = free.pollFirst();
    if (last == null) {
      return new Result(calls.txn(request), true);
    }
    RequestId number = last.toBuilder().setSequence(last.getSequence() + 1).build();
    try {
      return RequestIds.call(number, () -> retryUntilDecided(request));
    } finally {
      free.addFirst(number);
    }
  }

  /** Whether a retry at this node can settle an earlier attempt's outcome. */
  static boolean isRetriable(ErrorCode code) {
    return code.isTransient() && code != ErrorCode.STOPPING;
  }

  private Result retryUntilDecided(TxnRequest request) {
    long begin = System.nanoTime();
    boolean isNew = true;
    while (true) {
      try {
        return new Result(calls.txn(request), isNew);
      } catch (TrivetException e) {
        isNew = isNew && e.code() != ErrorCode.OUTCOME_UNKNOWN;
        if (isNew || !isRetriable(e.code()) || System.nanoTime() - begin > LIMIT_NANOS) {
          throw e;
        }
      }
      LockSupport.parkNanos(this, PAUSE_NANOS);
    }
  }
}
