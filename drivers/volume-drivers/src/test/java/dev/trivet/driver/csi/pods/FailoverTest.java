package dev.trivet.driver.csi.pods;

import static dev.trivet.driver.csi.pods.FakeApiServer.ownedBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.MountDescription;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The controller runs on n1, and the pod db on n2. */
final class FailoverTest {
  private static final String NODE = "/api/v1/nodes/n2";
  private static final String DATA = "{persistentVolumeClaim: {claimName: data}}";
  private static final String BOTH_TAINTS =
      "{metadata: {resourceVersion: '7'}, spec: {taints: [{key: other}, {key: 'trivet.dev/lost', effect: NoSchedule}]}}";
  private static final String OTHER_TAINT =
      "{metadata: {resourceVersion: '7'}, spec: {taints: [{key: other}]}}";

  @AutoClose private final FakeApiServer kubernetes = new FakeApiServer();
  private final Map<String, ApiObject> leases = new HashMap<>();
  private long seconds;
  private boolean renewsBeforeFence;
  private Supplier<VolumeRecord> volume = () -> heldBy("n2", true);
  private final Heartbeats heartbeats =
      new Heartbeats("n1", () -> TimeUnit.SECONDS.toNanos(seconds));
  private final Failover failover =
      new Failover(kubernetes.api, "trivet", heartbeats, _ -> volume.get(), this::fence);

  FailoverTest() throws IOException {
    kubernetes.objects.put(NODE, OTHER_TAINT);
    addClaim("data", "trivet");
    kubernetes.addPod("db", ownedBy("StatefulSet"), "data");
    pass(60, "n1", "n2");
  }

  @Test
  void aLostServerIsTaintedBeforeItsPodIsRemoved() {
    pass(14, "n1");
    assertThat(kubernetes.changes).isEmpty();

    pass(1, "n1");

    assertThat(kubernetes.changes)
        .containsExactly("PATCH n2", "FENCE data", "PATCH status", "DELETE db");
    assertThat(kubernetes.bodies)
        .containsEntry("PATCH n2", ApiObject.parse(BOTH_TAINTS))
        .containsEntry(
            "DELETE db", ApiObject.parse("{gracePeriodSeconds: 0, preconditions: {uid: db-uid}}"));
    assertThat(kubernetes.events).containsExactly("db");
    assertThat(kubernetes.bodies)
        .extractingByKey("PATCH status")
        .asString()
        .contains("DisruptionTarget", "db-uid");
  }

  @Test
  void onlyTheServersOwnLiveSessionKeepsItsPod() {
    volume = () -> heldBy("n2", false);
    pass(17, "n1");
    assertThat(kubernetes.changes).isEmpty();

    volume = () -> heldBy("n22", false);
    pass(1, "n1");

    assertThat(kubernetes.changes).contains("DELETE db");
  }

  @Test
  void nothingIsDeletedWhileTrivetDoesNotRespond() {
    volume =
        () -> {
          throw ErrorCode.NO_LEADER.exception("no quorum");
        };

    assertThatThrownBy(() -> pass(15, "n1")).hasMessageContaining("no quorum");

    assertThat(kubernetes.changes).isEmpty();
  }

  @Test
  void afterAnOutageOfTheApiEveryServerGetsTimeToRenew() {
    pass(60);
    pass(24, "n1");
    assertThat(kubernetes.changes).isEmpty();

    pass(1, "n1");

    assertThat(kubernetes.changes).contains("DELETE db");
  }

  @Test
  void aRenewalThatTheWatchMissedKeepsThePod() {
    kubernetes.objects.put(Heartbeats.LEASES + "/n2", "{metadata: {resourceVersion: newer}}");

    pass(17, "n1");

    assertThat(kubernetes.changes).isEmpty();
  }

  @Test
  void podsThatOptOutOrCannotSafelyMoveStay() {
    addClaim("foreign", "nfs");
    String owned = ownedBy("ReplicaSet");
    kubernetes.addPod("opted", owned + ", annotations: {'trivet.dev/failover': 'false'}", "data");
    kubernetes.addPod("sloppy", owned + ", annotations: {'trivet.dev/failover': No}", "data");
    kubernetes.addPod("bare", "labels: {}", "data");
    kubernetes.addPod("daemon", ownedBy("DaemonSet"), "data");
    kubernetes.addPod("mixed", owned, "data", "foreign");
    kubernetes.addPod("stateless", owned);
    for (String kind : List.of("csi", "nfs", "iscsi", "unknown")) {
      kubernetes.addPodWithSpec(kind, owned, "volumes: [%s, {%s: {}}]".formatted(DATA, kind));
    }
    kubernetes.addPodWithSpec(
        "tolerant", owned, "tolerations: [{operator: Exists}], volumes: [" + DATA + "]");

    pass(15, "n1");

    assertThat(kubernetes.changes)
        .containsExactly("PATCH n2", "FENCE data", "PATCH status", "DELETE db");
  }

