package dev.trivet.replicate.ratis;

import dev.trivet.metrics.LatencyHistogram;
import java.io.IOException;
import java.nio.channels.FileChannel;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Access to the file that Ratis's log worker has open, which it wraps in a {@link SegmentChannel}.
 */
public final class LogWriter {
  private static final String FILE = "fileChannel";

  private final LatencyHistogram fsyncs = new LatencyHistogram();
  private volatile @Nullable Object worker;
  private @Nullable SegmentChannel segment;

  public LatencyHistogram fsyncLatency() {
    return fsyncs;
  }

  /** Must be called once Ratis is running. */
  public void follow(RaftServer.Division division) {
    worker = RatisReflection.of(division.getRaftLog(), "fileLogWorker");
  }

  /**
   * The file that is about to be synced: the same object while it stays open, and null before
   * {@link #follow}. Confined to the log thread.
   */
  public @Nullable FileChannel openSegment() throws IOException {
    Object known = worker;
    // Ratis closes a segment before it opens another.
    if (known != null && (segment == null || !segment.isOpen())) {
      Object buffer = RatisReflection.of(known, "out", "out");
      segment = new SegmentChannel((FileChannel) RatisReflection.of(buffer, FILE), fsyncs);
      RatisReflection.replace(buffer, FILE, segment);
    }
    return segment;
  }

  /** The next sync of the {@link #openSegment} covers the entries up to an index. */
  public void markAfterSync(SyncMark mark, long index) {
    if (segment != null) {
      segment.afterNextSync(() -> mark.synced(index));
    }
  }
}
