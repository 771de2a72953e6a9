package dev.trivet.files.names;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.files.posix.Privileges;
import dev.trivet.files.queue.Futures;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.xattr.Xattrs;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes extended attributes, and keeps an access ACL consistent with the mode.
 * Thread-safe, provided that one inode has one change at a time, which the kernel ensures.
 */
public final class ExtendedAttributes {
  /** From this feature level on, the cluster checks whether an attribute exists. */
  private static final int CONDITION_LEVEL = 10;

  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final VolumeSpace space;

  public ExtendedAttributes(
      MetadataCache cache, Changes changes, OpenFiles files, VolumeSpace space) {
    this.cache = cache;
    this.changes = changes;
    this.files = files;
    this.space = space;
  }

  public Xattrs of(long inode) {
    return cache.run(() -> cache.xattrs(cache.inode(inode)));
  }

  /** Sets the access ACL, and with it the mode. */
  public void setAccessAcl(long inode, PosixAcl acl, boolean dropsSetGroupId) {
    int mode = cache.run(() -> cache.inode(inode).visibleAttributes().getMode());
    set(acl.toChange(inode, acl.modeFor(mode, dropsSetGroupId)));
  }

  /** Returns false if there is no such attribute. */
  public boolean remove(long inode, ByteString name) {
    try {
      set(SetXattr.newBuilder().setInode(inode).setName(name).setExists(true).build());
      return true;
    } catch (ErrnoException e) {
      if (e.errno() != Errno.ENODATA) {
        throw e;
      }
      return false;
    }
  }

  /** Null if the inode has none. Must be called inside a run of the cache. */
  @Nullable PosixAcl accessAcl(Inode inode) {
    return acl(cache.xattrs(inode), PosixAcl.ACCESS);
  }

  /** The chmod of an inode with this access ACL. Must be called inside a run of the cache. */
  void changeMode(Inode inode, PosixAcl acl, int mode) {
    apply(acl.withPermissions(mode).toChange(inode.number(), mode));
  }

  /** As {@link dev.trivet.files.posix.FileSystem#setXattr}. */
  public void set(SetXattr change) {
    Xattrs before = of(change.getInode());
    requireCondition(before, change);
    int growth = changed(before, change).sizeBytes() - before.sizeBytes();
    // Writing a file drops its capabilities, so they must not be committed before its content.
    OpenFile file = files.find(change.getInode());
    if (file != null && change.hasValue() && change.getName().equals(Privileges.CAPABILITIES)) {
      Futures.join(file.flush());
    }
    files.flushUnlessOwned(change.getInode());
    try {
      space.add(Math.max(0, growth), fits -> changes.make(() -> make(change, fits)));
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.NO_ENTRY && change.getExists()
          ? new ErrnoException(Errno.ENODATA)
          : e;
    }
    changes.drainIfLarge(change.getValue().size());
  }

  private Decision make(SetXattr change, boolean fits) {
    Inode inode = cache.inode(change.getInode());
    SetXattr unconditional = change.toBuilder().clearExists().build();
    if (!files.mayAccept(inode) || !changes.mayAccept(fits, inode)) {
      SetXattr proposed = changes.featureLevel() >= CONDITION_LEVEL ? change : unconditional;
      return changes.propose(Operation.newBuilder().setSetXattr(proposed), inode);
    }
    requireCondition(cache.xattrs(inode), change);
    apply(unconditional);
    return Decision.ACCEPTED;
  }

  private static void requireCondition(Xattrs before, SetXattr change) {
    boolean exists = before.get(change.getName()) != null;
    if (change.hasExists() && change.getExists() != exists) {
      throw new ErrnoException(exists ? Errno.EEXIST : Errno.ENODATA);
    }
  }

  private void apply(SetXattr change) {
    Inode inode = cache.inode(change.getInode());
    Xattrs after = changed(cache.xattrs(inode), change);
    long now = changes.now();
    // As in InodeAttributes: the cluster no longer has an inode that is removed and not open.
    if (!inode.isRemoved() || files.isOpen(inode)) {
      changes.record(Operation.newBuilder().setSetXattr(change), now, inode);
    }
    cache.setXattrs(inode, after);
    inode.update(each -> {
      each.setChangeTimeNanos(now);
      if (change.hasMode()) {
        Modes.setPermissions(each, change.getMode());
      }
    });
  }

  private static Xattrs changed(Xattrs before, SetXattr change) {
    return before.with(change.getName(), change.hasValue() ? change.getValue() : null);
  }

  private static @Nullable PosixAcl acl(Xattrs xattrs, ByteString name) {
    ByteString value = xattrs.get(name);
    return value == null ? null : PosixAcl.parse(value);
  }
}
