package dev.trivet.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.state.journals.JournalInvariant;
import dev.trivet.state.journals.Journals;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Counts the uses of each segment, and hands out those that have none. Thread-safe. */
final class SegmentPool {
  /** For all journals of a node together. */
  static final int MAX_SEGMENTS = 2 * Journals.MAX_UNCLOSED;

  private final Segments segments;
  private final AtomicIntegerArray uses = new AtomicIntegerArray(MAX_SEGMENTS);

  /** Segments in which a write has failed. They are tried again once no other can be had. */
  @GuardedBy("this") private final BitSet failed = new BitSet();

  /** Segments that may hold deleted data. Each is wiped before its next use at the latest. */
  @GuardedBy("this") private final BitSet stale = new BitSet();

  SegmentPool(Segments segments) {
    this.segments = segments;
  }

  /** A segment that may be overwritten, with one use. */
  synchronized int take() throws IOException {
    if (!segments.hasRoom()) {
      throw ErrorCode.NO_SPACE.exception("the disk has no room for journals");
    }
    int count = segments.manifest().getCount();
    for (int segment = 0; segment < count; segment++) {
      if (!failed.get(segment) && uses.get(segment) == 0) {
        wipeUnlessUsed(segment);
        retain(segment);
        return segment;
      }
    }
    if (count >= MAX_SEGMENTS && !failed.isEmpty()) {
      failed.clear();
      return take();
    }
    if (count >= MAX_SEGMENTS) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("all journal segments are in use");
    }
    int segment = segments.add();
    retain(segment);
    return segment;
  }

  synchronized void markAllStale() {
    stale.set(0, segments.manifest().getCount());
  }

  /** Overwrites a stale segment with zeros. Returns false if it stays stale, because it is used. */
  synchronized boolean wipeUnlessUsed(int segment) throws IOException {
    if (stale.get(segment) && uses.get(segment) == 0) {
      // Larger writes would get larger pages in the kernel's cache, which are written back whole.
      ByteBuffer zeros = ByteBuffer.allocate(RecordFormat.BLOCK_BYTES);
      try {
        for (int offset = 0; offset < Segments.SEGMENT_BYTES; offset += zeros.capacity()) {
          segments.write(segment, offset, zeros.clear());
        }
        segments.sync(segment);
      } catch (IOException e) {
        failed.set(segment);
        throw e;
      }
      stale.clear(segment);
    }
    return !stale.get(segment);
  }

  synchronized void markFailed(int segment) {
    failed.set(segment);
  }

  void retain(int segment) {
    uses.incrementAndGet(segment);
  }

  void release(int segment) {
    JournalInvariant.ONLY_APPLIED_IS_DISCARDED.require(
        uses.decrementAndGet(segment) >= 0, "a segment is released more often than it was used");
  }
}
