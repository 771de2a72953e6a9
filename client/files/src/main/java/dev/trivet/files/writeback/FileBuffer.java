package dev.trivet.files.writeback;

import dev.trivet.files.queue.DirtyRanges;
import dev.trivet.files.queue.FileRange;
import dev.trivet.files.queue.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted content of one file, as layers over what the cluster has. From oldest to newest:
 * layers in the queue, sealed layers that wait to join it, and the dirty ranges that take writes.
 * Guarded by its file's lock.
 */
public final class FileBuffer {
  private static final byte[] ZEROS = new byte[16 * 1024];

  /** A sealed set of writes, or a truncation. */
  public static final class Layer {
    private final DirtyRanges data;
    private final long truncatedTo;

    // The bounds of the data. A read passes hundreds of layers between two checkpoints.
    private final long start;
    private final long end;

    /** Null for a truncation, and for a change of attributes alone. */
    public final @Nullable Payload payload;

    /** Completes when the layer is in the queue or discarded; replaced after a failure. */
    CompletableFuture<Void> joined = new CompletableFuture<>();

    boolean isSending;
    boolean isSent;
    public long sequence;

    private Layer(DirtyRanges data, long truncatedTo) {
      this.data = data;
      this.truncatedTo = truncatedTo;
      List<FileRange> ranges = data.all();
      this.payload = ranges.isEmpty() ? null : new Payload(ranges);
      this.start = ranges.isEmpty() ? 0 : ranges.getFirst().offset();
      this.end = data.end();
    }

    public long end() {
      return end;
    }

    public long bytesFrom(long offset) {
      return data.within(offset, Long.MAX_VALUE - offset).stream()
          .mapToLong(FileRange::length)
          .sum();
    }
  }

  /**
   * A part of the file at one moment.
   *
   * @param storedEnd the cluster's bytes are valid up to here; all beyond are zeros or in ranges
   * @param ranges to be laid over those bytes, oldest first
   */
  public record View(long storedEnd, List<FileRange> ranges) {
    /** Whether the ranges cover everything between two offsets. */
    public boolean covers(long from, long to) {
      long at = from;
      for (FileRange range :
          ranges.stream().sorted(Comparator.comparingLong(FileRange::offset)).toList()) {
        if (range.offset() <= at) {
          at = Math.max(at, range.end());
        }
      }
      return at >= to;
    }

    /**
     * Completes a read: fills a part with zeros after its position, and lays the ranges over it.
     *
     * @param offset in the file of the part's first byte
     */
    public void layOver(ByteBuffer part, long offset) {
      for (int at = part.position(); at < part.limit(); at += ZEROS.length) {
        part.put(at, ZEROS, 0, Math.min(ZEROS.length, part.limit() - at));
      }
      for (FileRange range : ranges) {
        part.put((int) (range.offset() - offset), range.bytes(), 0, range.length());
      }
    }
  }

  public final Deque<Layer> queued = new ArrayDeque<>(2);
  final Deque<Layer> waiting = new ArrayDeque<>(2);
  private DirtyRanges dirty = new DirtyRanges();

  /** Whether the next layer is needed even without data. */
  private boolean hasDirtyAttributes;

  /** Totals of the layers, without the dirty ranges. */
  private long sealedHeldBytes;

  private long sealedWrittenBytes;

  /** The size of the file on the cluster. */
  private long storedSize;

  FileBuffer(long storedSize) {
    this.storedSize = storedSize;
  }

  public DirtyRanges dirty() {
    return dirty;
  }

  /** A change of attributes is to be written back with the next layer. */
  public void markAttributes() {
    hasDirtyAttributes = true;
  }

  boolean isDirty() {
    return hasDirtyAttributes || !dirty.isEmpty();
  }

  /** The cluster has committed a waiting layer, which may have been discarded meanwhile. */
  void removeDecided(Layer layer) {
    if (waiting.remove(layer)) {
      count(layer.data, -1);
    }
  }

  /** Turns the dirty ranges, if any, into a waiting layer. */
  void seal() {
    if (isDirty()) {
      hasDirtyAttributes = false;
      waiting.add(new Layer(dirty, Long.MAX_VALUE));
      count(dirty, 1);
      dirty = new DirtyRanges();
    }
  }

  /** Adds a queued truncation. Everything written before must be in the queue. */
  public Layer truncate(long size) {
    Layer layer = new Layer(new DirtyRanges(), size);
    queued.add(layer);
    return layer;
  }

  /** The oldest layer is committed. */
  public void removeCommitted() {
    count(queued.removeFirst().data, -1);
  }

  public void setStoredSize(long size) {
    storedSize = size;
  }

  /** Drops all that is not in the queue, and returns the waiting layers among it. */
  List<Layer> discard() {
    List<Layer> dropped = List.copyOf(waiting);
    dropped.forEach(layer -> count(layer.data, -1));
    waiting.clear();
    hasDirtyAttributes = false;
    dirty = new DirtyRanges();
    return dropped;
  }

  /** Drops the queued layers too. */
  void forgetQueued() {
    while (!queued.isEmpty()) {
      removeCommitted();
    }
  }

  private void count(DirtyRanges data, int sign) {
    sealedHeldBytes += sign * data.heldBytes();
    sealedWrittenBytes += sign * data.writtenBytes();
  }

  /**
   * Must be taken before the cluster is read. Layers that are committed meanwhile are then applied
   * twice, which is harmless, and none is missed.
   */
  public View view(long offset, long length) {
    List<FileRange> ranges = new ArrayList<>();
    long storedEnd = storedSize;
    for (Layer layer : queued) {
      if (layer.payload == null) {
        storedEnd = Math.min(storedEnd, layer.truncatedTo);
        cut(ranges, layer.truncatedTo);
      } else if (layer.start - offset < length && offset < layer.end) {
        ranges.addAll(layer.data.within(offset, length));
      }
    }
    waiting.forEach(layer -> ranges.addAll(layer.data.within(offset, length)));
    ranges.addAll(dirty.within(offset, length));
    return new View(storedEnd, ranges);
  }

  private static void cut(List<FileRange> ranges, long size) {
    ranges.removeIf(range -> range.offset() >= size);
    ranges.replaceAll(range ->
        range.end() <= size
            ? range
            : new FileRange(range.offset(), range.bytes().slice(0, (int) (size - range.offset()))));
  }

  boolean hasUnqueued() {
    return isDirty() || !waiting.isEmpty();
  }

  boolean isEmpty() {
    return !hasUnqueued() && queued.isEmpty();
  }

  /** The end of the data that is not in the queue; 0 if there is none. */
  public long unqueuedEnd() {
    long end = dirty.end();
    for (Layer layer : waiting) {
      end = Math.max(end, layer.end());
    }
    return end;
  }

  /** Approximate heap use. */
  long heldBytes() {
    return sealedHeldBytes + dirty.heldBytes();
  }

  public long writtenBytes() {
    return sealedWrittenBytes + dirty.writtenBytes();
  }
}
