package dev.trivet.files.queue;

import dev.trivet.metrics.MetricsPage;
import java.util.concurrent.atomic.LongAdder;

/** Counts a mount's fsyncs by what made them durable. Thread-safe. */
public final class SyncCounts {
  private final LongAdder journal = new LongAdder();
  private final LongAdder raft = new LongAdder();

  public void add(boolean isReplicated) {
    (isReplicated ? journal : raft).increment();
  }

  public void addTo(MetricsPage page, String volume) {
    String name = "trivet_mount_fsyncs_total";
    String help = "Fsyncs that had changes to wait for, by what made them durable.";
    page.counter(name, help, journal.sum(), "volume", volume, "path", "journal");
    page.counter(name, help, raft.sum(), "volume", volume, "path", "raft");
  }
}
