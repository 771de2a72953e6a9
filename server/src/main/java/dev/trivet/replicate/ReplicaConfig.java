package dev.trivet.replicate;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A replica's startup configuration.
 *
 * @param dataDirectory Raft's log, votes and snapshots are in its subdirectory {@code raft}
 * @param self this node
 * @param clusterId 16 hexadecimal digits
 * @param voters the initial configuration, including this node. Empty for a node that joins an
 *     existing cluster: it neither starts elections nor votes until that cluster's leader has made
 *     it a voter. In both cases a configuration stored in the directory takes precedence
 * @param electionMin the minimum election timeout
 * @param electionMax the maximum election timeout
 * @param bindHost the host to bind the Raft port to; empty for the advertised address
 * @param trust the credentials that nodes require of each other
 * @param initialFeatureLevel the level with which the cluster was bootstrapped; 0 if not known
 * @param guard checks the calls of the Raft port
 */
public record ReplicaConfig(
    Path dataDirectory,
    Member self,
    String clusterId,
    List<Member> voters,
    Duration electionMin,
    Duration electionMax,
    String bindHost,
    PeerTrust trust,
    int initialFeatureLevel,
    RaftCallGuard guard) {

  public ReplicaConfig {
    voters = List.copyOf(voters);
    if (!clusterId.matches("[0-9a-f]{16}")) {
      throw new IllegalArgumentException(
          "a cluster's id has 16 hexadecimal digits: got '" + clusterId + "'");
    }
    if (!voters.isEmpty() && !voters.contains(self)) {
      throw new IllegalArgumentException(
          "an initial member must be an initial voter: got " + self + " and " + voters);
    }
    if (electionMin.toMillis() < 50 || electionMax.compareTo(electionMin) <= 0) {
      throw new IllegalArgumentException(
          "election time-outs are at least 50 ms, and the longer one is greater: got "
              + electionMin
              + " and "
              + electionMax);
    }
  }

  /** Whether this node is not one of the cluster's initial members. */
  public boolean isJoining() {
    return voters.isEmpty();
  }
}
