package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.ReplacesCall;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import org.apache.ratis.server.impl.LeaderElection.ServerInterface;
import org.jspecify.annotations.NullMarked;

/**
 * Lets an election change the server only under the server's lock, and only while it is the current
 * election.
 *
 * <p>Ratis's election thread locks an adapter instead. So it writes its term concurrently with a
 * vote, and the loser of that race puts the older term back on disk. And a thread that is delayed
 * after it has won can make the node the leader of a later term, which it has not won.
 */
@NullMarked
final class ElectionLock {
  private ElectionLock() {}

  @ReplacesCall(in = "LeaderElection#askForVotes", of = "initElection")
  static LeaderElection.ConfAndTerm begin(
      ServerInterface adapter, LeaderElection.Phase phase, LeaderElection election)
      throws IOException {
    synchronized (server(adapter)) {
      if (!isCurrent(election)) {
        // Ratis ends the thread of an election that is closed without an error.
        throw new CancellationException("the node is no longer a candidate");
      }
      return adapter.initElection(phase);
    }
  }

  @ReplacesCall(in = "LeaderElection#askForVotes", of = "rejected")
  static void lose(
      ServerInterface adapter,
      long term,
      LeaderElection.ResultAndTerm result,
      LeaderElection election)
      throws IOException {
    synchronized (server(adapter)) {
      if (isCurrent(election)) {
        adapter.rejected(term, result);
      }
    }
  }

  @ReplacesCall(in = "LeaderElection#runImpl", of = "changeToLeader")
  static void win(ServerInterface adapter, LeaderElection election) {
    synchronized (server(adapter)) {
      if (isCurrent(election)) {
        adapter.changeToLeader();
      }
    }
  }

  /** Every change of the role closes the election, and so does every term that it did not begin. */
  @Accesses("LeaderElection#shouldRun")
  private static native boolean isCurrent(LeaderElection election);

  @Accesses("LeaderElection$ServerInterface$1#val$server")
  private static native RaftServerImpl server(ServerInterface adapter);
}
