package dev.trivet.files.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a program walks a tree, so that the small files of a directory are fetched together.
 *
 * <p>The pages that were listed lately are divided into runs. A run is fetched at most once: when
 * three of its files have been read, or at the first while the program has just used most of the
 * run before. So a program that reads one or two files fetches no others. Thread-safe.
 */
final class TreeReadAhead {
  static final int SMALL_FILE_BYTES = 32 << 10;

  private static final int MAX_RUNS = 128;
  private static final int READS_TO_BEGIN = 3;
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Consecutive names of a directory. */
  static final class Run {
    final long directory;
    final ByteString after;
    final int names;

    /** Of the small files among them, sorted. */
    final long[] inodes;

    private final BitSet read = new BitSet();

    private Run(long directory, ByteString after, int names, long[] inodes) {
      this.directory = directory;
      this.after = after;
      this.names = names;
      this.inodes = inodes;
    }
  }

  private final long runBytes;
  private final LongSupplier nanoTime;

  /** The newest first. */
  @GuardedBy("this") private final Deque<Run> runs = new ArrayDeque<>();

  /** How many more reads the last run must serve to count as used. */
  @GuardedBy("this") private int missingHits = Integer.MAX_VALUE;

  @GuardedBy("this") private long lastHitNanos;

  /**
   * Knows no pages yet.
   *
   * @param runBytes the content at which a run ends
   */
  TreeReadAhead(long runBytes, LongSupplier nanoTime) {
    this.runBytes = runBytes;
    this.nanoTime = nanoTime;
  }

  /** Notes a page, which follows a name. */
  synchronized void listed(long directory, ByteString after, List<DirectoryEntry> page) {
    for (int first = 0, next; first < page.size(); first = next) {
      LongStream.Builder small = LongStream.builder();
      long bytes = 0;
      for (next = first; next < page.size() && bytes < runBytes; next++) {
        Attributes file = page.get(next).getAttributes();
        long size = file.getSizeBytes();
        if (Modes.isRegular(file) && size > 0 && size <= SMALL_FILE_BYTES) {
          small.add(file.getInode());
          bytes += size;
        }
      }
      long[] inodes = small.build().toArray();
      if (inodes.length > 1) {
        Arrays.sort(inodes);
        ByteString previous = first == 0 ? after : page.get(first - 1).getName();
        runs.addFirst(new Run(directory, previous, next - first, inodes));
      }
    }
    while (runs.size() > MAX_RUNS) {
      runs.removeLast();
    }
  }

  /** A file that is not cached is read from its start. Returns the run to fetch, if any. */
  synchronized @Nullable Run missed(long inode) {
    for (Iterator<Run> each = runs.iterator(); each.hasNext(); ) {
      Run run = each.next();
      int index = Arrays.binarySearch(run.inodes, inode);
      if (index >= 0) {
        run.read.set(index);
        boolean isWalking =
            missingHits <= 0 && nanoTime.getAsLong() - lastHitNanos < MAX_PAUSE_NANOS;
        if (!isWalking && run.read.cardinality() < READS_TO_BEGIN) {
          return null;
        }
        each.remove();
        // The read that has caused the fetch is its first hit.
        missingHits = Math.max(2, (run.inodes.length - run.read.cardinality()) / 2 + 1);
        return run;
      }
    }
    return null;
  }

  /** A file is read from its start, out of the cache. */
  synchronized void hit() {
    missingHits = Math.max(0, missingHits - (missingHits == Integer.MAX_VALUE ? 0 : 1));
    lastHitNanos = nanoTime.getAsLong();
  }
}
