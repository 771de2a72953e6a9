package dev.trivet.state.volumes;

import static dev.trivet.posix.DelegationRules.MAX_AT_ONCE;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.DelegationRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.OfferInodes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.ReturnInodes;
import dev.trivet.proto.log.InodeRecordOrBuilder;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.OwnershipOrBuilder;
import dev.trivet.proto.sharing.StallCause;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.sharing.ChangeRecorder;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The operations with which a mount gains and gives up inodes. They do nothing for a mount that has
 * the volume to itself.
 */
final class DelegationOperations {
  /** Bounds the walk through a subtree, much of which the mount may own already. */
  private static final int MAX_VISITED = 4 * MAX_AT_ONCE;

  private DelegationOperations() {}

  static OperationResult apply(VolumeWriter volume, Operation operation) {
    OperationResult.Builder result = OperationResult.newBuilder();
    ChangeRecorder sharing = volume.sharing();
    if (sharing == null) {
      return result.build();
    }
    Delegations delegations = sharing.delegations();
    switch (operation.getKindCase()) {
      case OFFER_INODES ->
          result.addAllInodes(
              sharing.offer(candidates(volume, delegations, operation.getOfferInodes())));
      case CLAIM_INODES -> result.addAllInodes(delegations.claim());
      case RETURN_INODES -> giveBack(delegations, operation.getReturnInodes());
      default -> throw new IllegalArgumentException("unexpected " + operation.getKindCase());
    }
    return result.build();
  }

  static void giveBack(Delegations delegations, ReturnInodes operation) {
    requireFew(operation.getRangesCount(), "ranges can be returned");
    delegations.giveBack(operation.getRangesList());
  }

  /** The inodes that an offer asks for, without those that are gone, unlinked or its own. */
  private static List<Long> candidates(
      VolumeWriter volume, Delegations delegations, OfferInodes offer) {
    requireFew(offer.getInodesCount(), "inodes can be offered");
    List<Long> inodes = new ArrayList<>(offer.getInodesList());
    if (offer.getSubtree() != 0) {
      inodes.add(offer.getSubtree());
    }
    List<Long> linked = new ArrayList<>();
    for (int i = 0; i < inodes.size() && linked.size() < MAX_AT_ONCE; i++) {
      long number = inodes.get(i);
      InodeRecordOrBuilder inode = volume.peek(number);
      if (inode != null && inode.getAttributes().getLinks() != 0) {
        if (!delegations.owns(number)) {
          linked.add(number);
        }
        boolean isInSubtree = i >= offer.getInodesCount();
        if (isInSubtree
            && Modes.isDirectory(inode.getAttributes())
            && inodes.size() < MAX_VISITED
            && !delegations.isForeign(number)) {
          addChildren(volume, number, inodes);
        }
      }
    }
    return linked;
  }

  private static void addChildren(VolumeWriter volume, long directory, List<Long> inodes) {
    byte[] from = VolumeRows.pair(volume.id(), directory);
    byte[] to = VolumeRows.pair(volume.id(), directory + 1);
    try (Cursor cursor = volume.rows().scan(Table.DENTRY, from, to)) {
      while (inodes.size() < MAX_VISITED && cursor.next()) {
        inodes.add(VolumeRows.number(cursor.value()));
      }
    }
  }

  /**
   * The outcome of a command that was rejected and rolled back. If it needed another mount's inode,
   * this recalls that, which saves the caller a command.
   */
  static Outcome reject(EntryContext context, long sessionId, TrivetException rejection) {
    if (rejection.code() != ErrorCode.INODE_DELEGATED) {
      return Mutations.reject(rejection);
    }
    SessionRecord session =
        Objects.requireNonNull(VolumeQueries.session(context.rows(), sessionId));
    MountTable mounts = new MountTable(context, session.getVolumeId());
    long inode = DelegationRules.delegatedInode(rejection);
    OwnershipOrBuilder owner = mounts.delegations(sessionId).recall(inode);
    mounts.save();
    if (mounts.mount(sessionId).getCanDelegate()) {
      return Mutations.reject(rejection);
    }
    // An older mount repeats the command. It owns nothing, so no return can queue behind that.
    StallCause cause = owner == null ? null : Delegations.stallOf(owner, inode);
    if (owner != null && owner.getIsStalled()) {
      cause = StallCause.STALL_CAUSE_NO_SPACE;
    }
    // It would take an internal error for an unknown outcome, and end its session.
    return cause == null || cause == StallCause.STALL_CAUSE_UNSPECIFIED
        ? EntryContext.reject(ErrorCode.TOO_MANY_REQUESTS, ErrorCode.INODE_DELEGATED.text())
        : Mutations.reject(Delegations.stalled(cause));
  }

  static void requireFew(int count, String what) {
    if (count > MAX_AT_ONCE) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "at most " + MAX_AT_ONCE + " " + what + " at once, got " + count);
    }
  }
}
