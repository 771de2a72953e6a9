package dev.trivet.replicate.log;

import dev.trivet.replicate.ratis.DirectorySync;
import dev.trivet.replicate.ratis.HardStateFile;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Persists the term and the vote before they are sent. Ratis renames its file into place without
 * syncing the directory, so a power loss can undo the rename and the node could vote twice in one
 * term. The term and vote are therefore also written to {@link HardStateFile}, in place and with a
 * checksum.
 *
 * <p>Invariant: no request or response that carries a term or a vote leaves the node before {@link
 * #sync} has returned for it.
 */
public final class DurableVotes {
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
  private static final long LOOK_MILLIS = 10;

  private final DirectorySync directories;
  private final HardStateFile.Sync disk;
  private final Consumer<Throwable> onFailure;
  private volatile @Nullable Opened opened;

  private record Opened(RaftStorage storage, HardStateFile copy) {}

  private volatile @Nullable RaftStorageMetadata synced;

  /**
   * @param onFailure called when a vote cannot be persisted
   */
  public DurableVotes(
      DirectorySync directories, HardStateFile.Sync disk, Consumer<Throwable> onFailure) {
    this.directories = directories;
    this.disk = disk;
    this.onFailure = onFailure;
  }

  /** Syncs the directories, which may be new. Must be called before the first vote. */
  public synchronized void open(RaftStorage storage) throws IOException {
    Path group = storage.getStorageDir().getRoot().toPath().toAbsolutePath();
    Path current = storage.getStorageDir().getCurrentDir().toPath();
    RaftStorageMetadata now = storage.getMetadataFile().getMetadata();
    HardStateFile copy = HardStateFile.open(current, now, disk);
    directories.sync(group.resolve("../..").normalize());
    directories.sync(group.resolve("..").normalize());
    directories.sync(group);
    directories.sync(current);
    synced = now;
    opened = new Opened(storage, copy);
  }

  /** Returns once the last written term and vote are durable, including the directory entry. */
  public void sync() throws IOException {
    try {
      syncOrThrow();
    } catch (ClosedByInterruptException e) {
      // Ratis interrupts the threads that request votes once an election is decided. This is not a
      // disk failure, and nothing is sent: the next caller persists the vote.
      throw e;
    } catch (IOException e) {
      onFailure.accept(e);
      throw e;
    }
  }

  /**
   * Completes when a term is durable; nothing may be acknowledged in the term before that. Ratis
   * raises the term in memory first, so another thread may still be writing it, or the write has
   * failed and Ratis has continued. A node that accepted entries in such a term would forget the
   * term on a restart, and might then follow an older leader that removes the entries.
   *
   * <p>{@code ReplicaWatchdog} stops a node whose term is never written.
   */
  public CompletableFuture<Void> whenOnDisk(long term) {
    try {
      if (isOnDisk(term)) {
        return DONE;
      }
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    Executor later = CompletableFuture.delayedExecutor(LOOK_MILLIS, TimeUnit.MILLISECONDS);
    return CompletableFuture.runAsync(() -> {}, later).thenCompose(_ -> whenOnDisk(term));
  }

  /** Syncs what Ratis has written so far, and returns whether the term is durable. */
  public boolean isOnDisk(long term) throws IOException {
    sync();
    RaftStorageMetadata known = synced;
    return known == null || term <= known.getTerm();
  }

  /** Takes no lock when there is nothing to write, because the event loop calls this. */
  private void syncOrThrow() throws IOException {
    Opened known = opened;
    if (known != null && !known.storage.getMetadataFile().getMetadata().equals(synced)) {
      write(known);
    }
  }

  private synchronized void write(Opened known) throws IOException {
    RaftStorageMetadata written = known.storage.getMetadataFile().getMetadata();
    if (written.equals(synced)) {
      return;
    }
    known.copy.write(written);
    synced = written;
  }
}
