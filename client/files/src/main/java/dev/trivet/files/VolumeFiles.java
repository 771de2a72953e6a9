package dev.trivet.files;

import static java.util.Objects.requireNonNull;
import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.Listing;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.names.CreateRace;
import dev.trivet.files.names.Namespace;
import dev.trivet.files.names.ReplacedFiles;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.files.sharing.SharedVolume;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.xattr.Xattrs;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file system of a mount, on an exclusive or a shared volume: a facade of its {@link
 * MountState}. A result counts only if the session is certainly live after the call.
 */
public final class VolumeFiles implements FileSystem, FileSystemSource {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFiles.class);
  private static final int OWNER_READS = 0400;
  private static final int OWNER_WRITES = 0200;

  private final MountState state;
  private final MetadataCache cache;
  private final Namespace names;
  private final OpenFiles files;
  private final VolumeSpace space;
  private final ReplacedFiles replaced;
  private final Ownership ownership;
  private final @Nullable SharedVolume sharing;

  /** On a shared volume, the caller must then join or resume through {@link #sharing}. */
  public VolumeFiles(MountState state) {
    this.state = state;
    this.cache = state.cache();
    this.names = state.names();
    this.files = state.files();
    this.space = state.space();
    this.ownership = state.changes().ownership();
    this.sharing = state.sharing();
    this.replaced = new ReplacedFiles(names, state.attributes(), files, ownership);
  }

  /** Starts the file system of a session, and joins the other mounts of a shared volume. Blocks. */
  public static VolumeFiles open(
      VolumeSession session, MountState.Settings settings, FrontEnd frontEnd) {
    VolumeFiles opened = new VolumeFiles(MountState.open(session, settings));
    try {
      if (session.isShared()) {
        opened.sharing().join(frontEnd, SessionRetries.PATIENCE);
      }
      return opened;
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  /** Only for a shared volume. */
  public SharedVolume sharing() {
    return requireNonNull(sharing, "the volume is not shared");
  }

  /** Only for a shared volume. */
  public FileLocks locks() {
    return sharing().locks();
  }

  public OpenFiles openFiles() {
    return files;
  }

  /** Whether the mount owns the whole volume. */
  public boolean isAlone() {
    return ownership.ownsAll();
  }

  /** Whether the mount changes an inode without asking the cluster. */
  public boolean owns(long inode) {
    return ownership.owns(inode);
  }

  /** Only after the session has ended, and before {@link #close}. */
  public SessionOutcome outcome() {
    return SessionOutcome.of(state);
  }

  /**
   * Whether only a further call can change attributes that a call has returned. A commit corrects
   * the number of blocks, and a failed write-back the size.
   */
  public boolean isFinal(Attributes returned) {
    if (!Modes.isRegular(returned)) {
      return true;
    }
    synchronized (cache) {
      OpenFile file = files.find(returned.getInode());
      return (file == null || file.isClean()) && cache.hasAttributes(returned);
    }
  }

  /** As {@link MetadataCache#lookUpCached}. */
  public @Nullable Attributes lookUpCached(long parent, ByteString name) {
    return cache.lookUpCached(parent, name);
  }

  @Override
  public FileSystem enter() {
    return this;
  }

  @Override
  public void leave() {
    if (sharing != null) {
      sharing.responded();
    }
  }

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
    return (sharing == null || sharing.locks().isEmpty()) && files.isCommitted();
  }

  @Override
  public void commitAll() {
    replaced.forgetAll();
    files.syncAccepted();
    if (sharing != null) {
      sharing.returnAll();
    }
  }

  @Override
  public List<Long> lostWrites() {
    return files.lostWrites().elements();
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
    return sharing == null || sharing.leaseName(parent, name, found) ? CACHE_SECONDS : 0;
  }

  /**
   * The kernel ignores a notification for an inode that it does not know yet, so another mount's
   * change that overtakes the response would go unnoticed. The front end may allow more if it
   * guards against that.
   */
  @Override
  public int entryAttributeSeconds() {
    return isAlone() ? CACHE_SECONDS : 0;
  }

  @Override
  public Attributes make(MakeNode node) {
    return names.make(node);
  }

  @Override
  public Attributes create(MakeNode node, OpenFlags flags) {
    CreateRace race = names.createRace(node);
    while (true) {
      Attributes existing = flags.isExclusive() ? null : race.findExisting();
      if (existing != null) {
        return openExisting(existing, node.getUid(), flags);
      }
      try {
        Attributes made = names.makeOpen(node, flags.writes());
        if (sharing != null) {
          sharing.created(made.getInode(), node.getParent());
        }
        return made;
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.ENTRY_EXISTS || flags.isExclusive() || sharing == null) {
          throw e;
        }
      } catch (ErrnoException e) {
        if (e.errno() != Errno.EEXIST || flags.isExclusive()) {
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
    boolean isPlain = Modes.isRegular(file) && (file.getMode() & 06000) == 0;
    if (sharing != null
        && (!isPlain || file.getUid() != uid || (file.getMode() & needed) != needed)) {
      throw new ErrnoException(Errno.ESTALE);
    }
    long inode = file.getInode();
    files.open(inode);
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
    if (sharing != null && sharing.isReplacedOften(link.getParent(), link.getName())) {
      sharing.release(link.getInode());
    }
    return names.link(link);
  }

  @Override
  public void unlink(long parent, ByteString name) {
    beforeRemoval(parent, name);
    names.unlink(parent, name);
  }

  @Override
  public void removeDirectory(long parent, ByteString name) {
    beforeRemoval(parent, name);
    names.removeDirectory(parent, name);
  }

  private void beforeRemoval(long parent, ByteString name) {
    if (sharing != null) {
      sharing.beforeRemoval(parent, name);
    }
  }

  @Override
  public void rename(Rename rename) {
    beforeRename(rename);
    replaced.rename(rename);
  }

  @Override
  public void rename(Rename rename, MakeNode whiteout) {
    beforeRename(rename);
    replaced.rename(rename, whiteout);
  }

  private void beforeRename(Rename rename) {
    if (sharing == null) {
      return;
    }
    if (sharing.isReplacedOften(rename.getNewParent(), rename.getNewName())) {
      release(rename.getOldParent(), rename.getOldName());
    }
    if (rename.getFlags() == NameRules.EXCHANGE
        && sharing.isReplacedOften(rename.getOldParent(), rename.getOldName())) {
      release(rename.getNewParent(), rename.getNewName());
    }
    sharing.beforeRename(rename);
  }

  private void release(long parent, ByteString name) {
    Attributes moved = lookup(parent, name);
    if (moved != null) {
      sharing().release(moved.getInode());
    }
  }

  @Override
  public Listing.Source names(long directory) {
    return cache.names(directory);
  }

  @Override
  public long parent(long directory) {
    return cache.run(() -> cache.parent(cache.reference(directory)));
  }

  @Override
  public @Nullable Attributes peek(long directory, DirectoryName listed) {
    return cache.<@Nullable Attributes>run(() -> {
      Inode inode = cache.peek(cache.reference(directory), listed);
      return inode == null ? null : inode.visibleAttributes();
    });
  }

  @Override
  public void syncDirectory(long directory) {
    if (directory == InodeRules.ROOT) {
      files.makeAllDurable();
    } else {
      files.flushUnowned();
      files.awaitClosed(_ -> true);
      state.changes().syncQueue();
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
  public void setXattr(SetXattr change) {
    state.xattrs().set(change);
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
    return write(inode, OpenFile.APPEND, data, true);
  }

  @Override
  public void writeFailed(long inode, boolean isLost) {
    if (isLost) {
      if (!files.lostWrites().contains(inode)) {
        // Nothing else may report this: a program need not call msync.
        LOG.error(
            getMarker("VolumeFiles.mapped-stores-lost"),
            "stores into a mapping of inode {} of volume {} are lost; check its quota and the free space",
            inode,
            state.changes().store().cluster().volumeName());
      }
      files.lostWrites().add(inode);
    } else {
      files.distrustCache(inode);
    }
  }

  @Override
  public void flush(long inode, Consumer<CompletableFuture<Void>> await) {
    OpenFile file = files.require(inode);
    file.mayLackDescriptor = true;
    files.flush(file, await);
    if (sharing != null && file.isQueued()) {
      sharing.flushed(inode);
    }
  }

  /**
   * Does what a close does, for mapped pages that may have outlived the last descriptor. No close
   * follows them, and another mount may open the file as soon as munmap has returned.
   */
  public void flushIfClosed(long inode, Consumer<CompletableFuture<Void>> await) {
    OpenFile file = files.require(inode);
    if (file.mayLackDescriptor && !ownership.owns(inode)) {
      files.flush(file, await);
    }
  }

  /** As {@link SharedVolume#awaitFirstContent}, unless the file has content or is open here. */
  public void awaitFirstContent(long inode) {
    if (sharing != null
        && !ownership.ownsAll()
        && sharing.mayBeUnwritten(inode)
        && files.find(inode) == null
        && attributes(inode).getSizeBytes() == 0) {
      sharing.awaitFirstContent(inode);
    }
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
    space.allocate(files.require(range.getInode()), range);
  }

  @Override
  public void punchHole(PunchHole range) {
    OpenFile file = files.require(range.getInode());
    file.decide(Operation.newBuilder().setPunchHole(range), null, file);
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    return files.require(inode).seek(offset, wantsHole);
  }

  @Override
  public long copy(CopyRange range) {
    OpenFile target = files.require(range.getTargetInode());
    OpenFile source = files.require(range.getSourceInode());
    Futures.join(source.flush());
    return space.copy(source, target, range).getCopiedBytes();
  }

  @Override
  public Usage usage() {
    return space.usage();
  }

  @Override
  public void writeBackOld() {
    if (!state.changes().store().cluster().isReadOnly()) {
      space.refresh();
    }
    files.writeBackOld();
  }

  @Override
  public void syncAll() {
    files.syncAll();
  }
}
