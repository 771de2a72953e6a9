package org.apache.ratis.server.leader;

import dev.trivet.ratis.ReplacesCall;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.Configurations;
import org.jspecify.annotations.NullMarked;

/**
 * Sends a snapshot's chunks only as the leader, and with a committed configuration.
 *
 * <p>Ratis puts the server's current term into each chunk, so a deposed leader passes for its
 * successor. It also sends its newest configuration, which a follower would keep although a later
 * leader may replace it.
 */
@NullMarked
final class SnapshotChunks {
  private SnapshotChunks() {}

  /** Runs under the server's lock. */
  @ReplacesCall(in = "LeaderProtoUtils#toInstallSnapshotRequestProtoBuilder", of = "getRaftConf")
  static RaftConfiguration committedMembers(RaftServer.Division server) {
    if (!server.getInfo().isLeader()) {
      throw new IllegalStateException("this node no longer leads");
    }
    return Configurations.lastCommitted(server);
  }
}
