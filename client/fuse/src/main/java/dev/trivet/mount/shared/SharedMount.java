package dev.trivet.mount.shared;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.kernel.KernelCache;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.FileSystemSource;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.MountUpdate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mount of a shared volume, which switches between two file systems: an exclusive one while no
 * other mount exists, and a shared one otherwise. It switches between requests, with everything
 * committed. A new mount waits until the one that was alone has switched. Thread-safe.
 */
public final class SharedMount implements FileSystemSource {
  private static final Logger LOG = LoggerFactory.getLogger(SharedMount.class);

  /** A running request may depend on one that waits behind the switch, so a switch must give up. */
  private static final Duration SWITCH_WAIT = Duration.ofMillis(500);

  private static final Duration SWITCH_RETRY = Duration.ofMillis(500);
  private static final Duration ACKNOWLEDGE_INTERVAL = Duration.ofMillis(5);

  /**
   * The limits and the clock of a mount.
   *
   * @param cacheBytes the limit of the metadata cache
   * @param joinLimit how long to wait for a mount that is alone
   */
  public record Settings(long cacheBytes, Duration joinLimit, Clock clock) {}

  /**
   * What a mount inherits from the process that served it before.
   *
   * @param base higher than every number that was given to an update or a handle
   * @param openFiles finds the open files in the given file system
   */
  public record Resumption(
      long base, Function<FileSystem, Handover> openFiles, List<SavedLock> locks) {}

  private interface Task {
    void run() throws InterruptedException;
  }

  private final SharedSession session;
  private final SharedCache cache;
  private final EntryLeases leases;
  private final FileTable files;
  private final KernelPages pages;
  private final MappedWrites mapped;
  private final ChangeFollower follower;
  private final Acknowledger acknowledger;
  private final Committer committer;
  private final SharedFileSystem shared;
  private final SharedLocks locks;

  /** Requests hold the read lock, and a switch the write lock. */
  private final ReentrantReadWriteLock mode = new ReentrantReadWriteLock();

  /** Null unless this mount is alone. */
  private volatile @Nullable ExclusiveFileSystem exclusive;

  /** Confined to the thread that switches. */
  private long nextSwitchNanos = System.nanoTime();

  private SharedMount(SharedSession session, Settings settings) {
    this.session = session;
    files = new FileTable(session, this::committer);
    pages = new KernelPages(inode -> isAlone() || files.find(inode) != null);
    cache = new SharedCache(settings.cacheBytes());
    leases = new EntryLeases(cache);
    mapped = new MappedWrites(files, pages);
    follower = new ChangeFollower(session, cache, leases, pages, files, mapped);
    acknowledger = new Acknowledger(session, follower, leases, files);
    committer = new Committer(session, follower, files, settings.clock());
    MetadataReader metadata = new MetadataReader(session, cache, follower);
    shared =
        new SharedFileSystem(
            new SharedFileSystem.Parts(session, follower, leases, files, metadata, committer));
    SharedMemoryGuard memory = new SharedMemoryGuard(session::featureLevel);
    locks = new SharedLocks(new LockMode(), follower, acknowledger, shared.data(), memory);
  }

  /**
   * Joins the volume's other mounts. Blocks.
   *
   * @throws TrivetException VOLUME_IN_USE if another mount stays alone beyond the limit
   */
  public static SharedMount open(SharedSession session, Settings settings) {
    SharedMount mount = new SharedMount(session, settings);
    try {
      mount.join(settings.joinLimit());
      return mount;
    } catch (RuntimeException e) {
      mount.close();
      throw e;
    }
  }

  /** Continues the mount of another process, with the same session. Blocks. */
  public static SharedMount resume(SharedSession session, Settings settings, Resumption previous) {
    SharedMount mount = new SharedMount(session, settings);
    try {
      mount.resume(previous);
      return mount;
    } catch (RuntimeException e) {
      mount.close();
      throw e;
    }
  }

