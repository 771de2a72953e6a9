package dev.trivet.mount;

import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.posix.PosixAcl;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the attributes of inodes: stat, chmod, chown, truncate and utimens.
 *
 * <p>The kernel may send a request for an inode that was removed after the lookup. The request is
 * then served from the cache alone, as if it had come first. Thread-safe.
 */
final class InodeAttributes {
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final ExtendedAttributes xattrs;

  InodeAttributes(
      MetadataCache cache, Changes changes, OpenFiles files, ExtendedAttributes xattrs) {
    this.xattrs = xattrs;
    this.cache = cache;
    this.changes = changes;
    this.files = files;
  }

  Attributes get(long inode) {
    return cache.run(() -> cache.inode(inode).visibleAttributes());
  }

  /** A new size or modification time is ordered after all earlier writes. */
  Attributes set(SetAttributes change) {
    while (true) {
      Attributes changed = changes.<@Nullable Attributes>accept(() -> trySet(change));
      if (changed != null) {
        return changed;
      }
      OpenFile file = files.find(change.getInode());
      if (file != null) {
        Futures.join(file.flush());
      }
    }
  }

  /** Null if earlier writes have to be uploaded first. */
  private @Nullable Attributes trySet(SetAttributes requested) {
    Inode inode = cache.inode(requested.getInode());
    InodeRules.requireChangeable(inode.attributes(), requested);
    PosixAcl acl = requested.hasMode() ? xattrs.accessAcl(inode) : null;
    long now = changes.now();
    SetAttributes change = withExplicitTimes(requested, now);
    OpenFile file = files.find(inode.number());
    if (file != null && change.hasSizeBytes() && change.getSizeBytes() == 0) {
      file.discard();
    } else if (file != null && change.hasModifyTimeNanos() && !isJournaled(file)) {
      return null;
    }
    if (acl != null && acl.permissions() != (change.getMode() & 0777)) {
      xattrs.changeMode(inode, acl, change.getMode());
    }
    inode.update(each -> InodeRules.change(each, change, now));
    Operation.Builder operation = Operation.newBuilder().setSetAttributes(change);
    if (inode.isRemoved() && !files.isOpen(inode)) {
      return inode.visibleAttributes();
    }
    if (change.hasSizeBytes()) {
      files.track(inode).truncate(changes.accepted(operation, now), change.getSizeBytes());
    } else {
      changes.record(operation, now, inode);
    }
    return inode.visibleAttributes();
  }

  private static boolean isJournaled(OpenFile file) {
    return file.flush().state() == Future.State.SUCCESS;
  }

  /** So that a cluster below feature level 2 stores the same times as the cache. */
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
