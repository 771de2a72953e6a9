package dev.trivet.replicate.ratis;

import static com.google.common.base.Preconditions.checkState;
import static dev.trivet.ratis.SegmentLayout.MARK_POSITION;

import dev.trivet.metrics.LatencyHistogram;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * The open log segment, with its size cached. Ratis queries the size before each entry. Since Linux
 * 6.13, a file whose times were queried gets a new timestamp on its next write, so each fsync also
 * writes the inode and takes up to twice as long.
 *
 * <p>Nothing is buffered: every write and sync goes to the file. Operations that Ratis does not use
 * on an open segment are rejected.
 *
 * <p>Invariant: size and position equal the file's, apart from its {@link SyncMark}. The file has
 * no other writer. Not thread-safe.
 *
 * <p>Source: "Multigrain Timestamps" in the kernel's file system documentation.
 */
public final class SegmentChannel extends FileChannel {
  /**
   * Space is preallocated in writes of this size. The kernel caches a file in units as large as the
   * writes, and visits all blocks of a unit for each entry that is synced in it.
   */
  private static final int AHEAD_BYTES = 64 << 10;

  private final FileChannel file;
  private final LatencyHistogram fsyncs;
  private long size;
  private long position;

  /** Runs after the next sync. */
  private @Nullable Action afterSync;

  /** Null if the file has no mark. */
  private @Nullable Action beforeMarkRemoval;

  public interface Action {
    void run() throws IOException;
  }

  public SegmentChannel(FileChannel file, LatencyHistogram fsyncs) throws IOException {
    this.fsyncs = fsyncs;
    this.file = file;
    this.size = file.size();
    this.position = file.position();
  }

  public void afterNextSync(Action action) {
    afterSync = action;
  }

  /** Durably gives the file a mark, which it keeps until Ratis truncates it to close it. */
  void addMark(ByteBuffer mark, Action beforeRemoval) throws IOException {
    beforeMarkRemoval = beforeRemoval;
    writeMark(mark);
    file.force(false);
  }

  /** The next sync makes it durable. */
  void writeMark(ByteBuffer mark) throws IOException {
    checkState(size <= MARK_POSITION, "a segment of %s bytes has reached its mark", size);
    MarkFiles.write(file, MARK_POSITION, mark);
  }

  @Override
  public long size() throws IOException {
    return size;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public FileChannel position(long at) throws IOException {
    file.position(at);
    position = at;
    return this;
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int written = file.write(bytes);
    position += written;
    size = Math.max(size, position);
    return written;
  }

  @Override
  public int write(ByteBuffer bytes, long at) throws IOException {
    int from = bytes.position();
    int written = file.write(bytes.slice(from, Math.min(bytes.remaining(), AHEAD_BYTES)), at);
    bytes.position(from + written);
    size = Math.max(size, at + written);
    return written;
  }

  @Override
  public long write(ByteBuffer[] buffers, int from, int count) {
    throw unused();
  }

  @Override
  public void force(boolean isWithMetadata) throws IOException {
    long startNanos = System.nanoTime();
    file.force(isWithMetadata);
    fsyncs.record(System.nanoTime() - startNanos);
    Action action = afterSync;
    afterSync = null;
    if (action != null) {
      action.run();
    }
  }

  @Override
  public FileChannel truncate(long bytes) throws IOException {
    if (beforeMarkRemoval == null) {
      file.truncate(bytes);
    } else {
      beforeMarkRemoval.run();
      // Synced, so that the mark cannot return when its entries have been removed.
      file.truncate(Math.min(bytes, size)).force(true);
      beforeMarkRemoval = null;
    }
    size = file.size();
    position = file.position();
    return this;
  }

  @Override
  protected void implCloseChannel() throws IOException {
    file.close();
  }

  @Override
  public int read(ByteBuffer into) {
    throw unused();
  }

  @Override
  public int read(ByteBuffer into, long at) {
    throw unused();
  }

  @Override
  public long read(ByteBuffer[] buffers, int from, int count) {
    throw unused();
  }

  @Override
  public long transferTo(long at, long bytes, WritableByteChannel target) {
    throw unused();
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long at, long bytes) {
    throw unused();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long at, long bytes) {
    throw unused();
  }

  @Override
  public FileLock lock(long at, long bytes, boolean isShared) {
    throw unused();
  }

  @Override
  public FileLock tryLock(long at, long bytes, boolean isShared) {
    throw unused();
  }

  private static IllegalStateException unused() {
    return new IllegalStateException("this version of Ratis writes its log in another way");
  }
}
