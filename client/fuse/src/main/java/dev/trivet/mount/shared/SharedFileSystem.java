package dev.trivet.mount.shared;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.cache.DirectoryName;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.posix.OpenFlags;
import dev.trivet.mount.posix.PosixAcl;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.RemoveDirectory;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Unlink;
import dev.trivet.xattr.Xattrs;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The file system of a mount that is not alone. The cluster decides each change, and the call waits
 * until the other mounts have seen it. For a file's creation and content, its close does the
 * waiting.
 */
final class SharedFileSystem implements FileSystem {
  private static final int OWNER_READS = 0400;
  private static final int OWNER_WRITES = 0200;
  private static final int PRIVATE_INODES_LEVEL = 5;

  /** The parts that outlive a change of mode. */
  record Parts(
      SharedSession session,
      ChangeFollower follower,
      EntryLeases leases,
      FileTable files,
      MetadataReader metadata,
      Committer committer) {}

  private final SharedSession session;
  private final ChangeFollower follower;
  private final EntryLeases leases;
  private final FileTable files;
  private final MetadataReader metadata;
  private final Committer committer;
  private final SharedSpace space;
  private final FileData data;

  SharedFileSystem(Parts parts) {
    this.session = parts.session();
    this.follower = parts.follower();
    this.leases = parts.leases();
    this.files = parts.files();
    this.metadata = parts.metadata();
    this.committer = parts.committer();
    this.space = new SharedSpace(session, follower, files);
    this.data = new FileData(session, files, metadata, committer, space);
  }

  FileData data() {
    return data;
  }

  /** Takes over the open files of an exclusive file system. */
  void takeOver(Handover handover) {
    space.reset();
    files.takeOver(handover);
  }

  @Override
  public @Nullable Attributes lookup(long parent, ByteString name) {
    NameRules.requireLength(name);
    return visible(metadata.lookup(parent, name));
  }

  private @Nullable Attributes visible(@Nullable Attributes stored) {
    return stored == null || files.find(stored.getInode()) == null
        ? stored
        : data.attributes(stored.getInode());
  }

  @Override
  public int entrySeconds(long parent, ByteString name, @Nullable Attributes found) {
    return found != null && leases.grant(parent, name, found, committer.now()) ? CACHE_SECONDS : 0;
  }

  /**
   * The kernel ignores a notification for an inode that it does not know yet, so a change that
   * overtakes the response would go unnoticed.
   */
  @Override
  public int entryAttributeSeconds() {
    return 0;
  }

  @Override
  public Attributes make(MakeNode node) {
    Attributes made = commitNode(node);
    if (node.getUnnamed()) {
      files.open(made.getInode()).isLinkable = true;
      files.orphaned(made.getInode(), committer.lastPosition());
    } else {
      committer.awaitSeen();
    }
    return made;
  }

  private Attributes commitNode(MakeNode node) {
    space.requireDisks(0);
    MakeNode.Builder make =
        node.toBuilder().setMayBePrivate(session.featureLevel() >= PRIVATE_INODES_LEVEL);
    return committer.commit(Operation.newBuilder().setMakeNode(make)).getAttributes();
  }

