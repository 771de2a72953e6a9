package dev.trivet.node.bootstrap;

import dev.trivet.peer.Member;
import java.util.List;

/**
 * A node's identity, as stored in its data directory.
 *
 * <p>The incarnation is generated with the directory. A node that loses the directory is a
 * different node, even under the same name.
 *
 * @param clusterId 16 hexadecimal digits; empty until the node belongs to a cluster
 * @param founders the initial voters, including this node; empty for a node that joined later,
 *     which gets the configuration from the log
 * @param isComplete the directory has held all of a member's files, so a missing one was lost
 * @param initialFeatureLevel the level that the cluster had, or began with, when this node joined;
 *     0 if that is not known
 */
public record Identity(
    Member self,
    String clusterId,
    List<Member> founders,
    boolean isComplete,
    int initialFeatureLevel) {
  /** Without an initial feature level. */
  public Identity(Member self, String clusterId, List<Member> founders, boolean isComplete) {
    this(self, clusterId, founders, isComplete, 0);
  }

  public Identity {
    founders = List.copyOf(founders);
  }

  /** This identity, marked as having a complete data directory. */
  public Identity complete() {
    return new Identity(self, clusterId, founders, true, initialFeatureLevel);
  }

  public boolean isMember() {
    return !clusterId.isEmpty();
  }
}
