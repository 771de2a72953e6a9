package dev.trivet.extents;

import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentFrame;
import dev.trivet.proto.peer.ExtentHeader;

/**
 * A disk that receives an upload, on this node or another. Failures are {@link
 * dev.trivet.errors.TrivetException}s. Confined to one thread, except for {@link #cancel}.
 */
interface Destination {
  /** The node's name, for messages. */
  String name();

  /** Whether its copy counts towards the majority in a cluster without a layout. */
  boolean isVoter();

  void begin(ExtentHeader header);

  /** Writes a frame. Blocks while the disk is behind, and fails if it hangs. */
  void write(ExtentFrame frame);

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
