package dev.trivet.api.audit;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.monitor.AuditEntry;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes audit entries to the node's log on a thread of its own, so that a blocked log never stalls
 * a request. If the queue overflows, entries are dropped and counted.
 *
 * <p>Thread-safe. Recording never waits for the log.
 */
public final class AuditLog implements MetricSource, AutoCloseable {
  public static final String OK = "OK";

  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
  private static final int MAX_QUEUED = 4096;
  private static final Pattern ACCESS_ACTIONS =
      Pattern.compile("(Auth|StorageAccess|AccessKeys)/.*|.*(SetBucketOwner|Policy)");
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  private final Consumer<AuditEntry> sink;
  private final BlockingQueue<AuditEntry> queue = new ArrayBlockingQueue<>(MAX_QUEUED);
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final Thread writer = Thread.ofPlatform().name("audit-log").daemon().unstarted(this::run);

  /** Confined to the writer. */
  private long reportedDrops;

  /**
   * @param sink receives each entry after it was logged
   */
  public AuditLog(Consumer<AuditEntry> sink) {
    this.sink = sink;
  }

  public void start() {
    writer.start();
  }

  /** Records an administrative call. */
  public void record(AuditEntry entry) {
    offer(entry, entry.getResult().equals(OK) ? MAX_QUEUED : MAX_QUEUED / 2);
  }

  /**
   * Records a deletion of data. Like failed calls, these can come in floods, so they may use only
   * half of the queue.
   */
  public void recordDeletion(AuditEntry entry) {
    offer(entry, MAX_QUEUED / 2);
  }

  private void offer(AuditEntry entry, int limit) {
    if (queue.size() >= limit || !queue.offer(entry)) {
      dropped.incrementAndGet();
    }
  }

  /**
   * Whether an entry records a change of users, roles, access keys, or a bucket's owner or policy.
   */
  public static boolean changesAccess(AuditEntry entry) {
    return entry.getResult().equals(OK) && ACCESS_ACTIONS.matcher(entry.getAction()).matches();
  }

  /** The entry as it is logged. */
  public static String text(AuditEntry entry) {
    return "user="
        + AuditDetails.quoted(entry.getUser())
        + (" from=" + entry.getAddress())
        + (" via=" + entry.getVia())
        + (" action=" + entry.getAction())
        + (" result=" + entry.getResult())
        + (entry.getDetails().isEmpty() ? "" : " " + entry.getDetails());
  }

  private void run() {
    try {
      while (true) {
        write(queue.take());
      }
    } catch (InterruptedException _) {
      for (AuditEntry entry = queue.poll(); entry != null; entry = queue.poll()) {
        write(entry);
      }
    }
  }

  private void write(AuditEntry entry) {
    LOG.info(getMarker("AuditLog.call"), "{}", text(entry));
    written.incrementAndGet();
    sink.accept(entry);
    long drops = dropped.get();
    if (drops > reportedDrops && queue.isEmpty()) {
      LOG.warn(
          getMarker("AuditLog.dropped"),
          "dropped {} audit entries because the log could not keep up",
          drops - reportedDrops);
      reportedDrops = drops;
    }
  }

  @Override
  public void addTo(MetricsPage page) {
    page.counter("trivet_audit_entries_total", "Audit entries written.", written.get());
    page.counter(
        "trivet_audit_dropped_total",
        "Audit entries dropped because the log could not keep up.",
        dropped.get());
  }

  /** Writes the entries that are queued. */
  @Override
  public void close() {
    writer.interrupt();
    Uninterruptibles.joinUninterruptibly(writer, CLOSE_LIMIT);
  }
}
