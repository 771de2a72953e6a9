package dev.trivet.client.internal.rpc;

import com.google.protobuf.ByteString;
import dev.trivet.proto.log.RequestId;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Assigns request ids to this client's writes, so that nodes apply each write once.
 *
 * <p>An id is a slot ("lane") and a sequence number. Invariant: each slot has at most one request
 * in flight, which has the slot's highest sequence number. Low concurrency uses few slots.
 * Thread-safe.
 */
public final class RequestNumbers {
  /** The slots that nodes track per client. A write that finds no free slot gets no id. */
  static final int LANES = 1_024;

  private static final int CLIENT_BYTES = 16;

  private final SecureRandom random = new SecureRandom();
  private final Deque<Integer> free = new ArrayDeque<>();
  private final long[] sequences = new long[LANES];
  private final BitSet taken = new BitSet(LANES);
  private ByteString client = name();
  private boolean isKnown;
  private int lanes;

  /** An id for one request, which must be released; null if too many are in flight. */
  public synchronized @Nullable RequestId take() {
    Integer lane = free.poll();
    if (lane == null) {
      if (lanes == LANES) {
        return null;
      }
      lane = lanes++;
    }
    taken.set(lane);
    return RequestId.newBuilder()
        .setClient(client)
        .setLane(lane)
        .setSequence(++sequences[lane])
        .setIsClientKnown(isKnown)
        .build();
  }

  /** Frees the slot of a request that will not be sent again. Idempotent. */
  public synchronized void release(RequestId id) {
    int lane = id.getLane();
    if (taken.get(lane) && sequences[lane] == id.getSequence()) {
      taken.clear(lane);
      free.push(lane);
    }
  }

  /** A node applied a request of this client, so all nodes know it from now on. */
  public synchronized void completed(RequestId id) {
    if (client.equals(id.getClient())) {
      isKnown = true;
    }
  }

  /** Switches to a new client id, because the nodes no longer know this request's client. */
  public synchronized void forgotten(RequestId id) {
    if (client.equals(id.getClient())) {
      client = name();
      isKnown = false;
    }
  }

  private ByteString name() {
    byte[] bytes = new byte[CLIENT_BYTES];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
