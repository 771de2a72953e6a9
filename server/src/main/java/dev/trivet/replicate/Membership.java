package dev.trivet.replicate;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The cluster's members. The leader makes changes one at a time, and other nodes forward them to
 * it. When a change's future completes, the change is in effect and known to this node.
 */
public interface Membership {
  /** A new member is added once it has caught up, which takes minutes with many gigabytes. */
  Duration LONGEST_CHANGE = Duration.ofHours(1);

  /** The members of the current configuration. */
  List<Member> members();

  /** The members that vote. */
  default List<Member> voters() {
    return members().stream().filter(member -> member.role() == Member.Role.VOTER).toList();
  }

  /** Nodes that have recently asked to join and are not members yet. */
  List<Member> waiting();

  /**
   * The node that this leader is adding and that is still catching up. Empty at other times and on
   * other nodes.
   */
  List<Member> admitting();

  /**
   * Adds a waiting node as a learner. A member with the same name and a different incarnation is
   * removed in the same change.
   */
  CompletableFuture<Void> add(String name);

  /** Promotes a learner to voter. Fails with {@code LEARNER_NOT_READY} until it has caught up. */
  CompletableFuture<Void> promote(String name);

  /** Makes a voter other than the leader a learner. */
  default CompletableFuture<Void> demote(String name) {
    return CompletableFuture.failedFuture(ErrorCode.UNIMPLEMENTED.exception());
  }

  CompletableFuture<Void> remove(String name);

  CompletableFuture<Void> transferLeadership(String name);
}
