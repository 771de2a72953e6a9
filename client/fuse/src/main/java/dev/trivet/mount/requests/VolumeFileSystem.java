package dev.trivet.mount.requests;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.caches.CacheTimes;
import dev.trivet.mount.caches.Contradictions;
import dev.trivet.mount.caches.EntryAttributes;
import dev.trivet.mount.caches.ExclusiveCache;
import dev.trivet.mount.caches.KernelListings;
import dev.trivet.mount.caches.KernelVersion;
import dev.trivet.mount.caches.LapsedPages;
import dev.trivet.mount.caches.OwnChanges;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.kernel.RequestHandler;
import dev.trivet.mount.kernel.SentEntry;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.posix.MappedPages;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.resume.LockRequest;
import dev.trivet.proto.resume.SuspendedMount;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A volume as the kernel sees it. Dispatches each request to a handler, which fills in the response
 * or throws.
 *
 * <p>A response is only sent while the session is live. That is checked last, because a result may
 * be stale once the session has ended.
 */
public final class VolumeFileSystem implements RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFileSystem.class);

  /**
   * The writes that all mounts are handling. They may be on the heap in addition to the write
   * buffer.
   */
  private static final Budget WRITE_BYTES = new Budget(Budget.heapPart(16, 48 << 20), 64 << 10);

  private final VolumeSession session;
  private final FileSystemSource source;
  private final RequestObserver observer;
  private final NameRequests names;
  private final FileRequests bytes;

  private final AttributeRequests attributes;
  private final RangeRequests ranges;
  private final XattrRequests xattrs = new XattrRequests();
  private final DirectoryRequests directories;
  private final MappedPages mapped = new MappedPages();
  private final ClearedRanges cleared = new ClearedRanges(mapped.files());
  private final Budget.Share writeBytes = WRITE_BYTES.share();
  private volatile Duration stuckLimit = RequestHandler.super.stuckLimit();

  /** Null unless the volume is shared; set before the first request. */
  private @Nullable LockRequests locks;

  /** Null if the volume is shared; set before the first request. */
  private volatile @Nullable ExclusiveCache cache;

  /** Null before the kernel is connected. */
  private volatile @Nullable LapsedPages lapsedPages;

  /** Of the previous process; they are taken on once the kernel is connected. */
  private List<LockRequest> inheritedLockRequests = List.of();

  /** The directories on which the previous process has left a caching handle open. */
  private List<Long> inheritedListings = List.of();

  /**
   * @param source of the same session
   */
  public VolumeFileSystem(VolumeSession session, FileSystemSource source) {
    this(session, source, RequestObserver.NONE);
  }

  public VolumeFileSystem(
      VolumeSession session, FileSystemSource source, RequestObserver observer) {
    this.session = session;
    this.observer = observer;
    this.source = source;
    SharedMount sharing = source instanceof SharedMount shared ? shared : null;
    this.bytes = new FileRequests(sharing, cleared);
    this.ranges = new RangeRequests(cleared, mapped.files(), KernelVersion.running());
    VolumeFiles exclusive = exclusiveFiles();
    CacheTimes times = new CacheTimes(exclusive, KernelVersion.running());
    this.attributes = new AttributeRequests(times);
    this.directories = new DirectoryRequests(times, exclusive != null);
    this.names = new NameRequests(bytes, times, sharing);
  }

  private @Nullable VolumeFiles exclusiveFiles() {
    return source instanceof VolumeFiles files && !session.isShared() ? files : null;
  }

  @Override
  public void handle(Request request) {
    if (request.opcode() != Opcode.WRITE) {
      serve(request, mapped.fetchFor(request, this::attributesIfReadable));
    } else if (awaitWriteRoom(request)) {
      try {
        serve(request, true);
      } finally {
        writeBytes.add(-request.writeSize());
      }
    }
  }

  /** Returns false if the request was abandoned first. */
  private boolean awaitWriteRoom(Request request) {
    if (writeBytes.tryAdd(request.writeSize())) {
      return true;
    }
    try {
      return writeBytes.await(request.writeSize(), () -> hasStoppedWaiting(request));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private boolean hasStoppedWaiting(Request request) {
    // While other mounts hold all the room, this one is not stuck.
    if (writeBytes.isEmpty()) {
      session.activity().waited();
    }
    return request.isAbandoned();
  }

  private @Nullable Attributes attributesIfReadable(long inode) {
    FileSystem files = source.enter();
    try {
      return files.attributes(inode);
    } catch (TrivetException | ErrnoException _) {
      // The request itself reports that.
      return null;
    } finally {
      source.leave();
    }
  }

  /**
   * @param hasMappedPages as the result of {@link MappedPages#fetchFor}
   */
  private void serve(Request request, boolean hasMappedPages) {
    FileSystem files = source.enter();
    observer.begin(request);
    bytes.begin(request);
    names.observe(request);
    try {
      respond(files, request, hasMappedPages);
    } finally {
      bytes.end(request);
      observer.end(request);
      source.leave();
    }
  }

  private void respond(FileSystem files, Request request, boolean hasMappedPages) {
    EntryAttributes guard = guardOf(request);
    long begun = guard == null ? 0 : guard.begin();
    ExclusiveCache exclusive = cache;
    long changeCount = exclusive == null ? 0 : exclusive.changes().count();
    OwnChanges.Change change = null;
    int errno;
    try {
      change = beginChange(files, request);
      errno = response(files, request, hasMappedPages) ? 0 : Errno.ENOSYS;
    } catch (TrivetException e) {
      LOG.debug("opcode {} on inode {}", request.opcode(), request.node(), e);
      errno = errno(e.code());
    } catch (ErrnoException e) {
      errno = forProgram(e.errno());
    }
    if (request.isDeferred()) {
      return;
    }
    awaitContradictions(request, errno);
    observer.responding(request, errno);
    if (errno == 0) {
      names.responding(request);
      mapped.files().succeeded(request);
    }
    if (errno == 0 && change != null) {
      change.made();
    }
    if (errno == 0 && exclusive != null) {
      exclusive.changes().responding(changeCount, request);
    }
    // EIO makes no claim about the volume that could be stale. Neither does the response to a
    // write-back of mapped pages, for which the drop of a lapsed mount's pages waits.
    boolean needsSession =
        errno != Errno.EIO
            && !Opcode.isClose(request.opcode())
            && !(request.isPageWriteBack() && !session.isOver())
            && !request.isAbandoned();
    boolean isUncertain = needsSession && !session.awaitCertain(request::isAbandoned);
    if (isUncertain) {
      request.sendError(Errno.EIO);
    } else if (errno != 0) {
      request.sendError(errno);
    } else if (guard != null) {
      guard.send(begun, SentEntry.allIn(request), request::send);
    } else {
      bytes.send(request);
    }
    if (change != null && (errno != 0 || isUncertain || request.isAbandoned())) {
      change.failed();
    }
    if (Opcode.isChange(request.opcode())
        && (errno == Errno.EIO || isUncertain || request.isAbandoned())) {
      directories.changedUnnoticed();
    }
    if (errno == 0 && (isUncertain || request.isAbandoned())) {
      mapped.files().undone(request);
      undoOpening(files, request);
    }
  }

  private void awaitContradictions(Request request, int errno) {
    if (source instanceof SharedMount shared && Contradictions.arePossible(request, errno)) {
      shared
          .files()
          .sharing()
          .awaitExpired(name -> Contradictions.contradicts(name, request, errno));
    }
  }

  /** Null unless the request changes an exclusive volume. */
  private OwnChanges.@Nullable Change beginChange(FileSystem files, Request request) {
    ExclusiveCache exclusive = cache;
    return exclusive != null && Opcode.isChange(request.opcode()) && !session.isOver()
        ? exclusive.changes().begin(files, request)
        : null;
  }

  /** Null unless the request finds attributes that another mount may change. */
  private @Nullable EntryAttributes guardOf(Request request) {
    // The hidden directory for dropping pages has a negative node id, and sets its own times.
    boolean findsEntries =
        (request.opcode() == Opcode.LOOKUP || request.opcode() == Opcode.READDIRPLUS)
            && request.node() > 0;
    return findsEntries && source instanceof SharedMount shared && !shared.isAlone()
        ? shared.entryAttributes()
        : null;
  }

  /** The kernel never closes a file whose open it saw fail. */
  private void undoOpening(FileSystem files, Request request) {
    switch (request.opcode()) {
      case Opcode.OPEN -> undoOpening(files, request.node());
      // The unsent response begins with the inode, or with the handle.
      case Opcode.CREATE, Opcode.TMPFILE -> undoOpening(files, request.replyLong(0));
      case Opcode.OPENDIR -> directories.close(request.node(), request.replyLong(0));
      default -> {}
    }
  }

  private void undoOpening(FileSystem files, long inode) {
    observer.openUndone(inode);
    files.close(inode);
  }

  /** Fills in the request's reply. Returns false if the request is not supported. */
  private boolean response(FileSystem files, Request request, boolean hasMappedPages) {
    if (session.isOver() && !Opcode.isClose(request.opcode())) {
      return false;
    }
    if (bytes.respondForPages(files, request)) {
      return true;
    }
    switch (request.opcode()) {
      case Opcode.LOOKUP -> names.lookup(files, request);
      case Opcode.MKNOD -> names.makeNode(files, request);
      case Opcode.MKDIR -> names.makeDirectory(files, request);
      case Opcode.SYMLINK -> names.makeSymbolicLink(files, request);
      case Opcode.CREATE -> names.create(files, request);
      case Opcode.TMPFILE -> names.createUnnamed(files, request);
      case Opcode.LINK -> names.link(files, request);
      case Opcode.READLINK -> names.readLink(files, request);
      case Opcode.UNLINK -> names.unlink(files, request);
      case Opcode.RMDIR -> names.removeDirectory(files, request);
      case Opcode.RENAME -> names.rename(files, request);
      case Opcode.RENAME2 -> names.renameWithFlags(files, request);
      case Opcode.GETATTR -> attributes.get(files, request);
      case Opcode.STATX -> attributes.statx(files, request);
      case Opcode.SETATTR -> attributes.set(files, request);
      case Opcode.STATFS -> attributes.space(files, request);
      case Opcode.GETXATTR -> xattrs.get(files, request);
      case Opcode.LISTXATTR -> xattrs.list(files, request);
      case Opcode.SETXATTR -> xattrs.set(files, request);
      case Opcode.REMOVEXATTR -> xattrs.remove(files, request);
      case Opcode.OPEN -> bytes.open(files, request);
      case Opcode.READ -> bytes.read(files, request);
      case Opcode.WRITE -> bytes.write(files, request);
      case Opcode.FALLOCATE -> ranges.allocate(files, request);
      case Opcode.LSEEK -> ranges.seek(files, request, hasMappedPages);
      case Opcode.COPY_FILE_RANGE -> ranges.copy(files, request);
      case Opcode.FLUSH -> {
        if (locks != null) {
          locks.beforeClose(request);
        }
        bytes.flush(files, request);
      }
      case Opcode.FSYNC -> bytes.sync(files, request);
      case Opcode.RELEASE -> bytes.release(files, request);
      case Opcode.OPENDIR -> directories.open(files, request);
      case Opcode.READDIR -> directories.read(files, request, false);
      case Opcode.READDIRPLUS -> directories.read(files, request, true);
      case Opcode.FSYNCDIR -> directories.sync(files, request);
      case Opcode.SYNCFS -> syncVolume(files, request);
      case Opcode.RELEASEDIR -> directories.release(request);
      case Opcode.GETLK -> Objects.requireNonNull(locks).test(request);
      case Opcode.SETLK -> Objects.requireNonNull(locks).set(request, false);
      case Opcode.SETLKW -> Objects.requireNonNull(locks).set(request, true);
      // Older kernels pass ENOSYS on to the program.
      case Opcode.IOCTL -> throw new ErrnoException(Errno.ENOTTY);
      case Opcode.DESTROY -> request.reply();
      // The kernel does without these and remembers it.
      default -> {
        return false;
      }
    }
    return true;
  }

  /** The kernel has written back the mapped pages before it sends this. */
  private void syncVolume(FileSystem files, Request request) {
    if (!mapped.isFetching(request)) {
      files.syncDirectory(FileTypes.ROOT);
    }
    request.reply();
  }

  @Override
  public void forget(long inode) {
    source.forget(inode);
  }

  @Override
  public boolean keepsLocks() {
    return source instanceof SharedMount;
  }

  @Override
  public void connected(KernelChannel kernel) {
    mapped.connect(kernel);
    cleared.connect(kernel);
    names.connect(kernel);
    KernelListings listings = directories.connect(kernel);
    VolumeFiles exclusive = exclusiveFiles();
    cache = exclusive == null ? null : new ExclusiveCache(kernel, session, exclusive);
    VolumeFiles files = source instanceof SharedMount shared ? shared.files() : exclusive;
    lapsedPages = files == null ? null : new LapsedPages(kernel, session, files);
    if (source instanceof SharedMount shared) {
      shared.connect(kernel);
      shared.connectListings(listings);
      locks =
          new LockRequests(
              session,
              shared,
              kernel,
              mapped,
              inode -> mapped.fetch(inode, this::attributesIfReadable));
      inheritedLockRequests.forEach(locks::start);
    }
    listings.inherit(inheritedListings);
  }

  @Override
  public void negotiated(boolean hasSetxattrFlags) {
    xattrs.negotiated(hasSetxattrFlags);
    observer.negotiated(hasSetxattrFlags);
  }

  @Override
  public boolean isStalled() {
    return session.isStalled();
  }

  @Override
  public boolean hasWaited() {
    return session.activity().poll() || !(session.isCertain() || session.isOver());
  }

  @Override
  public Duration stuckLimit() {
    return stuckLimit;
  }

  public void setStuckLimit(Duration limit) {
    stuckLimit = limit;
  }

  @Override
  public void stuck() {
    session.fence();
    expireRoot();
  }

  /** As {@link ExclusiveCache#checkSession} and {@link LapsedPages#checkSession}. */
  public void checkSession() {
    withCache(ExclusiveCache::checkSession);
    LapsedPages pages = lapsedPages;
    if (pages != null) {
      pages.checkSession();
    }
  }

  /** As {@link ExclusiveCache#expireRoot}, for a connection that is about to end. */
  public void expireRoot() {
    withCache(ExclusiveCache::expireRoot);
  }

  private void withCache(Consumer<ExclusiveCache> action) {
    ExclusiveCache exclusive = cache;
    if (exclusive != null) {
      action.accept(exclusive);
    }
  }

  /** Takes over what programs have stored through mappings, unless that takes too long. */
  public void fetchMappedPages(Duration limit) {
    if (!session.isOver()) {
      var _ =
          mapped.fetchAll().completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS).join();
    }
  }

  /** Frees the memory of open directories, when the mount has ended. */
  public void closeDirectories() {
    directories.closeAll();
  }

  /**
   * The errno that a program sees. ENOSYS is never passed to the kernel, which would stop sending
   * that request. An unavailable cluster shows as EIO, like a failed disk.
   */
  public static int errno(ErrorCode code) {
    return switch (code.errno()) {
      case Errno.ENOSYS -> Errno.EOPNOTSUPP;
      case Errno.EAGAIN, Errno.ETIMEDOUT, Errno.EHOSTUNREACH -> Errno.EIO;
      default -> forProgram(code.errno());
    };
  }

  /** A full quota shows as a full disk, which is the only error that databases recover from. */
  private static int forProgram(int errno) {
    return errno == Errno.EDQUOT ? Errno.ENOSPC : errno;
  }

  /**
   * While the session is live, writes back data that predates the previous call, and refreshes the
   * free space.
   *
   * @throws TrivetException why a file could not be stored
   */
  public void writeBackOld() {
    if (!session.isOver()) {
      run(FileSystem::writeBackOld);
    }
  }

  /** As {@link FileSystem#syncAll}. */
  public void syncAll() {
    run(FileSystem::syncAll);
  }

  /** As {@link FileSystemSource#isCommitted}. A waiter adds its lock before it stops waiting. */
  public boolean isCommitted() {
    ExclusiveCache exclusive = cache;
    // The next process would not know which names the kernel has to forget.
    return (locks == null || !locks.hasWaiters())
        && (exclusive == null || exclusive.outdatedNames().isEmpty())
        && source.isCommitted();
  }

  /** As {@link FileSystemSource#commitAll}. */
  public void commitAll() {
    source.commitAll();
    withCache(exclusive -> exclusive.outdatedNames().awaitEmpty());
  }

  /** As {@link dev.trivet.mount.shared.KernelPages#hold}. */
  public boolean holdNotifications(Duration limit) throws InterruptedException {
    return !(source instanceof SharedMount shared) || shared.pages().hold(limit);
  }

  public void releaseNotifications() {
    if (source instanceof SharedMount shared) {
      shared.pages().release();
    }
  }

  /** Describes what is open, for the process that resumes the mount. No request may follow. */
  public SuspendedMount.Builder save() {
    SuspendedMount.Builder saved =
        SuspendedMount.newBuilder()
            .addAllLostWrites(source.lostWrites())
            .addAllDirectories(directories.save());
    if (locks != null && source instanceof SharedMount shared) {
      // In this order, a lock that is granted meanwhile is in both lists instead of neither.
      saved.addAllLockRequests(locks.save()).addAllLocks(shared.files().locks().save());
    }
    return saved;
  }

  /**
   * Continues from {@link #save}. Called before the kernel is connected.
   *
   * @param base higher than all earlier handles
   */
  public void restore(SuspendedMount saved, long base, boolean distrustsPages) {
    mapped.files().assumeAll();
    directories.restore(saved.getDirectoriesList(), base);
    inheritedLockRequests = saved.getLockRequestsList();
    if (distrustsPages) {
      bytes.distrustPages();
    }
  }

  /** Takes on the open caching handles of directories. Called before the kernel is connected. */
  public void restoreListings(List<Long> directories) {
    inheritedListings = directories;
  }

  private void run(Consumer<FileSystem> action) {
    FileSystem files = source.enter();
    try {
      action.accept(files);
    } finally {
      source.leave();
    }
  }
}
