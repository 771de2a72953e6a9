package dev.trivet.mount.shared;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.mount.journal.Payload;
import dev.trivet.mount.writeback.BufferedFile;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Write;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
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
    if (view == null) {
      return stored;
    }
    Attributes written = view.end() == 0 ? stored : withWrites(stored, view);
    SetAttributes change = view.attributes();
    if (change == null) {
      return written;
    }
    Attributes.Builder changed = written.toBuilder();
    InodeRules.change(changed, change, view.modifyNanos());
    return changed.build();
  }

  private static Attributes withWrites(Attributes stored, SharedFile.View view) {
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
    view.part().layOver(part.limit(count).position(read), offset);
    target.position(target.position() + count);
  }

  /** If it throws, no byte was accepted. */
  void write(long inode, long offset, ByteBuffer data) {
    SharedFile file = files.require(inode);
    if (file.isFull() || !session.hasBufferRoom()) {
      file.commit();
    }
    if (space.admit(data.remaining()) && session.hasBufferRoom()) {
      file.write(offset, data, WRITE_BACK_DELAY);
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
    Payload payload = BufferedFile.copyOf(offset, data);
    Operation.Builder operation = Operation.newBuilder().setWrite(write.setInode(file.number()));
    var _ =
        afterWrites(
            file.number(),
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
    return file.inOrder(
        () -> {
          file.commit();
          OperationResult result = change.get();
          file.position = committer.lastPosition();
          return result;
        });
  }

  /**
   * Commits the writes of all files.
   *
   * @throws TrivetException the first failure, after everything else was committed
   */
  void flushAll() {
    files.writeBack(_ -> true, PARALLEL_FLUSHES, SharedFile::commit);
  }

  /** Commits the writes that have waited long enough. Those of a closed file get no second try. */
  void flushDue() {
    files.writeBack(
        file -> System.nanoTime() - file.dueNanos >= 0,
        PARALLEL_FLUSHES,
        file -> {
          try {
            file.commit();
          } catch (TrivetException e) {
            failed(file, e);
          }
        });
  }

  private void failed(SharedFile file, TrivetException failure) {
    if (file.inOrder(() -> files.dropUnlessOpen(file)) == 0) {
      file.dueNanos = System.nanoTime() + RETRY_DELAY.toNanos();
      LOG.warn(
          getMarker("FileData.write-back-failed"),
          "failed to write back inode {}; the next fsync or close retries",
          file.number(),
          failure);
    } else {
      LOG.error(
          getMarker("FileData.writes-lost"), "writes to inode {} are lost", file.number(), failure);
    }
  }
}
