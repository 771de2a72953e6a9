package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.Reconciler;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Deletes a lost server's pods that have Trivet volumes, so that they start elsewhere.
 *
 * <p>A server is lost if its kubelet is silent and Trivet has no live session from it for any of
 * its pods' volumes. Either alone can be a restart of kubelet or of the driver. The old pods may
 * still run, so their exclusive volumes are fenced first.
 */
public final class Failover implements Reconciler {
  private static final String OPT_OUT = "trivet.dev/failover";
  private static final String REASON = "ServerLost";

  /** Of pods that would not start on another server. */
  private static final Set<String> UNMOVABLE_CONTROLLERS = Set.of("", "DaemonSet", "Node");

  /** A replacement that is pinned to the lost server, or tolerates its taint, lands there again. */
  private static final Duration AFTER_FAILOVER = Duration.ofSeconds(10);

  /** A former leader's taint may arrive late. */
  private static final Duration BETWEEN_TAINT_CHECKS = Duration.ofMinutes(5);

  private record Move(Pod pod, List<VolumeRecord> volumes) {}

  private final KubernetesApi api;
  private final String driverName;
  private final Heartbeats heartbeats;
  private final Function<String, VolumeRecord> volumes;
  private final Consumer<String> fence;

  // By server, in nanoseconds: when a silent one is next checked for pods, and a steady one for the
  // taint.
  private final Map<String, Long> nextPodCheck = new HashMap<>();
  private final Map<String, Long> nextTaintCheck = new HashMap<>();

  /**
   * @param volumes reads a volume by its name, linearizably
   * @param fence ends the lapsed session of a volume, or throws
   */
  public Failover(
      KubernetesApi api,
      String driverName,
      Heartbeats heartbeats,
      Function<String, VolumeRecord> volumes,
      Consumer<String> fence) {
    this.api = api;
    this.driverName = driverName;
    this.heartbeats = heartbeats;
    this.volumes = volumes;
    this.fence = fence;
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

  /**
   * Returns false if the server shows a sign of life. A pod's failure is thrown after the others
   * have moved.
   */
  private boolean maybeFailOver(String server, String leaseVersion) {
    List<Move> moves = new ArrayList<>();
    ApiException failure = null;
    for (Pod pod : Pod.on(api, server)) {
      PodVolumes used;
      try {
        used = PodVolumes.of(pod, driverName);
      } catch (ApiException e) {
        failure = e;
        continue;
      }
      List<VolumeRecord> found = used.names().stream().map(this::read).toList();
      if (found.stream().anyMatch(volume -> hasSession(volume, server, false))) {
        return false;
      }
      if (!found.isEmpty() && !used.hasOthers() && mayMove(pod)) {
        moves.add(new Move(pod, found));
      }
    }
    if (!moves.isEmpty()) {
      // The watch may lag, and the requests above may have taken long.
      ApiObject lease = api.get(Heartbeats.LEASES + "/" + KubernetesApi.escape(server));
      if (lease != null && !lease.resourceVersion().equals(leaseVersion)) {
        return false;
      }
      LostTaint.set(api, server, true);
      Set<String> fenced = new HashSet<>();
      Attempts.forEach(moves, move -> evict(move, server, fenced));
    }
    if (failure != null) {
      throw failure;
    }
    return true;
  }

  private void evict(Move move, String server, Set<String> fenced) {
    for (VolumeRecord volume : move.volumes()) {
      if (!volume.getShared()
          && hasSession(volume, server, true)
          && !fenced.contains(volume.getName())) {
        fence.accept(volume.getName());
        fenced.add(volume.getName());
      }
    }
    move.pod().forceDelete(REASON);
    move.pod().warn(REASON, "deleted, because neither Kubernetes nor Trivet hears from " + server);
  }

  private static boolean mayMove(Pod pod) {
    // A misspelled value must not get a pod deleted.
    String wish = pod.object().annotation(OPT_OUT).strip();
    return (wish.isEmpty() ? !pod.toleratesLossForever() : Boolean.parseBoolean(wish))
        && !UNMOVABLE_CONTROLLERS.contains(pod.controllerKind())
        // An eviction that was interrupted is completed.
        && (!pod.isForceDeleted() || pod.isDisruptedFor(REASON));
  }

  /** Returns an empty record for a volume that the driver cannot have mounted. */
  private VolumeRecord read(String name) {
    try {
      return volumes.apply(name);
    } catch (TrivetException e) {
      return switch (e.code()) {
        case VOLUME_NOT_FOUND, PERMISSION_DENIED, INVALID_ARGUMENT ->
            VolumeRecord.getDefaultInstance();
        default -> throw e;
      };
    }
  }

  private static boolean hasSession(VolumeRecord volume, String server, boolean isLapsed) {
    for (int i = 0; i < volume.getHoldersCount(); i++) {
      boolean hasLapsed = i < volume.getMountsCount() && volume.getMounts(i).getLapsedMillis() != 0;
      if (volume.getHolders(i).startsWith(server + ",") && hasLapsed == isLapsed) {
        return true;
      }
    }
    return false;
  }
}
