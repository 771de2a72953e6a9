package dev.trivet.files.names;

import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.queue.QueuedChange;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the attributes of inodes: stat, chmod, chown, truncate and utimens.
 *
 * <p>The kernel may send a request for an inode that was removed after the lookup. The request is
 * then served from the cache alone, as if it had come first. Thread-safe.
 */
public final class InodeAttributes {
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final ExtendedAttributes xattrs;

  public InodeAttributes(
      MetadataCache cache, Changes changes, OpenFiles files, ExtendedAttributes xattrs) {
    this.xattrs = xattrs;
    this.cache = cache;
    this.changes = changes;
    this.files = files;
  }

  public Attributes get(long inode) {
    return cache.run(() -> cache.inode(inode).visibleAttributes());
  }

  /** A new size or modification time is ordered after all earlier writes. */
  public Attributes set(SetAttributes change) {
    long inode = change.getInode();
    OpenFile file = changes.ownership().owns(inode) ? null : files.find(inode);
    if (file != null && cache.run(() -> tryBuffer(file, change))) {
      return get(inode);
    }
    if (file != null && trySetAfterWrites(file, change)) {
      return get(inode);
    }
    // Emptying a file must work even if its writes cannot be stored.
    if (file != null && (!empties(change) || file.hasBufferedAttributes())) {
      Futures.join(file.flush());
    }
    Decision decision = changes.decide(() -> trySet(change));
    if (!decision.isProposed()) {
      return decision.result().getAttributes();
    }
    changes.awaitSeen(decision.used());
    return get(inode);
  }

  /** Lets a change share the command of the file's buffered writes. Returns false if it cannot. */
  private boolean trySetAfterWrites(OpenFile file, SetAttributes change) {
    if (empties(change) || change.hasMode() || file.isQueued()) {
      return false;
    }
    Operation operation = changes.proposed(Operation.newBuilder().setSetAttributes(change));
    CompletableFuture<Void> committed =
        cache.<@Nullable CompletableFuture<Void>>run(() -> {
          InodeRules.requireChangeable(cache.inode(change.getInode()).attributes(), change);
          return file.flushWith(operation);
        });
    if (committed == null) {
      return false;
    }
    changes.sendFor(committed);
    Futures.join(committed);
    changes.awaitCommit(file.proposedSequence());
    changes.awaitSeen(List.of(change.getInode()));
    return true;
  }

  private static boolean empties(SetAttributes change) {
    return change.hasSizeBytes() && change.getSizeBytes() == 0;
  }

  private boolean tryBuffer(OpenFile file, SetAttributes change) {
    Inode inode = cache.inode(change.getInode());
    InodeRules.requireChangeable(inode.attributes(), change);
    long now = changes.now();
    return !change.hasSizeBytes()
        && (!change.hasMode() || xattrs.accessAcl(inode) == null)
        && file.bufferAttributes(withExplicitTimes(change, now), now);
  }

  private Decision propose(Inode inode, SetAttributes change, @Nullable PosixAcl acl) {
    List<Operation> operations = new ArrayList<>(2);
    if (acl != null) {
      SetXattr aclChange =
          acl.withPermissions(change.getMode()).toChange(inode.number(), change.getMode());
      operations.add(changes.proposed(Operation.newBuilder().setSetXattr(aclChange)));
    }
    operations.add(changes.proposed(Operation.newBuilder().setSetAttributes(change)));
    OpenFile file = files.find(inode.number());
    return file != null && empties(change) && !file.isQueued()
        ? file.proposeEmptying(operations)
        : changes.propose(operations, null, QueuedChange.Listener.NONE, inode);
  }

  private Decision trySet(SetAttributes requested) {
    Inode inode = cache.inode(requested.getInode());
    boolean isOwned = files.mayAccept(inode);
    InodeRules.requireChangeable(inode.attributes(), requested);
    PosixAcl acl = requested.hasMode() ? xattrs.accessAcl(inode) : null;
    if (!isOwned) {
      return propose(inode, requested, acl);
    }
    long now = changes.now();
    SetAttributes change = withExplicitTimes(requested, now);
    OpenFile file = files.find(inode.number());
    if (file != null && empties(change)) {
      file.discard();
    } else if (file != null && change.hasModifyTimeNanos() && !isQueued(file)) {
      throw MetadataCache.retryAfter(() -> Futures.join(file.flush()));
    }
    if (acl != null && acl.permissions() != (change.getMode() & 0777)) {
      xattrs.changeMode(inode, acl, change.getMode());
    }
    inode.update(each -> InodeRules.change(each, change, now));
    Operation.Builder operation = Operation.newBuilder().setSetAttributes(change);
    if (inode.isRemoved() && !files.isOpen(inode)) {
      return Decision.accepted(inode.visibleAttributes());
    }
    if (change.hasSizeBytes()) {
      files.track(inode).truncate(changes.accepted(operation, now), change.getSizeBytes());
    } else {
      changes.record(operation, now, inode);
    }
    return Decision.accepted(inode.visibleAttributes());
  }

  private static boolean isQueued(OpenFile file) {
    return file.flush().state() == Future.State.SUCCESS;
  }

  /** So that the cluster stores the same times as the cache. */
  private static SetAttributes withExplicitTimes(SetAttributes change, long now) {
    SetAttributes.Builder explicit = change.toBuilder().clearAccessTimeNow().clearModifyTimeNow();
    if (change.getAccessTimeNow()) {
      explicit.setAccessTimeNanos(now);
    }
    if (change.getModifyTimeNow() || (change.hasSizeBytes() && !change.hasModifyTimeNanos())) {
      explicit.setModifyTimeNanos(now);
    }
    return explicit.build();
  }
}
