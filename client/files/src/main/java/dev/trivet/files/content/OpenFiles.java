package dev.trivet.files.content;

import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.client.internal.threads.MountThreads;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.InodeSet;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.changes.Orphans;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.writeback.BufferedFiles;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Release;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a mount that are open or have uncommitted data.
 *
 * <p>A file whose last name is removed while it is open stays on the cluster until its last close.
 * Opens and removals both run under the cache's lock, so either the removal sees the handle or the
 * open sees that the file is gone. Thread-safe.
 */
public final class OpenFiles extends BufferedFiles<OpenFile> {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);

  /** How often {@link #proposeDue} is to be called. */
  public static final Duration ROUND = Duration.ofMillis(200);

  private static final int ROUNDS_AFTER_FAILURE = 25;
  private static final int PARALLEL_PROPOSALS = 64;
  private static final int PARALLEL_UPLOADS = 32;

  /** The layers that wait for a thread count against the {@link WriteMemory}. */
  final Executor uploads = MountThreads.pool("volume-upload", PARALLEL_UPLOADS);

  private final MetadataCache cache;
  private final Changes changes;
  private final Ownership ownership;
  private final WriteMemory budget;

  /** The files that may have been closed with data that is not in the queue yet. */
  private final Set<OpenFile> closed = new LinkedHashSet<>();

  /** Inodes of which the kernel's page cache may have bytes that the cluster never got. */
  private final InodeSet distrusted = new InodeSet();

  public OpenFiles(MetadataCache cache, Changes changes, WriteMemory budget) {
    super(cache, budget::add);
    this.cache = cache;
    this.changes = changes;
    this.ownership = changes.ownership();
    this.budget = budget;
  }

  public boolean isOpen(Inode inode) {
    OpenFile file = find(inode.number());
    return file != null && file.handles > 0;
  }

  /**
   * Adds a handle, which needs a {@link #close}.
   *
   * @throws ErrnoException ESTALE if the file was removed since the kernel looked it up, which
   *     makes the kernel look again
   */
  public OpenFile open(long number) {
    try {
      return cache.run(() -> {
        Inode inode = cache.inode(number);
        if (inode.isRemoved() && !isOpen(inode) && !changes.orphans().contains(number)) {
          throw new ErrnoException(Errno.ESTALE);
        }
        OpenFile file = track(inode);
        file.handles++;
        return file;
      });
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.NO_ENTRY ? new ErrnoException(Errno.ESTALE) : e;
    }
  }

  /**
   * As {@link #open}, for a file that a proposal has just created for writing. Its close waits
   * until the other mounts have seen it.
   */
  public void openCreated(Decision creation, long parent) {
    OpenFile file = open(creation.result().getAttributes().getInode());
    synchronized (cache) {
      file.proposals().created(creation.sequence());
      // Other mounts use the directory, so they are likely to read the file.
      file.isReturnedAtClose = !ownership.owns(parent);
    }
  }

  /**
   * Adds handles to a file that may have no name: a new unnamed one, or one of the previous
   * process.
   */
  public void adopt(long number, int handles, boolean isLinkable) {
    cache.run(() -> {
      OpenFile file = track(cache.inode(number));
      file.handles += handles;
      file.isLinkable = isLinkable;
      file.mayLackDescriptor = true;
      return file;
    });
  }

  /** As {@link Changes#mayAccept}, for a change of an inode that may have buffered writes. */
  public boolean mayAccept(Inode inode) {
    OpenFile file = find(inode.number());
    return file == null ? changes.mayAccept(inode) : file.mayAccept();
  }

  /** Must be called under the lock. Without a handle, the file is tracked until it is clean. */
  public OpenFile track(Inode inode) {
    return files.computeIfAbsent(
        inode.number(),
        _ -> {
          inode.pin();
          return new OpenFile(inode, cache, changes, this);
        });
  }

  @Override
  public void resized(OpenFile file, long heldBytes, long writtenBytes) {
    if (file.isQueued()) {
      closed.remove(file);
      file.roundsLeft = 0;
    }
    super.resized(file, heldBytes, writtenBytes);
  }

  @Override
  protected void untracked(OpenFile file) {
    file.inode().unpin();
  }

  /** The data is written back, and dropped only if waiting cannot make the cluster accept it. */
  @Override
  protected void lastClosed(OpenFile file) {
    Inode inode = file.inode();
    boolean isKept = ownership.keeps(inode.number());
    if (inode.isRemoved() && !changes.orphans().contains(inode.number())) {
      if (isKept && changes.mayAcceptNow(inode)) {
        Release.Builder release = Release.newBuilder().setInode(file.number());
        changes.record(Operation.newBuilder().setRelease(release), changes.now(), inode);
        file.discard();
        return;
      }
      changes.orphans().add(inode.number(), 0);
    }
    markClosed(file);
    flushInBackground(file);
    if (file.isReturnedAtClose && isKept && !ownership.ownsAll() && file.isQueued()) {
      changes.returnInodes(List.of(Ownership.rangeOf(inode.number())));
    }
  }

  private void flushInBackground(OpenFile file) {
    file.backgroundFlush =
        file.flush()
            .exceptionally(failure -> {
              failed(
                  file,
                  failure instanceof CompletionException && failure.getCause() != null
                      ? failure.getCause()
                      : failure);
              return null;
            });
  }

  private void failed(OpenFile file, Throwable failure) {
    long inode = file.number();
    boolean isTransient =
        failure instanceof TrivetException e
            && (SessionRetries.isRetried(e.code()) || isLackOfSpace(e));
    long lost = isTransient ? 0 : dropUnlessOpen(file);
    synchronized (cache) {
      file.roundsLeft = ROUNDS_AFTER_FAILURE;
    }
    if (lost > 0) {
      LOG.error("{} bytes or more of inode {} are lost", lost, inode, failure);
    } else {
      LOG.warn("inode {} could not be written back yet", inode, failure);
    }
  }

  /** Whether a write-back can succeed once there is room. */
  public static boolean isLackOfSpace(TrivetException failure) {
    return failure.code() == ErrorCode.NO_SPACE || failure.code() == ErrorCode.QUOTA_EXCEEDED;
  }

  /** The last name of an inode was removed. Must be called under the lock. */
  public void removed(Inode inode) {
    OpenFile file = files.get(inode.number());
    if (file != null && file.handles == 0) {
      file.discard();
    }
  }

  /** Buffers bytes; waits until there is room for them. If it throws, none was accepted. */
  public void write(OpenFile file, long offset, ByteBuffer data) {
    changes.awaitRoom();
    boolean hasRoom = budget.makeRoom(file, data.remaining(), this::unclean);
    file.write(offset, data);
    if (!hasRoom) {
      writeBackQuietly(file);
    }
  }

  /** The bytes are accepted, so a failure is for the next write, fsync or close to report. */
  private void writeBackQuietly(OpenFile file) {
    try {
      Futures.join(file.flush());
      changes.awaitCommit(file.sequence());
    } catch (TrivetException e) {
      LOG.debug("failed to write back inode {}", file.number(), e);
    }
  }

  /**
   * What close does for a writable descriptor: the data joins the queue, so it is ordered before
   * every later change. With durability {@code close} it is also committed. If the mount does not
   * own the file, the other mounts have seen it afterwards.
   *
   * @param await waits for a future
   */
  public void flush(OpenFile file, Consumer<CompletableFuture<Void>> await) {
    if (!cache.run(() -> file.isClean() || isDiscardable(file))) {
      CompletableFuture<Void> queued = file.flush();
      changes.sendFor(queued);
      await.accept(queued);
      if (!queued.isDone()) {
        markClosed(file);
        return;
      }
      await.accept(changes.whenDue(file.sequence()));
    }
    file.proposals().awaitSeen();
  }

  /** Whether no mount can ever read the file after its last close here. */
  private boolean isDiscardable(OpenFile file) {
    return file.inode().isRemoved() && ownership.owns(file.number());
  }

  /** Commits a file's writes if a proposal is to follow them. */
  public void flushUnlessOwned(long inode) {
    OpenFile file = ownership.owns(inode) ? null : find(inode);
    if (file != null) {
      Futures.join(file.flush());
    }
  }

  /** Commits the writes that another mount could miss, because it need not recall their files. */
  public void flushUnowned() {
    if (!ownership.ownsAll()) {
      flushAll(inode -> !ownership.owns(inode));
    }
  }

  /**
   * Writes back some files together, so that they share commands. Throws a failure after all were
   * tried.
   */
  public void flushAll(LongPredicate inodes) {
    CompletableFuture<Void> all =
        CompletableFuture.allOf(startFlush(inodes).values().toArray(CompletableFuture<?>[]::new));
    changes.sendFor(all);
    Futures.join(all);
  }

  /** Starts to write back some files. Returns the result of {@link OpenFile#flush} by inode. */
  public Map<Long, CompletableFuture<Void>> startFlush(LongPredicate inodes) {
    Map<Long, CompletableFuture<Void>> started = new HashMap<>();
    for (OpenFile file : unclean()) {
      if (inodes.test(file.number())) {
        started.put(file.number(), file.flush());
      }
    }
    return started;
  }

  /** Starts to write back the unowned files that were dirty in the previous round too. */
  public void proposeDue() {
    synchronized (cache) {
      for (OpenFile file : unclean()) {
        if (file.isQueued() || ownership.owns(file.number()) || !file.backgroundFlush.isDone()) {
          continue;
        }
        if (file.roundsLeft == 1) {
          flushInBackground(file);
        } else {
          file.roundsLeft = Math.max(1, file.roundsLeft - 1);
        }
      }
    }
  }

  /**
   * As {@link Orphans#takeReleasable}. A release does not go through the queue, and must not
   * overtake it.
   */
  public List<Long> takeReleasable(long applied, boolean ignoresGrace) {
    synchronized (cache) {
      return changes
          .orphans()
          .takeReleasable(
              applied,
              ignoresGrace,
              inode -> files.containsKey(inode) || !cache.isCommitted(inode));
    }
  }

  /** Makes {@link #awaitClosed} wait for a file's data, for which no close has waited. */
  public void markClosed(OpenFile file) {
    synchronized (cache) {
      if (!file.isQueued()) {
        closed.add(file);
      }
    }
  }

  /**
   * Waits until the data of all closed files is in the queue.
   *
   * @param isNeeded the inodes whose failed upload fails this call
   */
  public void awaitClosed(LongPredicate isNeeded) {
    Map<Long, CompletableFuture<Void>> pending = new HashMap<>();
    synchronized (cache) {
      for (OpenFile file : List.copyOf(closed)) {
        if (!file.inode().isRemoved()) {
          pending.put(file.number(), file.flush());
        }
      }
    }
    pending.forEach((inode, queued) ->
        Futures.join(isNeeded.test(inode) ? queued : queued.exceptionally(_ -> null)));
  }

  /**
   * Makes a file durable.
   *
   * @throws ErrnoException EIO if bytes of it were ever dropped, by any writer
   */
  public void sync(OpenFile file) {
    file.sync();
    requireNothingLost(file.number());
  }

  /** Whether the kernel's page cache may have bytes of an inode that the cluster never got. */
  public boolean mayCacheBeWrong(long inode) {
    return distrusted.contains(inode) || lostWrites().contains(inode);
  }

  /** The kernel's page cache may have bytes of an inode that were not accepted. */
  public void distrustCache(long inode) {
    distrusted.add(inode);
  }

  @Override
  public boolean isCommitted() {
    synchronized (cache) {
      return super.isCommitted() && changes.isCommitted();
    }
  }

  /**
   * Commits all changes, and the data of all files that have a name.
   *
   * @throws TrivetException the first failure, after everything else was committed
   */
  public void syncAll() {
    writeBack(file -> !isDiscardable(file), changes::drain);
  }

  /** As {@link #syncAll}, but only waits until everything is durable. */
  public void makeAllDurable() {
    writeBack(file -> !isDiscardable(file), changes::syncQueue);
  }

  /** As {@link #syncAll}, but includes removed files, whose data counts against the quota. */
  public void syncAccepted() {
    writeBack(_ -> true, changes::drain);
  }

  /** As {@link #syncAll}, for the files that were dirty at the previous call too. */
  public void writeBackOld() {
    // An idle mount has no other occasion to give up its cache.
    cache.trim();
    writeBack(
        file -> ownership.owns(file.number()) && file.isOld() && !file.inode().isRemoved(),
        changes::drainUnlessReplicating);
  }

  private void writeBack(Predicate<OpenFile> condition, Runnable awaitQueue) {
    try {
      writeBack(
          condition,
          ownership.ownsAll() ? 1 : PARALLEL_PROPOSALS,
          file -> Futures.join(file.flush()));
    } finally {
      awaitQueue.run();
    }
  }
}
