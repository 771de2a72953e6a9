package dev.trivet.mount;

import static dev.trivet.mount.DelegationInvariant.ACCEPTS_ONLY_OWNED;
import static dev.trivet.mount.DelegationInvariant.OWNER_IS_ONLY_USER;
import static dev.trivet.mount.DelegationInvariant.RETURN_FOLLOWS_CHANGES;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.files.InodeRange;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.proto.sharing.ReadSharedResponse;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Follows the messages of a volume's mounts, and keeps its own account of what each owns. It shares
 * no code with the mount or the server. Thread-safe.
 */
final class DelegationMonitor {
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  private final AtomicInteger claims = new AtomicInteger();

  /** How far each live mount has received the feed. */
  private final Map<Account, Long> positions = new ConcurrentHashMap<>();

  /** How many claims were granted existing inodes. */
  int claims() {
    return claims.get();
  }

  void requireNoViolation() {
    if (!violations.isEmpty()) {
      throw new AssertionError(violations.peek());
    }
  }

  /** One mount, which sends one mutation at a time. */
  final class Account {
    private final RangeSet<Long> granted = TreeRangeSet.create();
    private final RangeSet<Long> owned = TreeRangeSet.create();
    private List<Operation> inFlight = List.of();
    private long offerPosition;
    private boolean hasEnded;

    /** From now on, no other mount needs to wait for this one. */
    synchronized void end() {
      hasEnded = true;
      positions.remove(this);
    }

    synchronized void sending(MutateRequest request, boolean isAlone) {
      inFlight = request.getOperationsList();
      RangeSet<Long> left = TreeRangeSet.create(owned);
      for (Operation operation : inFlight) {
        removeReturned(left, operation);
        if (operation.getIsDelegated() && !isAlone && !hasEnded) {
          inodesOf(operation)
              .filter(inode -> !left.contains(inode))
              .forEach(inode -> reportUnowned(operation, inode));
        }
      }
    }

    /** A return beside the queue counts from the moment at which it is sent. */
    synchronized void updating(MountUpdate update) {
      removeReturned(owned, Operation.newBuilder().setReturnInodes(update.getReturned()).build());
      update.getKeptList().forEach(inode -> grant(inode, 1));
    }

    private void reportUnowned(Operation operation, long inode) {
      violations.add(
          "%s: %s was accepted for inode %d"
              .formatted(
                  granted.contains(inode) ? RETURN_FOLLOWS_CHANGES : ACCEPTS_ONLY_OWNED,
                  operation.getKindCase(),
                  inode));
    }

    /** Called before the mount gets the response. */
    synchronized void received(Object response) {
      if (response instanceof ReadSharedResponse read) {
        received(read.getFeed());
      } else if (response instanceof LocksResponse locks && locks.hasFeed()) {
        received(locks.getFeed());
      } else if (response instanceof ChangeFeed feed && !hasEnded) {
        positions.merge(this, feed.getPosition(), Math::max);
      } else if (response instanceof MutateResponse committed && !hasEnded) {
        for (int i = 0; i < Math.min(inFlight.size(), committed.getResultsCount()); i++) {
          committed(inFlight.get(i), committed.getResults(i), committed.getOwnChange());
        }
      }
    }

    private void committed(Operation operation, OperationResult result, OwnChange change) {
      removeReturned(owned, operation);
      if (operation.hasOfferInodes()) {
        offerPosition = change.getIsPrivate() ? 0 : change.getChange().getPosition();
        return;
      }
      if (operation.getReserveInodes().getDelegate() && result.getFirstInode() != 0) {
        grant(result.getFirstInode(), operation.getReserveInodes().getCount());
      }
      result.getInodesList().forEach(inode -> grant(inode, 1));
      if (operation.hasClaimInodes() && result.getInodesCount() > 0) {
        claims.incrementAndGet();
        if (positions.entrySet().stream()
            .anyMatch(other -> other.getKey() != this && other.getValue() < offerPosition)) {
          violations.add(
              "%s: inodes %s were granted before another mount had received their offer"
                  .formatted(OWNER_IS_ONLY_USER, result.getInodesList()));
        }
      }
    }

    private void grant(long first, long count) {
      granted.add(Range.closedOpen(first, first + count));
      owned.add(Range.closedOpen(first, first + count));
    }
  }

  private static void removeReturned(RangeSet<Long> inodes, Operation operation) {
    for (InodeRange range : operation.getReturnInodes().getRangesList()) {
      inodes.remove(Range.closedOpen(range.getStart(), range.getEnd()));
    }
  }

  /** The inodes that an operation names by number. The server also checks those behind names. */
  private static Stream<Long> inodesOf(Operation operation) {
    return Stream.of(
            operation.getMakeNode().getParent(),
            operation.getMakeNode().getInode(),
            operation.getUnlink().getParent(),
            operation.getRemoveDirectory().getParent(),
            operation.getRename().getOldParent(),
            operation.getRename().getNewParent(),
            operation.getLink().getParent(),
            operation.getLink().getInode(),
            operation.getSetAttributes().getInode(),
            operation.getWrite().getInode(),
            operation.getRelease().getInode())
        .filter(inode -> inode != 0);
  }
}