  @Test
  void aFailedDeletionIsRetriedAndHoldsUpNoOther() {
    kubernetes.addPod("web", ownedBy("ReplicaSet"), "data");
    kubernetes.rejected.add("DELETE db");
    assertThatThrownBy(() -> pass(15, "n1")).isInstanceOf(ApiException.class);
    assertThat(kubernetes.changes).contains("DELETE web");

    kubernetes.rejected.clear();
    pass(1, "n1");

    assertThat(kubernetes.changes).contains("DELETE db");
  }

  @Test
  void theTaintStaysUntilTheServerHasBeenBackForHalfAMinute() {
    pass(19, "n1");
    kubernetes.objects.put(NODE, BOTH_TAINTS);
    kubernetes.changes.clear();
    pass(30, "n1", "n2");
    assertThat(kubernetes.changes).isEmpty();

    pass(1, "n1", "n2");

    assertThat(kubernetes.bodies).containsEntry("PATCH n2", ApiObject.parse(OTHER_TAINT));
  }

  @Test
  void localVolumesAndTheDefaultTolerationKeepNoPod() {
    kubernetes.addPodWithSpec(
        "usual",
        ownedBy("ReplicaSet"),
        "tolerations: [{key: 'node.kubernetes.io/unreachable', tolerationSeconds: 300}], volumes: [{projected: {}}, {emptyDir: {}}, "
            + DATA
            + "]");

    pass(15, "n1");

    assertThat(kubernetes.changes).containsOnlyOnce("FENCE data", "DELETE db", "DELETE usual");
  }

  @Test
  void aNameThatNoObjectCanHaveCountsAsMissing() {
    kubernetes.objects.put(
        "/api/v1/namespaces/app/persistentvolumeclaims/odd", "{spec: {volumeName: '%PV%'}}");
    kubernetes.addPod("typo", ownedBy("ReplicaSet"), "'%CLAIM%'");
    kubernetes.addPod("odd", ownedBy("ReplicaSet"), "odd");

    pass(15, "n1");

    assertThat(kubernetes.events).containsExactly("db");
  }

  @Test
  void aPodWhoseClaimCannotBeReadHoldsUpNoOther() {
    kubernetes.addPod("unlucky", ownedBy("ReplicaSet"), "broken");
    kubernetes.statuses.put("GET broken", 500);

    assertThatThrownBy(() -> pass(15, "n1")).hasMessageContaining("broken");

    assertThat(kubernetes.events).containsExactly("db");
  }

  @Test
  void aPodIsNotDeletedIfItsVolumeCannotBeFenced() {
    renewsBeforeFence = true;

    assertThatThrownBy(() -> pass(15, "n1")).hasMessageContaining("renewed");

    assertThat(kubernetes.changes).containsExactly("PATCH n2");
  }

  @Test
  void aPodThatAFinalizerKeepsIsMarkedAsFailed() {
    kubernetes.addPod("job", ownedBy("Job") + ", finalizers: [tracking]", "data");

    pass(15, "n1");

    assertThat(kubernetes.bodies)
        .containsEntry(
            "PATCH status", ApiObject.parse("{metadata: {uid: job-uid}, status: {phase: Failed}}"));
  }

  @Test
  void aPodMovesEvenIfItsStatusMayNotBeChanged() {
    kubernetes.statuses.put("PATCH status", 403);

    pass(15, "n1");

    assertThat(kubernetes.changes).contains("DELETE db");
  }

  private void fence(String name) {
    if (renewsBeforeFence) {
      throw ErrorCode.VOLUME_IN_USE.exception("renewed");
    }
    kubernetes.changes.add("FENCE " + name);
  }

  /** Lets time pass, in which these servers renew their Leases every ten seconds. */
  private void pass(int count, String... renewing) {
    for (int i = 0; i < count; i++) {
      if (++seconds % 10 == 0) {
        for (String server : renewing) {
          String lease = "{metadata: {name: %s, resourceVersion: v%s}}".formatted(server, seconds);
          leases.put(server, ApiObject.parse(lease));
          kubernetes.objects.put(Heartbeats.LEASES + "/" + server, lease);
        }
      }
      heartbeats.observe(List.copyOf(leases.values()));
      failover.reconcile();
    }
  }

  private void addClaim(String name, String driver) {
    kubernetes.objects.put(
        "/api/v1/namespaces/app/persistentvolumeclaims/" + name,
        "{spec: {volumeName: pv-" + name + "}}");
    kubernetes.objects.put(
        "/api/v1/persistentvolumes/pv-" + name,
        "{spec: {csi: {driver: %s, volumeHandle: %s}}}".formatted(driver, name));
  }

  private static VolumeRecord heldBy(String server, boolean hasLapsed) {
    VolumeRecord.Builder held =
        VolumeRecord.newBuilder().setName("data").addHolders(server + ", CSI driver");
    if (hasLapsed) {
      held.addMounts(MountDescription.newBuilder().setLapsedMillis(1));
    }
    return held.build();
  }
}
