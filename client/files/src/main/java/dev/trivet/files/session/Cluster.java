package dev.trivet.files.session;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.session.RenewalAcknowledgements;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;

/**
 * The cluster, as one mount sees it. Requests block during an outage, and fail with {@link
 * TrivetException}. Thread-safe.
 */
public interface Cluster {
  long sessionId();

  /** For messages. */
  String volumeName();

  boolean isReadOnly();

  /** The cluster's feature level, or a lower one. */
  int featureLevel();

  /** The monotonic clock of the session's lease. */
  long nanoTime();

  /** Whether the session has ended, or the mount is closing and waits no longer. */
  boolean isOver();

  /** Ends the session here, because the mount cannot keep its guarantees. */
  void fence(RuntimeException cause);

  /** Makes an idempotent request. */
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request);

  /**
   * Applies operations atomically and exactly once. Called by one thread at a time. Every failure
   * but SESSION_EXPIRED is a rejection.
   */
  MutateResponse mutate(MutateRequest.Builder request);

  /** Whether {@link #beginMutation} may be called. Does not block. */
  default boolean canBeginMutation() {
    return false;
  }

  /**
   * Sends a mutation without blocking. The result completes it as {@link #mutate} does. Mutations
   * are completed in order; after a rejection, those that follow it are never applied.
   *
   * @param follows whether the previous mutation is not completed yet
   */
  default Supplier<MutateResponse> beginMutation(MutateRequest.Builder request, boolean follows) {
    return () -> mutate(request);
  }

  /** Lets the session's renewals commit acknowledgements, if they can. */
  default void acknowledgeWithRenewals(RenewalAcknowledgements source) {}

  /** Offers all bytes that a file had at a log index, for later reads. */
  default void cacheContent(long inode, long logIndex, ByteString content) {}

  /** Stores bytes as one extent. */
  WriteExtentResponse upload(List<ByteBuffer> content);

  /** Reads stored content, advances the buffer's position and returns the number of bytes. */
  int read(long inode, long offset, ByteBuffer target);

  /** The next hole or data at or after an offset; the file's size if there is none. */
  long seek(long inode, long offset, boolean wantsHole);

  /** Later reads must reflect a change of these inodes, which a log index includes. */
  void changed(List<Long> inodes, long logIndex);

  /**
   * The volume's record and the cluster's free space.
   *
   * @param waits false if the request may fail during an outage
   */
  VolumeResponse volume(boolean waits);
}
