package dev.trivet.csi.pods;

import dev.trivet.csi.kubernetes.ApiObject;
import dev.trivet.csi.kubernetes.KubernetesApi;
import dev.trivet.csi.kubernetes.Reconciler;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Deletes a lost server's pods that have Trivet volumes, so that they start elsewhere.
 *
 * <p>A server is lost if its kubelet is silent and Trivet has no live session from it for any of
 * its pods' volumes. Either alone can be a restart of kubelet or of the driver. The old pods may
 * still run, but cannot use their volumes.
 */
public final class Failover implements Reconciler {
  private static final String OPT_OUT = "trivet.dev/failover";

  /** Of pods that would not start on another server. */
  private static final Set<String> UNMOVABLE_CONTROLLERS = Set.of("", "DaemonSet", "Node");

  /** A replacement that is pinned to the lost server, or tolerates its taint, lands there again. */
  private static final Duration AFTER_FAILOVER = Duration.ofSeconds(10);

  /** A former leader's taint may arrive late. */
  private static final Duration BETWEEN_TAINT_CHECKS = Duration.ofMinutes(5);

  private final KubernetesApi api;
  private final String driverName;
  private final Heartbeats heartbeats;
  private final Function<String, VolumeRecord> volumes;

  // By server, in nanoseconds: when a silent one is next checked for pods, and a steady one for the
  // taint.
  private final Map<String, Long> nextPodCheck = new HashMap<>();
  private final Map<String, Long> nextTaintCheck = new HashMap<>();

  /** Takes a function that reads a volume by its name, linearizably. */
  public Failover(
      KubernetesApi api,
      String driverName,
      Heartbeats heartbeats,
      Function<String, VolumeRecord> volumes) {
    this.api = api;
    this.driverName = driverName;
    this.heartbeats = heartbeats;
    this.volumes = volumes;
  }

  @Override
  public void reconcile() {
    long now = heartbeats.nowNanos();
    nextPodCheck.values().removeIf(due -> now - due >= 0);
    nextTaintCheck.values().removeIf(due -> now - due >= 0);
    Map<String, String> silent = heartbeats.silent();
    nextTaintCheck.keySet().removeAll(silent.keySet());
    List<String> servers = new ArrayList<>(silent.keySet());
    servers.addAll(heartbeats.steady());
    Attempts.forEach(
        servers,
        server -> {
          String leaseVersion = silent.get(server);
          if (leaseVersion != null) {
            if (!nextPodCheck.containsKey(server) && maybeFailOver(server, leaseVersion)) {
              nextPodCheck.put(server, now + AFTER_FAILOVER.toNanos());
            }
          } else if (!nextTaintCheck.containsKey(server)) {
            LostTaint.set(api, server, false);
            nextTaintCheck.put(server, now + BETWEEN_TAINT_CHECKS.toNanos());
          }
        });
  }

  /** Returns false if the server shows a sign of life. */
  private boolean maybeFailOver(String server, String leaseVersion) {
    List<Pod> toMove = new ArrayList<>();
    for (Pod pod : Pod.on(api, server)) {
      List<ApiObject> sources = pod.claimSources();
      List<String> names =
          sources.stream()
              .filter(source -> source.text("driver").equals(driverName))
              .map(source -> source.text("volumeHandle"))
              .toList();
      if (names.stream().anyMatch(name -> hasLiveSession(name, server))) {
        return false;
      }
      // Nothing fences another driver's volume.
      if (!names.isEmpty() && names.size() == sources.size() && mayMove(pod)) {
        toMove.add(pod);
      }
    }
    if (toMove.isEmpty()) {
      return true;
    }
    // The watch may lag, and the requests above may have taken long.
    ApiObject lease = api.get(Heartbeats.LEASES + "/" + KubernetesApi.escape(server));
    if (lease != null && !lease.resourceVersion().equals(leaseVersion)) {
      return false;
    }
    LostTaint.set(api, server, true);
    Attempts.forEach(
        toMove,
        pod -> {
          pod.forceDelete();
          pod.warn(
              "ServerLost", "deleted, because neither Kubernetes nor Trivet hears from " + server);
        });
    return true;
  }

  private static boolean mayMove(Pod pod) {
    // A misspelled value must not get a pod deleted.
    String wish = pod.object().annotation(OPT_OUT).strip();
    return (wish.isEmpty() || Boolean.parseBoolean(wish))
        && !UNMOVABLE_CONTROLLERS.contains(pod.controllerKind())
        && !pod.isForceDeleted();
  }

  private boolean hasLiveSession(String name, String server) {
    VolumeRecord volume;
    try {
      volume = volumes.apply(name);
    } catch (TrivetException e) {
      // The driver cannot have mounted such a volume.
      return switch (e.code()) {
        case VOLUME_NOT_FOUND, PERMISSION_DENIED, INVALID_ARGUMENT -> false;
        default -> throw e;
      };
    }
    for (int i = 0; i < volume.getHoldersCount(); i++) {
      boolean hasLapsed = i < volume.getMountsCount() && volume.getMounts(i).getLapsedMillis() != 0;
      if (volume.getHolders(i).startsWith(server + ",") && !hasLapsed) {
        return true;
      }
    }
    return false;
  }
}
