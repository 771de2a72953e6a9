package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.Reconciler;
import dev.trivet.driver.csi.kubernetes.WatchCache;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * When each server's kubelet last renewed its Lease, by this process's clock, because the servers'
 * clocks may differ. Every driver keeps these times, so that a new leader need not wait again.
 * Thread-safe.
 *
 * <p>Silence counts only while this server's own renewals are seen. Otherwise the API or the watch
 * may be at fault.
 */
public final class Heartbeats {
  static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

  /** Kubelet renews every ten seconds. */
  private static final long SILENCE_NANOS = Duration.ofSeconds(15).toNanos();

  /** Keeps new pods off a server that comes and goes. */
  private static final long STEADY_NANOS = Duration.ofSeconds(30).toNanos();

  /** A version of a Lease, when it was first seen, and since when renewals have been regular. */
  private record Renewal(String version, long seenNanos, long regularSinceNanos) {}

  private final String self;
  private final LongSupplier nanoClock;
  private Map<String, Renewal> renewals = Map.of();

  public Heartbeats(String self, LongSupplier nanoClock) {
    this.self = self;
    this.nanoClock = nanoClock;
  }

  /** Starts a watch, and returns the reconciler that owns it and updates the times. */
  public Reconciler watch(KubernetesApi api) {
    WatchCache leases = WatchCache.start(api, LEASES);
    return new Reconciler() {
      @Override
      public void reconcile() {
        observe(leases.objects());
      }

      @Override
      public void close() {
        leases.close();
      }
    };
  }

  synchronized void observe(List<ApiObject> leases) {
    long now = nanoClock.getAsLong();
    Map<String, Renewal> next = new HashMap<>();
    for (ApiObject lease : leases) {
      Renewal last = renewals.get(lease.name());
      if (last == null || !last.version.equals(lease.resourceVersion())) {
        last =
            new Renewal(
                lease.resourceVersion(),
                now,
                last == null || isOverdue(last) ? now : last.regularSinceNanos);
      }
      next.put(lease.name(), last);
    }
    renewals = next;
  }

  /** The servers whose renewal is overdue, each with the last version of its Lease. */
  synchronized Map<String, String> silent() {
    Map<String, String> silent = new HashMap<>();
    Renewal own = renewals.get(self);
    if (own != null && isRegularFor(own, SILENCE_NANOS)) {
      renewals.forEach((server, last) -> {
        if (isOverdue(last)) {
          silent.put(server, last.version);
        }
      });
    }
    return silent;
  }

  /** The servers that have renewed regularly for long enough to take pods again. */
  synchronized List<String> steady() {
    return renewals.entrySet().stream()
        .filter(each -> isRegularFor(each.getValue(), STEADY_NANOS))
        .map(Map.Entry::getKey)
        .toList();
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  private boolean isRegularFor(Renewal last, long nanos) {
    return !isOverdue(last) && nowNanos() - last.regularSinceNanos >= nanos;
  }

  private boolean isOverdue(Renewal last) {
    return nowNanos() - last.seenNanos >= SILENCE_NANOS;
  }
}
