package dev.trivet.mount;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.InodeSet;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.shared.Handover;
import dev.trivet.mount.writeback.BufferedFiles;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Release;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of an exclusive mount.
 *
 * <p>A file whose last name is removed while it is open stays on the cluster until its last close.
 * Opens and removals both run under the cache's lock, so either the removal sees the handle or the
 * open sees that the file is gone. Thread-safe.
 */
final class OpenFiles extends BufferedFiles<OpenFile> {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);

  private final MetadataCache cache;
  private final Changes changes;
  private final StoredFiles store;
  private final WriteBudget budget;

  /** The files that may have been closed with data that is not in the journal yet. */
  private final Set<OpenFile> closed = new LinkedHashSet<>();

  /** Inodes of which the kernel's page cache may have bytes that the cluster never got. */
  private final InodeSet distrusted = new InodeSet();

  OpenFiles(MetadataCache cache, Changes changes, StoredFiles store, WriteBudget budget) {
    super(cache, budget::add);
    this.cache = cache;
    this.changes = changes;
    this.store = store;
    this.budget = budget;
  }

  boolean isOpen(Inode inode) {
    OpenFile file = find(inode.number());
    return file != null && file.handles > 0;
  }

  /**
   * Adds a handle, which needs a {@link #close}.
   *
   * @throws ErrnoException ESTALE if the file was removed since the kernel looked it up, which
   *     makes the kernel look again
   */
  OpenFile open(long number) {
    try {
      return cache.run(
          () -> {
            Inode inode = cache.inode(number);
            if (inode.isRemoved() && !isOpen(inode)) {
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

  /** Must be called under the lock. Without a handle, the file is tracked until it is clean. */
  OpenFile track(Inode inode) {
    return files.computeIfAbsent(
        inode.number(),
        _ -> {
          inode.pin();
          return new OpenFile(inode, cache, changes, store, this);
        });
  }

  @Override
  public void resized(OpenFile file, long heldBytes, long writtenBytes) {
    if (file.isJournaled()) {
      closed.remove(file);
    }
    super.resized(file, heldBytes, writtenBytes);
  }

  @Override
  protected void untracked(OpenFile file) {
    file.inode().unpin();
  }

  /** The data is written back, and dropped if the cluster rejects it. */
  @Override
  protected void lastClosed(OpenFile file) {
    if (file.inode().isRemoved()) {
      Release.Builder release = Release.newBuilder().setInode(file.number());
      changes.record(Operation.newBuilder().setRelease(release), changes.now(), file.inode());
      file.discard();
    } else {
      markClosed(file);
      var _ =
          file.flush()
              .exceptionally(
                  failure -> {
                    failed(file, failure);
                    return null;
                  });
    }
  }

  private void failed(OpenFile file, Throwable failure) {
    long inode = file.number();
    boolean isTransient =
        failure instanceof TrivetException e && SessionRetries.isRetried(e.code());
    long lost = isTransient ? 0 : dropUnlessOpen(file);
    if (lost > 0) {
      LOG.error(
          getMarker("OpenFiles.bytes-or-more-of-inode-are-lost"),
          "{} bytes or more of inode {} are lost",
          lost,
          inode,
          failure);
    } else {
      LOG.warn(
          getMarker("OpenFiles.inode-could-not-be-written-back-yet"),
          "inode {} could not be written back yet",
          inode,
          failure);
    }
  }

  /** The last name of an inode was removed. Must be called under the lock. */
  void removed(Inode inode) {
    OpenFile file = files.get(inode.number());
    if (file != null && file.handles == 0) {
      file.discard();
    }
  }

  /** Buffers bytes; waits until there is room for them. If it throws, none was accepted. */
  void write(OpenFile file, long offset, ByteBuffer data) {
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
      LOG.debug(
          getMarker("OpenFiles.failed-to-write-back-inode"),
          "failed to write back inode {}",
          file.number(),
          e);
    }
  }

  /**
   * What close does for a writable descriptor: the data joins the journal, so it is ordered before
   * every later change. With durability {@code close} it is also committed.
   *
   * @param await waits for a future
   */
  void flush(OpenFile file, Consumer<CompletableFuture<Void>> await) {
    if (!cache.run(() -> file.isClean() || file.inode().isRemoved())) {
      CompletableFuture<Void> journaled = file.flush();
      await.accept(journaled);
      if (!journaled.isDone()) {
        markClosed(file);
      }
      await.accept(changes.whenDue(file.sequence()));
    }
  }

  /** Makes {@link #awaitClosed} wait for a file's data, for which no close has waited. */
  void markClosed(OpenFile file) {
    synchronized (cache) {
      if (!file.isJournaled()) {
        closed.add(file);
      }
    }
  }

  /**
   * Waits until the data of all closed files is in the journal.
   *
   * @param isNeeded the inodes whose failed upload fails this call
   */
  void awaitClosed(LongPredicate isNeeded) {
    Map<Long, CompletableFuture<Void>> pending = new HashMap<>();
    synchronized (cache) {
      for (OpenFile file : List.copyOf(closed)) {
        if (!file.inode().isRemoved()) {
          pending.put(file.number(), file.flush());
        }
      }
    }
    pending.forEach(
        (inode, journaled) ->
            Futures.join(isNeeded.test(inode) ? journaled : journaled.exceptionally(_ -> null)));
  }

  /**
   * Makes a file durable.
   *
   * @throws ErrnoException EIO if bytes of it were ever dropped, by any writer
   */
  void sync(OpenFile file) {
    file.sync();
    requireNothingLost(file.number());
  }

  /** Whether the kernel's page cache may have bytes of an inode that the cluster never got. */
  boolean mayCacheBeWrong(long inode) {
    return distrusted.contains(inode) || lostWrites().contains(inode);
  }

  /** The kernel's page cache may have bytes of an inode that were not accepted. */
  void distrustCache(long inode) {
    distrusted.add(inode);
  }

  @Override
  public boolean isCommitted() {
    synchronized (cache) {
      return super.isCommitted() && changes.uncommittedEntries() == 0;
    }
  }

  /**
   * Commits all changes, and the data of all files that have a name.
   *
   * @throws TrivetException the first failure, after everything else was committed
   */
  void syncAll() {
    writeBack(file -> !file.inode().isRemoved(), changes::drain);
  }

  /** As {@link #syncAll}, but only waits until everything is durable. */
  void makeAllDurable() {
    writeBack(file -> !file.inode().isRemoved(), changes::syncJournal);
  }

  /** As {@link #syncAll}, but includes removed files, whose data counts against the quota. */
  void syncAccepted() {
    writeBack(_ -> true, changes::drain);
  }

  /** As {@link #syncAll}, for the files that were dirty at the previous call too. */
  void writeBackOld() {
    // An idle mount has no other occasion to give up its cache.
    cache.trim();
    writeBack(file -> file.isOld() && !file.inode().isRemoved(), changes::drainUnlessReplicating);
  }

  private void writeBack(Predicate<OpenFile> condition, Runnable awaitJournal) {
    try {
      writeBack(condition, 1, file -> Futures.join(file.flush()));
    } finally {
      awaitJournal.run();
    }
  }

  /** Describes the open files, once everything is committed. */
  Handover handOver() {
    synchronized (cache) {
      return Handover.of(this, file -> file.inode().isRemoved());
    }
  }

  /** Opens the files that the mount's previous file system had open. Blocks. */
  void takeOver(Handover handover) {
    handover.restore(this, inode -> cache.run(() -> track(cache.inode(inode))));
  }
}
