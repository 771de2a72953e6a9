package dev.trivet.mount.shared;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.mount.journal.FileRange;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.Payload;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Write;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the content of files. A write is buffered until the file is closed, synced or
 * unlocked, or for a fraction of a second. An append is committed before it returns, because the
 * cluster chooses its offset. Thread-safe.
 */
final class FileData {
  private static final Logger LOG = LoggerFactory.getLogger(FileData.class);

  /** How long writes may wait for more, and how often that is checked. */
  static final Duration WRITE_BACK_DELAY = Duration.ofMillis(200);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
  private static final int PARALLEL_FLUSHES = 64;

  private final SharedSession session;
  private final FileTable files;
  private final MetadataReader metadata;
  private final Committer committer;
  private final SharedSpace space;

  FileData(
      SharedSession session,
      FileTable files,
      MetadataReader metadata,
      Committer committer,
      SharedSpace space) {
    this.session = session;
    this.files = files;
    this.metadata = metadata;
    this.committer = committer;
    this.space = space;
  }

  /** The attributes that programs see: with this mount's uncommitted writes. */
  Attributes attributes(long inode) {
    SharedFile file = files.find(inode);
    SharedFile.View view = file == null ? null : file.view(0, 0);
    Attributes stored = metadata.attributes(inode);
    if (view == null || view.end() == 0) {
      return stored;
    }
    long size = Math.max(stored.getSizeBytes(), view.end());
    long storedBytes = Math.min(size, stored.getStoredBytes() + view.writtenBytes());
    return stored.toBuilder()
        .setSizeBytes(size)
        .setStoredBytes(Math.max(stored.getStoredBytes(), storedBytes))
        .setModifyTimeNanos(view.modifyNanos())
        .setChangeTimeNanos(Math.max(stored.getChangeTimeNanos(), view.modifyNanos()))
        .build();
  }

  void read(long inode, long offset, ByteBuffer target) {
    SharedFile.View view = files.require(inode).view(offset, target.remaining());
    long size = metadata.attributes(inode).getSizeBytes();
    ByteBuffer part = target.slice();
    int stored = Math.clamp(size - offset, 0, part.capacity());
    // Fewer bytes come if another mount has just truncated the file.
    int read = stored == 0 ? 0 : session.read(inode, offset, part.limit(stored));
    int count = Math.max(read, Math.clamp(view.end() - offset, 0, part.capacity()));
    MemorySegment.ofBuffer(part.limit(count).position(read)).fill((byte) 0);
    for (FileRange range : view.ranges()) {
      part.put((int) (range.offset() - offset), range.bytes(), 0, range.length());
    }
    target.position(target.position() + count);
  }

  /** If it throws, no byte was accepted. */
  void write(long inode, long offset, ByteBuffer data) {
    SharedFile file = files.require(inode);
    if (file.isFull() || !session.hasBufferRoom()) {
      flush(file);
    }
    if (space.admit(data.remaining()) && session.hasBufferRoom()) {
      session.addBufferedBytes(file.write(offset, data, committer.now(), WRITE_BACK_DELAY));
    } else {
      writeThrough(file, Write.newBuilder(), offset, data);
    }
  }

  void append(long inode, ByteBuffer data) {
    space.requireDisks(data.remaining());
    writeThrough(files.require(inode), Write.newBuilder().setAppend(true), 0, data);
  }

  private void writeThrough(SharedFile file, Write.Builder write, long offset, ByteBuffer data) {
    if (!data.hasRemaining()) {
      return;
    }
    // The request's buffer is reused, and an abandoned upload may still read from the payload.
    ByteBuffer copy = ByteBuffer.allocate(data.remaining()).put(data).flip();
    Payload payload = new Payload(List.of(new FileRange(offset, copy)));
    Operation.Builder operation = Operation.newBuilder().setWrite(write.setInode(file.inode));
    var _ =
        afterWrites(
            file.inode,
            () ->
                committer.commit(
                    List.of(operation.setTimeNanos(committer.now()).build()), payload));
  }

  /** Commits a change of a file after the earlier writes to it, and before any later ones. */
  OperationResult afterWrites(long inode, Supplier<OperationResult> change) {
    SharedFile file = files.find(inode);
    if (file == null) {
      return change.get();
    }
    file.committing.lock();
    try {
      flush(file);
      OperationResult result = change.get();
      file.position = committer.lastPosition();
      return result;
    } finally {
      file.committing.unlock();
    }
  }

  /** Commits the earlier writes. After a failure they are kept for the next attempt. */
  void flush(SharedFile file) {
    file.committing.lock();
    try {
      if (file.hasSealed()) {
        commitOldest(file);
      }
      commitOldest(file);
    } finally {
      file.committing.unlock();
    }
    files.removeIfUnused(file);
  }

  private void commitOldest(SharedFile file) {
    SharedFile.Sealed sealed = file.seal();
    if (sealed != null) {
      Operation write =
          Operation.newBuilder()
              .setWrite(Write.newBuilder().setInode(file.inode))
              .setTimeNanos(sealed.modifyNanos())
              .setIsAdmitted(true)
              .build();
      var _ = committer.commit(List.of(write), new Payload(sealed.data().all()));
      file.position = committer.lastPosition();
      file.dropSealed();
      session.addBufferedBytes(-sealed.data().heldBytes());
    }
  }

  /** Drops the uncommitted writes of a file. */
  void discard(SharedFile file) {
    file.committing.lock();
    try {
      for (SharedFile.Sealed sealed = file.seal(); sealed != null; sealed = file.seal()) {
        file.dropSealed();
        session.addBufferedBytes(-sealed.data().heldBytes());
      }
    } finally {
      file.committing.unlock();
    }
    files.removeIfUnused(file);
  }

  /**
   * Commits the writes of all files.
   *
   * @throws TrivetException the first failure, after everything else was committed
   */
  void flushAll() {
    forEachDirty(this::flush);
  }

  /** Commits the writes that have waited long enough. Those of a closed file get no second try. */
  void flushDue() {
    forEachDirty(
        file -> {
          try {
            if (System.nanoTime() - file.dueNanos >= 0) {
              flush(file);
            }
          } catch (TrivetException e) {
            failed(file, e);
          }
        });
  }

  /** Works on several files at once, so that their commits share commands. */
  private void forEachDirty(Consumer<SharedFile> action) {
    Queue<SharedFile> dirty = new ConcurrentLinkedQueue<>();
    files.all().stream().filter(file -> !file.isClean()).forEach(dirty::add);
    Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    Runnable worker =
        () -> {
          for (SharedFile file = dirty.poll(); file != null; file = dirty.poll()) {
            try {
              action.accept(file);
            } catch (RuntimeException e) {
              failures.add(e);
            }
          }
        };
    List<CompletableFuture<Void>> workers =
        Stream.generate(() -> CompletableFuture.runAsync(worker, Thread::startVirtualThread))
            .limit(Math.min(dirty.size(), PARALLEL_FLUSHES))
            .toList();
    workers.forEach(Futures::join);
    if (!failures.isEmpty()) {
      throw failures.remove();
    }
  }

  private void failed(SharedFile file, TrivetException failure) {
    if (files.isOpen(file)) {
      file.dueNanos = System.nanoTime() + RETRY_DELAY.toNanos();
      LOG.warn(
          getMarker("FileData.write-back-failed"),
          "failed to write back inode {}; the next fsync or close retries",
          file.inode,
          failure);
    } else {
      files.lostWrites().add(file.inode);
      discard(file);
      LOG.error(
          getMarker("FileData.writes-lost"), "writes to inode {} are lost", file.inode, failure);
    }
  }
}
