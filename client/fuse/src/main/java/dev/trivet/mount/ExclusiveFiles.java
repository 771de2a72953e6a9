package dev.trivet.mount;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.DirectoryName;
import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.posix.OpenFlags;
import dev.trivet.mount.posix.PosixAcl;
import dev.trivet.mount.shared.ExclusiveFileSystem;
import dev.trivet.mount.shared.Handover;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.xattr.Xattrs;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The file system of a mount that is its volume's only one: a facade of its {@link MountState}. */
final class ExclusiveFiles implements ExclusiveFileSystem {
  private final MountState state;
  private final MetadataCache cache;
  private final Namespace names;
  private final OpenFiles files;
  private final VolumeSpace space;
  private final ReplacedFiles replaced;
  private final boolean isReadOnly;

  ExclusiveFiles(MountState state, boolean isReadOnly) {
    this.state = state;
    this.cache = state.cache();
    this.names = state.names();
    this.files = state.files();
    this.space = state.space();
    this.replaced = new ReplacedFiles(state);
    this.isReadOnly = isReadOnly;
  }

  @Override
  public FileSystem enter() {
    return this;
  }

  @Override
  public void leave() {}

  @Override
  public void forget(long inode) {
    replaced.forget(inode);
  }

  @Override
  public long uncommittedBytes() {
    return files.uncommittedBytes();
  }

  @Override
  public boolean isCommitted() {
    return files.isCommitted();
  }

  @Override
  public void commitAll() {
    replaced.forgetAll();
    files.syncAccepted();
  }

  @Override
  public List<Long> lostWrites() {
    return files.lostWrites().elements();
  }

  @Override
  public Handover drain() {
    commitAll();
    return files.handOver();
  }

  @Override
  public void close() {
    state.close();
  }

  @Override
  public @Nullable Attributes lookup(long parent, ByteString name) {
    return names.lookup(parent, name);
  }

  @Override
  public int entrySeconds(long parent, ByteString name, @Nullable Attributes found) {
    return CACHE_SECONDS;
  }

  @Override
  public Attributes make(MakeNode node) {
    return names.make(node);
  }

  @Override
  public Attributes create(MakeNode node, OpenFlags flags) {
    Attributes existing = flags.isExclusive() ? null : lookup(node.getParent(), node.getName());
    Attributes made = existing != null ? existing : names.make(node);
    files.open(made.getInode());
    return made;
  }

  @Override
  public Attributes link(Link link) {
    return names.link(link);
  }

  @Override
  public void unlink(long parent, ByteString name) {
    names.unlink(parent, name);
  }

  @Override
  public void removeDirectory(long parent, ByteString name) {
    names.removeDirectory(parent, name);
  }

  @Override
  public void rename(Rename rename) {
    replaced.rename(rename);
  }

  @Override
  public void rename(Rename rename, MakeNode whiteout) {
    replaced.rename(rename, whiteout);
  }

  @Override
  public List<DirectoryName> list(long directory, ByteString after) {
    return cache.list(directory, after);
  }

  @Override
  public long parent(long directory) {
    return cache.run(() -> cache.parent(cache.inode(directory)));
  }

  @Override
  public @Nullable Attributes peek(long directory, DirectoryName listed) {
    return cache.<@Nullable Attributes>run(
        () -> {
          Inode inode = cache.peek(cache.inode(directory), listed);
          return inode == null ? null : inode.visibleAttributes();
        });
  }

  @Override
  public void syncDirectory(long directory) {
    if (directory == FileTypes.ROOT) {
      files.makeAllDurable();
    } else {
      files.awaitClosed(_ -> true);
      state.changes().syncJournal();
    }
  }

  @Override
  public Attributes attributes(long inode) {
    return state.attributes().get(inode);
  }

  @Override
  public Attributes setAttributes(SetAttributes change) {
    return state.attributes().set(change);
  }

  @Override
  public Xattrs xattrs(long inode) {
    return state.xattrs().of(inode);
  }

  @Override
  public void setXattr(long inode, ByteString name, ByteString value) {
    state.xattrs().set(inode, name, value);
  }

  @Override
  public void setAccessAcl(long inode, PosixAcl acl, boolean dropsSetGroupId) {
    state.xattrs().setAccessAcl(inode, acl, dropsSetGroupId);
  }

  @Override
  public boolean removeXattr(long inode, ByteString name) {
    return state.xattrs().remove(inode, name);
  }

  @Override
  public boolean open(long inode) {
    files.open(inode);
    return !files.mayCacheBeWrong(inode);
  }

  @Override
  public void close(long inode) {
    files.close(inode);
  }

  @Override
  public void read(long inode, long offset, ByteBuffer target) {
    files.require(inode).read(offset, target);
  }

  @Override
  public int write(long inode, long offset, ByteBuffer data, boolean mayBeShort) {
    OpenFile file = files.require(inode);
    int accepted = space.write(file, offset, data, mayBeShort);
    if (!mayBeShort) {
      // Mapped pages may arrive after the close, and munmap does not wait for the RELEASE.
      files.markClosed(file);
    }
    return accepted;
  }

  @Override
  public int append(long inode, ByteBuffer data) {
    long size = attributes(inode).getSizeBytes();
    if (size > FileTypes.MAX_FILE_BYTES - data.remaining()) {
      throw new ErrnoException(Errno.EFBIG);
    }
    return write(inode, size, data, true);
  }

  @Override
  public void writeFailed(long inode, boolean isLost) {
    if (isLost) {
      files.lostWrites().add(inode);
    } else {
      files.distrustCache(inode);
    }
  }

  @Override
  public void flush(long inode, Consumer<CompletableFuture<Void>> await) {
    files.flush(files.require(inode), await);
  }

  @Override
  public void orderWrites(long inode, Consumer<CompletableFuture<Void>> await) {
    await.accept(files.require(inode).flush());
  }

  @Override
  public void sync(long inode) {
    files.sync(files.require(inode));
  }

  @Override
  public void allocate(Allocate range) {
    if (range.getKeepSize() || range.getZero()) {
      state.changes().requireExtended();
    }
    space.allocate(files.require(range.getInode()), range);
  }

  @Override
  public void punchHole(PunchHole range) {
    state.changes().requireExtended();
    var _ =
        files.require(range.getInode()).propose(Operation.newBuilder().setPunchHole(range), null);
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    return files.require(inode).seek(offset, wantsHole);
  }

  @Override
  public long copy(CopyRange range) {
    state.changes().requireExtended();
    OpenFile target = files.require(range.getTargetInode());
    Futures.join(files.require(range.getSourceInode()).flush());
    return space.copy(target, range).getCopiedBytes();
  }

  @Override
  public Usage usage() {
    return space.usage();
  }

  @Override
  public void writeBackOld() {
    if (!isReadOnly) {
      space.refresh();
    }
    files.writeBackOld();
  }

  @Override
  public void syncAll() {
    files.syncAll();
  }
}
