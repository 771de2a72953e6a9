package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.util.Optional;
import org.apache.ratis.server.impl.FollowerState.UpdateType;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the election timer running after a chunk of a snapshot that is out of order.
 *
 * <p>Ratis suspends the timer during a chunk, and does not resume it if it rejects the chunk. The
 * node then never starts an election. The timer need not be suspended, because it waits for the
 * server's lock anyway.
 */
@NullMarked
final class SnapshotTimer {
  private SnapshotTimer() {}

  @Replaces("RaftServerImpl#updateLastRpcTime")
  static Optional<FollowerState> resetOnly(RaftServerImpl server, UpdateType type) {
    boolean isChunk =
        type == UpdateType.INSTALL_SNAPSHOT_START || type == UpdateType.INSTALL_SNAPSHOT_COMPLETE;
    return update(server, isChunk ? UpdateType.INSTALL_SNAPSHOT_NOTIFICATION : type);
  }

  @Accesses("RaftServerImpl#updateLastRpcTime")
  private static native Optional<FollowerState> update(RaftServerImpl server, UpdateType type);
}
