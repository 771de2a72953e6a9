package dev.trivet.extents.quorum;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One upload's stream to one destination: a queue, and the virtual thread that drains it. The lock
 * of {@link QuorumWrite} guards the mutable fields.
 */
final class ReplicaStream {
  enum State {
    /** Accepts frames, or is writing its last ones. */
    OPEN,
    /** The extent is fsynced there. */
    STORED,
    /** Failed, too slow, or abandoned. */
    DROPPED
  }

  final Destination destination;

  /** Holds a reference to each chunk. */
  final Queue<Chunk> waiting = new ArrayDeque<>();

  State state = State.OPEN;

  /** Why it was dropped. */
  @Nullable TrivetException failure;

  /** Whether the destination is busy, and not waiting for more frames. */
  boolean isWorking = true;

  /** When the destination last made progress or received work, on the monotonic clock. */
  long movedNanos;

  /** Whether it continues after the upload has finished, and holds a permit for that. */
  boolean isStraggler;

  private final QuorumWrite quorumWrite;

  ReplicaStream(QuorumWrite quorumWrite, Destination destination, long nowNanos) {
    this.quorumWrite = quorumWrite;
    this.destination = destination;
    this.movedNanos = nowNanos;
  }

  /**
   * The memory of the queue. A chunk counts as full, which also limits the number of short ones.
   */
  int waitingBytes() {
    return waiting.stream()
        .mapToInt(chunk -> chunk.buffer() == null ? Chunk.HEAP_BYTES : ExtentFrames.MAX_DATA_BYTES)
        .sum();
  }

  void start(ExtentHeader header) {
    Thread.ofVirtual().name("extent-to-" + destination.name()).start(() -> run(header));
  }

  private void run(ExtentHeader header) {
    try {
      destination.begin(header);
      for (Chunk chunk = quorumWrite.take(this); chunk != null; chunk = quorumWrite.take(this)) {
        try {
          destination.write(chunk);
        } finally {
          chunk.release();
        }
        if (chunk.length() >= Chunk.HEAP_BYTES && quorumWrite.isCaughtUp(this)) {
          // Otherwise a disk would count as idle while its work waits in socket buffers.
          destination.flush();
        }
      }
      ExtentEnd end = quorumWrite.end(this);
      if (end != null) {
        destination.finish(end);
        quorumWrite.stored(this);
      }
    } catch (TrivetException e) {
      quorumWrite.failed(this, e);
    } catch (RuntimeException e) {
      // The thread's last-resort handler. A cancelled call throws one of gRPC's own exceptions.
      quorumWrite.failed(this, ErrorCode.INTERNAL.exception(String.valueOf(e), e));
    } finally {
      destination.abandon();
      quorumWrite.ended(this);
    }
  }
}