  /** Starts in shared mode, which is right whichever mode the previous process was in. */
  private void resume(Resumption previous) {
    acknowledger.continueAfter(previous.base());
    pages.continueAfter(previous.base());
    locks.restore(previous.locks());
    locks.publishAll();
    var _ = acknowledger.request(MountUpdate.newBuilder().setAlone(false));
    follower.catchUp();
    shared.takeOver(previous.openFiles().apply(shared));
    leases.revokeAll(1);
    startThreads();
  }

  /**
   * Lets this mount drop the kernel's pages. Those of an inherited open file may be outdated.
   *
   * @param kernel the {@link KernelChannel} of the mount
   */
  public void connect(KernelCache kernel) {
    pages.connect((KernelChannel) kernel);
    files.all().forEach(file -> pages.changed(file.number(), () -> true));
  }

  private void join(Duration limit) {
    long began = System.nanoTime();
    follower.catchUp();
    while (follower.status().getIsOtherAlone()) {
      if (System.nanoTime() - began > limit.toNanos()) {
        throw ErrorCode.VOLUME_IN_USE.exception(
            "another mount has not committed its writes within "
                + limit.toSeconds()
                + " s, so it cannot share the volume yet");
      }
      follower.poll();
    }
    if (isOnlyWriter()) {
      becomeAlone();
    }
    startThreads();
  }

  private Committer committer() {
    return committer;
  }

  private void startThreads() {
    start("volume-changes", () -> follower.follow(locks::wake));
    start("volume-acknowledger", this::acknowledgeAndSwitch);
    start("volume-shared-write-back", this::writeBack);
    start("volume-locks", this::expireCloses);
  }

  private void start(String name, Task task) {
    Thread.ofVirtual().name(name).start(() -> runOrFence(task));
  }

  /** Without any of its threads, the mount would hold up the others or serve outdated data. */
  private void runOrFence(Task task) {
    RuntimeException cause = new IllegalStateException("a thread of the shared mount has ended");
    try {
      task.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      cause = e;
    } finally {
      session.fence(cause);
    }
  }

  @Override
  public FileSystem enter() {
    mode.readLock().lock();
    ExclusiveFileSystem alone = exclusive;
    return alone == null ? shared : alone;
  }

  @Override
  public void leave() {
    leases.responded();
    mode.readLock().unlock();
  }

  /** Only the exclusive file system needs to know, and not if it is being replaced. */
  @Override
  public void forget(long inode) {
    if (mode.readLock().tryLock()) {
      try {
        ExclusiveFileSystem alone = exclusive;
        if (alone != null) {
          alone.forget(inode);
        }
      } finally {
        mode.readLock().unlock();
      }
    }
  }

  @Override
  public long uncommittedBytes() {
    ExclusiveFileSystem alone = exclusive;
    return alone == null ? files.uncommittedBytes() : alone.uncommittedBytes();
  }

  @Override
  public boolean isCommitted() {
    ExclusiveFileSystem alone = exclusive;
    return locks.isEmpty() && (alone == null ? files.isCommitted() : alone.isCommitted());
  }

  @Override
  public void commitAll() {
    mode.readLock().lock();
    try {
      ExclusiveFileSystem alone = exclusive;
      if (alone == null) {
        shared.syncAll();
      } else {
        alone.commitAll();
      }
    } finally {
      mode.readLock().unlock();
    }
  }

  @Override
  public List<Long> lostWrites() {
    ExclusiveFileSystem alone = exclusive;
    return alone == null ? files.lostWrites().elements() : alone.lostWrites();
  }

  /** Stable between {@link #enter} and {@link #leave}. */
  public boolean isAlone() {
    return exclusive != null;
  }

  public KernelPages pages() {
    return pages;
  }

  /**
   * Mapped pages of a file were accepted. May block.
   *
   * @param handle the number from {@link KernelPages#nextHandle}
   */
  public void pagesWrittenBack(long inode, long handle) {
    mapped.writtenBack(inode, handle);
    reportConflict();
    locks.pagesWrittenBack(inode);
  }

  private void reportConflict() {
    long inode = mapped.takeConflict();
    if (inode != 0) {
      acknowledger.reportConflict(inode);
    }
  }

  /** As {@link KernelPages#awaitCurrent(long)}, before a process gets a lock. */
  public void refreshPages(long inode) throws InterruptedException {
    long position = follower.applied();
    pages.awaitCurrent(inode);
    mapped.refreshed(position);
  }

