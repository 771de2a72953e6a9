package dev.trivet.extents.quorum;

import dev.trivet.extents.io.Chunk;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;

/**
 * A disk that receives an upload, on this node or another. Failures are {@link
 * dev.trivet.errors.TrivetException}s. Confined to one thread, except for {@link #cancel}.
 */
public interface Destination {
  /** The node's name, for messages. */
  String name();

  /** Whether its copy counts towards the majority in a cluster without a layout. */
  boolean isVoter();

  void begin(ExtentHeader header);

  /**
   * Writes a chunk without retaining it. Blocks while the disk is behind, and fails if it hangs.
   */
  void write(Chunk chunk);

  /** Waits until the disk has taken the chunks that are in flight. */
  default void flush() {}

  /** Returns when the extent is fsynced there. */
  void finish(ExtentEnd end);

  /**
   * Discards an incomplete extent. The owner calls this last; it does nothing after {@link
   * #finish}.
   */
  void abandon();

  /** Makes the call that runs in the owner's thread fail soon. May be called from any thread. */
  void cancel();
}