  @Override
  public Attributes create(MakeNode node, OpenFlags flags) {
    while (true) {
      Attributes existing = flags.isExclusive() ? null : lookup(node.getParent(), node.getName());
      if (existing != null) {
        return openExisting(existing, node.getUid(), flags);
      }
      try {
        Attributes made = commitNode(node);
        if (!flags.writes()) {
          committer.awaitSeen();
        }
        var _ = open(made.getInode());
        SharedFile file = files.require(made.getInode());
        file.position = committer.lastPosition();
        file.isNew = flags.writes();
        return made;
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.ENTRY_EXISTS || flags.isExclusive()) {
          throw e;
        }
      }
    }
  }

  /**
   * Another mount has created the file since the kernel's lookup. The kernel takes it for new, and
   * neither checks permissions nor truncates. ESTALE makes it start again, but only once, so the
   * plain cases are handled here.
   */
  private Attributes openExisting(Attributes file, int uid, OpenFlags flags) {
    int needed =
        (flags.reads() ? OWNER_READS : 0)
            | (flags.writes() || flags.truncates() ? OWNER_WRITES : 0);
    boolean isPlain = FileTypes.isRegular(file) && (file.getMode() & 06000) == 0;
    if (!isPlain || file.getUid() != uid || (file.getMode() & needed) != needed) {
      throw new ErrnoException(Errno.ESTALE);
    }
    long inode = file.getInode();
    var _ = open(inode);
    try {
      return flags.truncates()
          ? setAttributes(SetAttributes.newBuilder().setInode(inode).setSizeBytes(0).build())
          : file;
    } catch (RuntimeException e) {
      close(inode);
      throw e;
    }
  }

  @Override
  public Attributes link(Link link) {
    space.requireDisks(0);
    SharedFile file = files.find(link.getInode());
    boolean isUnnamed = file != null && file.isLinkable;
    long before = follower.applied();
    Operation.Builder operation =
        Operation.newBuilder().setLink(link.toBuilder().setAllowUnnamed(isUnnamed));
    Attributes linked =
        data.afterWrites(link.getInode(), () -> committer.commit(operation)).getAttributes();
    if (file != null && isUnnamed) {
      files.linked(file, before);
    }
    committer.awaitSeen();
    return linked;
  }

  @Override
  public void unlink(long parent, ByteString name) {
    Unlink.Builder unlink = Unlink.newBuilder().setParent(parent).setName(name);
    var _ = committer.publish(Operation.newBuilder().setUnlink(unlink));
  }

  @Override
  public void removeDirectory(long parent, ByteString name) {
    RemoveDirectory.Builder removal = RemoveDirectory.newBuilder().setParent(parent).setName(name);
    var _ = committer.publish(Operation.newBuilder().setRemoveDirectory(removal));
  }

  @Override
  public void rename(Rename rename) {
    publishAfterWrites(prepareRename(rename), Operation.newBuilder().setRename(rename));
  }

  @Override
  public void rename(Rename rename, MakeNode whiteout) {
    space.requireDisks(0);
    long moved = prepareRename(rename);
    long now = committer.now();
    List<Operation> both =
        List.of(
            Operation.newBuilder().setRename(rename).setTimeNanos(now).build(),
            Operation.newBuilder().setMakeNode(whiteout).setTimeNanos(now).build());
    var _ = data.afterWrites(moved, () -> committer.commit(both, null));
    committer.awaitSeen();
  }

  /**
   * What moves is written back first, so that a new name never refers to partial content.
   *
   * @return the moved inode, which the caller must still write back; 0 if there is none
   */
  private long prepareRename(Rename rename) {
    Attributes moved = metadata.lookup(rename.getOldParent(), rename.getOldName());
    boolean isExchange = (rename.getFlags() & NameRules.EXCHANGE) != 0;
    if (isExchange || (moved != null && Modes.isDirectory(moved))) {
      data.flushAll();
    }
    return moved == null ? 0 : moved.getInode();
  }

  private OperationResult publishAfterWrites(long inode, Operation.Builder operation) {
    OperationResult result = data.afterWrites(inode, () -> committer.commit(operation));
    committer.awaitSeen();
    return result;
  }

  @Override
  public List<DirectoryName> list(long directory, ByteString after) {
    return metadata.page(directory, after).names();
  }

  @Override
  public long parent(long directory) {
    return metadata.page(directory, ByteString.EMPTY).parent();
  }

  @Override
  public @Nullable Attributes peek(long directory, DirectoryName listed) {
    return visible(metadata.peek(directory, listed));
  }

  /** Covers all files: the kernel reports a file's last close only after it has returned. */
  @Override
  public void syncDirectory(long directory) {
    syncAll();
  }

  @Override
  public Attributes attributes(long inode) {
    return data.attributes(inode);
  }

  @Override
  public Attributes setAttributes(SetAttributes change) {
    long inode = change.getInode();
    SharedFile file = files.find(inode);
    if (file != null && change.hasSizeBytes() && change.getSizeBytes() == 0) {
      var _ = file.inOrder(file::discard);
    }
    long now = committer.now();
    List<Operation> operations = new ArrayList<>();
    ByteString stored = change.hasMode() ? xattrs(inode).get(PosixAcl.ACCESS) : null;
    PosixAcl acl = stored == null ? null : PosixAcl.parse(stored);
    Modes.requirePermissions(change.getMode());
    if (file != null
        && acl == null
        && !change.hasSizeBytes()
        && file.bufferAttributes(change, FileData.WRITE_BACK_DELAY)) {
      return attributes(inode);
    }
    if (acl != null) {
      SetXattr aclChange = acl.withPermissions(change.getMode()).toChange(inode, change.getMode());
      operations.add(Operation.newBuilder().setSetXattr(aclChange).setTimeNanos(now).build());
    }
    operations.add(Operation.newBuilder().setSetAttributes(change).setTimeNanos(now).build());
    var _ = data.afterWrites(inode, () -> committer.commit(operations, null));
    committer.awaitSeen();
    return attributes(inode);
  }

  @Override
  public Xattrs xattrs(long inode) {
    return metadata.xattrs(inode);
  }

  @Override
  public void setXattr(long inode, ByteString name, ByteString value) {
    space.requireDisks(value.size());
    change(SetXattr.newBuilder().setInode(inode).setName(name).setValue(value).build());
  }

  @Override
  public void setAccessAcl(long inode, PosixAcl acl, boolean dropsSetGroupId) {
    change(acl.toChange(inode, acl.modeFor(attributes(inode).getMode(), dropsSetGroupId)));
  }

  @Override
  public boolean removeXattr(long inode, ByteString name) {
    if (xattrs(inode).get(name) == null) {
      return false;
    }
    change(SetXattr.newBuilder().setInode(inode).setName(name).build());
    return true;
  }

  private void change(SetXattr change) {
    publishAfterWrites(change.getInode(), Operation.newBuilder().setSetXattr(change));
  }

  /** The handle is added first, so that the file cannot be released after the check. */
  @Override
  public boolean open(long inode) {
    var _ = files.open(inode);
    try {
      if (metadata.attributes(inode).getLinks() == 0 && !files.isKept(inode)) {
        throw new ErrnoException(Errno.ESTALE);
      }
    } catch (RuntimeException e) {
      files.close(inode);
      throw e;
    }
    return !files.lostWrites().contains(inode);
  }

  @Override
  public void close(long inode) {
    files.close(inode);
  }

  @Override
  public void read(long inode, long offset, ByteBuffer target) {
    data.read(inode, offset, target);
  }

  @Override
  public int write(long inode, long offset, ByteBuffer bytes, boolean mayBeShort) {
    int length = bytes.remaining();
    data.write(inode, offset, bytes);
    return length;
  }

  @Override
  public int append(long inode, ByteBuffer bytes) {
    int length = bytes.remaining();
    data.append(inode, bytes);
    return length;
  }

  @Override
  public void writeFailed(long inode, boolean isLost) {
    if (isLost) {
      files.lostWrites().add(inode);
    }
  }

  @Override
  public void flush(long inode, Consumer<CompletableFuture<Void>> await) {
    publish(files.require(inode));
  }

  @Override
  public void orderWrites(long inode, Consumer<CompletableFuture<Void>> await) {
    files.require(inode).commit();
  }

  @Override
  public void sync(long inode) {
    publish(files.require(inode));
    files.requireNothingLost(inode);
  }

  private void publish(SharedFile file) {
    file.commit();
    follower.awaitSeenByOthers(file.position);
  }

  @Override
  public void allocate(Allocate range) {
    space.requireDisks(range.getLength());
    publishAfterWrites(range.getInode(), Operation.newBuilder().setAllocate(range));
  }

  @Override
  public void punchHole(PunchHole range) {
    publishAfterWrites(range.getInode(), Operation.newBuilder().setPunchHole(range));
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    files.require(inode).commit();
    Attributes known = metadata.attributes(inode);
    if (FileTypes.isDense(known)) {
      return wantsHole ? known.getSizeBytes() : offset;
    }
    return session.seek(inode, offset, wantsHole);
  }

  @Override
  public long copy(CopyRange range) {
    space.requireDisks(0);
    files.require(range.getSourceInode()).commit();
    Operation.Builder operation = Operation.newBuilder().setCopyRange(range);
    return data.afterWrites(range.getTargetInode(), () -> committer.commit(operation))
        .getCopiedBytes();
  }

  @Override
  public Usage usage() {
    return space.usage();
  }

  /** Data is written back sooner by {@link FileData#flushDue}. */
  @Override
  public void writeBackOld() {
    space.reset();
  }

  @Override
  public void syncAll() {
    data.flushAll();
  }
}