  /** As {@link #refreshPages}, but returns false instead of waiting. */
  public boolean tryRefreshPages(long inode) {
    long position = follower.applied();
    boolean isCurrent = pages.isCurrent(inode);
    if (isCurrent) {
      mapped.refreshed(position);
    }
    return isCurrent;
  }

  public SharedLocks locks() {
    return locks;
  }

  @Override
  public void close() {
    committer.close();
    cache.close();
    pages.close();
    mode.writeLock().lock();
    try {
      ExclusiveFileSystem alone = exclusive;
      if (alone != null) {
        alone.close();
      }
      files.all().forEach(file -> file.inOrder(file::discard));
    } finally {
      mode.writeLock().unlock();
    }
  }

  private void writeBack() throws InterruptedException {
    while (!session.isOver()) {
      Thread.sleep(FileData.WRITE_BACK_DELAY);
      // A switch flushes the same files, and finds none while the mount is alone.
      shared.data().flushDue();
      reportConflict();
      cache.trim();
      leases.removeExpired();
    }
  }

  private void expireCloses() throws InterruptedException {
    while (!session.isOver()) {
      Thread.sleep(FileData.WRITE_BACK_DELAY);
      locks.expireCloses();
    }
  }

  private void acknowledgeAndSwitch() throws InterruptedException {
    while (!session.isOver()) {
      acknowledger.step();
      if (isAlone() != isOnlyWriter() && System.nanoTime() - nextSwitchNanos >= 0) {
        trySwitch();
        nextSwitchNanos = System.nanoTime() + SWITCH_RETRY.toNanos();
      }
    }
  }

  private boolean isOnlyWriter() {
    return follower.status().getMountCount() == 1 && !session.isReadOnly();
  }

  private void trySwitch() throws InterruptedException {
    if (!mode.writeLock().tryLock(SWITCH_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
      return;
    }
    try {
      ExclusiveFileSystem alone = exclusive;
      if (alone == null) {
        becomeAlone();
      } else {
        share(alone);
      }
    } catch (TrivetException e) {
      if (!session.isOver()) {
        LOG.warn(
            getMarker("SharedMount.switch-failed"),
            "failed to commit all writes before a change of the volume's mounts; retrying",
            e);
      }
    } finally {
      mode.writeLock().unlock();
    }
  }

  /** The cluster stops a mount that does not acknowledge changes, even if they are its own. */
  private void commitWhileAcknowledging() {
    CompletableFuture<Void> commit =
        CompletableFuture.runAsync(shared::syncAll, Thread::startVirtualThread);
    while (!commit.isDone()) {
      acknowledger.sendDue();
      LockSupport.parkNanos(ACKNOWLEDGE_INTERVAL.toNanos());
    }
    Futures.join(commit);
  }

  private void becomeAlone() {
    commitWhileAcknowledging();
    long applied = follower.applied();
    acknowledger.releaseAll(applied);
    if (leases.acknowledgeable(applied) < applied) {
      return;
    }
    MountUpdate.Builder request = MountUpdate.newBuilder().setAcknowledged(applied).setAlone(true);
    if (!acknowledger.request(request).getIsAlone()) {
      return;
    }
    cache.clear();
    try {
      exclusive = session.openExclusive(files.handOver());
    } catch (RuntimeException e) {
      session.fence(e);
      throw e;
    }
  }

  private void share(ExclusiveFileSystem alone) {
    Handover handover = alone.drain();
    locks.publishAll();
    shared.takeOver(handover);
    leases.revokeAll(follower.applied() + 1);
    var _ = acknowledger.request(MountUpdate.newBuilder().setAlone(false));
    exclusive = null;
    alone.close();
  }

  private final class LockMode implements SharedLocks.Mode {
    @Override
    public <T extends @Nullable Object> T hold(Supplier<T> action) {
      mode.readLock().lock();
      try {
        return action.get();
      } finally {
        mode.readLock().unlock();
      }
    }

    @Override
    public boolean isAlone() {
      return SharedMount.this.isAlone();
    }
  }
}
