package dev.trivet.driver.csi.kubernetes;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs reconcilers while this process holds a Lease. A candidate takes a Lease that it has seen
 * unchanged for its duration, so clocks need not agree. The leader starts no pass once its last
 * renewal is that old, but a pass in progress may overlap with the next leader's.
 */
public final class LeaderElection implements Reconciler {
  static final Duration DURATION = Duration.ofSeconds(8);

  private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);
  private static final Duration RENEW_INTERVAL = Duration.ofSeconds(2);
  private static final DateTimeFormatter MICRO_TIME =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

  /**
   * A process that wants a Lease.
   *
   * @param identity no other running process has it; a successor with the same one leads at once
   */
  public record Candidate(String namespace, String lease, String identity) {}

  private final KubernetesApi api;
  private final Candidate candidate;
  private final Supplier<List<Reconciler>> duties;
  private final LongSupplier nanoTime;
  private final String collection;
  private final String path;
  private String seenVersion = "";
  private long seenNanos;
  private volatile long renewedNanos;

  /** Null unless this process leads. */
  private @Nullable Reconcilers term;

  /**
   * @param duties called at the start of each term
   */
  public LeaderElection(
      KubernetesApi api,
      Candidate candidate,
      Supplier<List<Reconciler>> duties,
      LongSupplier nanoTime) {
    this.api = api;
    this.candidate = candidate;
    this.duties = duties;
    this.nanoTime = nanoTime;
    this.collection =
        "/apis/coordination.k8s.io/v1/namespaces/" + candidate.namespace() + "/leases";
    this.path = collection + "/" + candidate.lease();
  }

  boolean isLeader() {
    return term != null && isRenewedWithin(DURATION);
  }

  private boolean isRenewedWithin(Duration time) {
    return nanoTime.getAsLong() - renewedNanos < time.toNanos();
  }

  @Override
  public void reconcile() {
    if (!isLeader()) {
      endTerm();
    } else if (isRenewedWithin(RENEW_INTERVAL)) {
      return;
    }
    long requestedNanos = nanoTime.getAsLong();
    ApiObject lease = api.get(path);
    if (lease != null && !isAvailable(lease, requestedNanos)) {
      endTerm();
      return;
    }
    long sentNanos = nanoTime.getAsLong();
    if (acquire(lease)) {
      renewedNanos = sentNanos;
      if (term == null) {
        LOG.info("this driver now runs the controller");
        term = Reconcilers.start(duties.get(), () -> isRenewedWithin(DURATION));
      }
    }
  }

  private boolean isAvailable(ApiObject lease, long requestedNanos) {
    if (!lease.resourceVersion().equals(seenVersion)) {
      seenVersion = lease.resourceVersion();
      seenNanos = nanoTime.getAsLong();
    }
    String holder = lease.text("spec", "holderIdentity");
    return holder.isEmpty()
        || holder.equals(candidate.identity())
        || requestedNanos - seenNanos >= DURATION.toNanos();
  }

  /** Returns false if the Lease has changed since it was read. */
  private boolean acquire(@Nullable ApiObject lease) {
    Map<String, Object> spec =
        Map.of(
            "holderIdentity",
            candidate.identity(),
            "leaseDurationSeconds",
            DURATION.toSeconds(),
            "renewTime",
            MICRO_TIME.format(Instant.now()));
    try {
      var _ =
          lease == null
              ? api.create(
                  collection, Map.of("metadata", Map.of("name", candidate.lease()), "spec", spec))
              : api.replace(path, Map.of("metadata", lease.object("metadata"), "spec", spec));
      return true;
    } catch (ApiException e) {
      if (e.status() == ApiException.CONFLICT) {
        return false;
      }
      throw e;
    }
  }

  private void endTerm() {
    if (term != null) {
      term.close();
      term = null;
      LOG.info("this driver no longer runs the controller");
    }
  }

  /** Leaves the Lease to expire, so that stopping never waits for the API. */
  @Override
  public void close() {
    endTerm();
  }
}
