package dev.trivet.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.journals.internal.JournalInvariant;
import java.io.IOException;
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
      if (!failed.get(segment) && uses.compareAndSet(segment, 0, 1)) {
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
