package dev.trivet.journal;

import dev.trivet.errors.ErrorCode;
import dev.trivet.state.journals.Journals;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Counts the uses of each segment, and hands out those that have none. Thread-safe. */
final class SegmentPool {
  /** For all journals of a node together. */
  static final int MAX_SEGMENTS = 2 * Journals.MAX_UNCLOSED;

  private final Segments segments;
  private final AtomicIntegerArray uses = new AtomicIntegerArray(MAX_SEGMENTS);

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
      if (uses.compareAndSet(segment, 0, 1)) {
        return segment;
      }
    }
    if (count >= MAX_SEGMENTS) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("all journal segments are in use");
    }
    int segment = segments.add();
    retain(segment);
    return segment;
  }

  void retain(int segment) {
    uses.incrementAndGet(segment);
  }

  void release(int segment) {
    uses.decrementAndGet(segment);
  }
}
