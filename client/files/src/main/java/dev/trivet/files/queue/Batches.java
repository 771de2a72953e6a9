package dev.trivet.files.queue;

import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** How many entries fit in one command. */
final class Batches {
  /** The cluster's limit. */
  static final int MAX_OPERATIONS = 256;

  /** Bounds the time for which a command occupies the cluster's apply thread. */
  private static final int MAX_RANGES = 512;

  private static final long MAX_INLINE_BYTES = 1 << 20;

  /** Of the extent that the small payloads of a batch share. */
  static final long MAX_SHARED_BYTES = 2 << 20;

  private Batches() {}

  /** Removes as many entries as fit in a command if their payloads share an extent. */
  static List<QueuedChange> removeFirst(Deque<QueuedChange> queue) {
    int count = countFitting(queue, MAX_SHARED_BYTES);
    List<QueuedChange> batch = new ArrayList<>(count);
    while (batch.size() < count) {
      batch.add(queue.removeFirst());
    }
    return batch;
  }

  /** The entries that {@link #removeFirst} would remove. */
  static List<QueuedChange> first(Deque<QueuedChange> queue) {
    return queue.stream().limit(countFitting(queue, MAX_SHARED_BYTES)).toList();
  }

  /** The first entries that fit in a command as they are. */
  static List<QueuedChange> firstCommand(List<QueuedChange> entries) {
    return entries.subList(0, countFitting(entries, MAX_INLINE_BYTES));
  }

  static boolean fitsCommand(MergedEntries merged) {
    return merged.inlineBytes()
            + merged.entries().stream().mapToLong(QueuedChange::xattrBytes).sum()
        <= MAX_INLINE_BYTES;
  }

  private static int countFitting(Iterable<QueuedChange> entries, long maxBytes) {
    int count = 0;
    int operations = 0;
    int ranges = 0;
    long bytes = 0;
    for (QueuedChange entry : entries) {
      operations += entry.operations.size();
      ranges += entry.rangeCount();
      bytes += entry.inlineBytes() + entry.xattrBytes();
      if (count > 0 && (operations > MAX_OPERATIONS || ranges > MAX_RANGES || bytes > maxBytes)) {
        break;
      }
      count++;
    }
    return count;
  }
}
