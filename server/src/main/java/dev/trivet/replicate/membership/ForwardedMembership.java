package dev.trivet.replicate.membership;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.ChangeMembersRequest;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.Membership;
import dev.trivet.replicate.read.PeerClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Membership changes on any node. The leader makes them; a follower forwards the request and then
 * waits until it has the new configuration itself.
 */
public final class ForwardedMembership implements Membership {
  private final MembershipChanges here;
  private final PeerClient peerClient;
  private final Supplier<Leadership> leadership;
  private final Supplier<CompletableFuture<Long>> barrier;

  /**
   * @param barrier completes when this node has applied everything committed before the call
   */
  public ForwardedMembership(
      MembershipChanges here,
      PeerClient peerClient,
      Supplier<Leadership> leadership,
      Supplier<CompletableFuture<Long>> barrier) {
    this.here = here;
    this.peerClient = peerClient;
    this.leadership = leadership;
    this.barrier = barrier;
  }

  @Override
  public List<Member> members() {
    return here.members();
  }

  @Override
  public List<Member> waiting() {
    return here.waiting();
  }

  @Override
  public List<Member> admitting() {
    return here.admitting();
  }

  @Override
  public CompletableFuture<Void> add(String name) {
    return change(ChangeMembersRequest.newBuilder().setAdd(name).build());
  }

  @Override
  public CompletableFuture<Void> promote(String name) {
    return change(ChangeMembersRequest.newBuilder().setPromote(name).build());
  }

  @Override
  public CompletableFuture<Void> demote(String name) {
    return change(ChangeMembersRequest.newBuilder().setDemote(name).build());
  }

  @Override
  public CompletableFuture<Void> remove(String name) {
    return change(ChangeMembersRequest.newBuilder().setRemove(name).build());
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String name) {
    return change(ChangeMembersRequest.newBuilder().setTransferLeadership(name).build());
  }

  private CompletableFuture<Void> change(ChangeMembersRequest request) {
    Leadership now = leadership.get();
    if (now.isSelf()) {
      return changeHere(request);
    }
    Member leader = now.leader();
    return leader == null
        ? CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception())
        : peerClient.changeMembers(leader, request, LONGEST_CHANGE).thenCompose(_ -> seenHere());
  }

  /**
   * Ignores a failed barrier, because the change is already made. A removed node, for example, can
   * no longer pass one.
   */
  private CompletableFuture<Void> seenHere() {
    return barrier.get().handle((_, _) -> null);
  }

  /** Makes a change that another node forwarded to this one as the leader. */
  public CompletableFuture<Void> changeHere(ChangeMembersRequest request) {
    return switch (request.getChangeCase()) {
      case ADD -> here.add(request.getAdd());
      case PROMOTE -> here.promote(request.getPromote());
      case DEMOTE -> here.demote(request.getDemote());
      case REMOVE -> here.remove(request.getRemove());
      case TRANSFER_LEADERSHIP -> here.transferLeadership(request.getTransferLeadership());
      case CHANGE_NOT_SET ->
          CompletableFuture.failedFuture(
              ErrorCode.UNIMPLEMENTED.exception("a change of the members of a later version"));
    };
  }
}
