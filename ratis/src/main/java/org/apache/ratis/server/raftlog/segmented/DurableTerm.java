package org.apache.ratis.server.raftlog.segmented;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.StorageHooks;
import java.io.IOException;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the term and the vote durable before the server's lock is released, and so before either is
 * sent.
 *
 * <p>Ratis renames its file into place without syncing the directory, and the file has no checksum.
 * After a failed write it carries on with the term in memory only. The node's own file decides, so
 * that Ratis's is only a second copy.
 */
@NullMarked
final class DurableTerm {
  private static final Logger LOG = LoggerFactory.getLogger(DurableTerm.class);

  private DurableTerm() {}

  @Replaces("SegmentedRaftLog#persistMetadata")
  static void persistTwice(SegmentedRaftLog log, RaftStorageMetadata vote) throws IOException {
    try {
      persist(log, vote);
    } catch (IOException e) {
      // A full disk has no room for a new file, but the node's own is written in place.
      LOG.warn("failed to write the second copy of the term and the vote", e);
    }
    StorageHooks.of(LogQueue.server(LogQueue.worker(log)).getStateMachine()).persistVote(vote);
  }

  @Accesses("SegmentedRaftLog#persistMetadata")
  private static native void persist(SegmentedRaftLog log, RaftStorageMetadata vote)
      throws IOException;
}
