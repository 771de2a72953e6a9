package dev.trivet.driver.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.InMemoryApiServer;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.services.ControllerService;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.TestClients;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The controller's steps, one at a time, between an in-memory Kubernetes API and a real node. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class StorageControllerIT {
  private static final String DRIVER = "csi.trivet.dev";
  private static final String CLASSES = "/apis/storage.k8s.io/v1/storageclasses";
  private static final String SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1";
  private static final String RELEASED = "{status:{phase:Released}}";

  @TempDir static Path directory;
  static LocalCluster cluster;
  static TrivetClient client;

  private final InMemoryApiServer server = new InMemoryApiServer();
  private final KubernetesApi api = server.api();
  private final ControllerService service = newService();
  private final Provisioner provisioner = new Provisioner(api, DRIVER, service);
  private final Resizer resizer = new Resizer(api, DRIVER, service);
  private final Reclaimer reclaimer = new Reclaimer(api, DRIVER, service);

  StorageControllerIT() throws IOException {
    api.create(
        CLASSES,
        ApiObject.parse(
            "{metadata:{name:trivet},provisioner:" + DRIVER + ",reclaimPolicy:Delete}"));
  }

  @BeforeAll
  static void start() throws Exception {
    cluster = LocalCluster.at(directory, 1, List.of());
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterEach
  void stopApi() {
    server.close();
  }

  @AfterAll
  static void stop() {
    cluster.close();
    client.close();
  }

  @Test
  void aFailureBecomesAnEventAndIsRetried() {
    patch(CLASSES + "/trivet", "{parameters:{suid:perhaps}}");
    ApiObject claim = claim("data", "{accessModes:[ReadOnlyMany,ReadWriteOnce]}");

    try (WorkQueue queue = WorkQueue.start(api, provisioner)) {
      await()
          .until(() -> {
            queue.reconcile();
            return !events().isEmpty();
          });
      patch(CLASSES + "/trivet", "{parameters:{suid:yes}}");
      await()
          .until(() -> {
            queue.reconcile();
            return get(path(claim)).finalizers().isEmpty();
          });
    }

    assertThat(events())
        .containsExactlyInAnyOrder(
            "ProvisioningFailed: the option suid must be true or false, got 'perhaps'",
            "ProvisioningSucceeded: created volume " + name(claim));
    assertThat(volume(claim).getShared()).isTrue();
    assertThat(volume(claim).getQuotaBytes()).isEqualTo(1 << 20);
    ApiObject spec = get(volumePath(claim)).object("spec");
    assertThat(spec.text("claimRef", "uid")).isEqualTo(claim.uid());
    assertThat(spec.texts("accessModes")).containsExactly("ReadWriteOnce", "ReadOnlyMany");
  }

  @Test
  void aClaimThatIsDeletedHalfWayLeavesNoVolume() {
    ApiObject claim = claim("data", "{}");
    server.fail("POST .*/persistentvolumes");
    assertThatThrownBy(() -> step(provisioner, path(claim))).isInstanceOf(ApiException.class);

    api.delete(path(claim), Map.of());
    step(provisioner, path(claim));

    assertThat(api.get(path(claim))).isNull();
    assertThat(trash()).contains(name(claim));
  }

  @Test
  void objectsOfOtherControllersAreLeftAlone() {
    ApiObject foreign = bound("foreign", "{}");
    patch(volumePath(foreign), "{spec:{csi:{driver:other}},status:{phase:Released}}");
    patch(path(foreign), "{spec:{resources:{requests:{storage:2Mi}}}}");

    step(resizer, path(foreign));
    step(reclaimer, volumePath(foreign));

    assertThat(volume(foreign).getQuotaBytes()).isEqualTo(1 << 20);
    assertThat(new Provisioner(api, "other", service).isNeeded(claim("ours", "{}"))).isFalse();
    assertThat(
            provisioner.isNeeded(claim("filled", "{dataSourceRef:{apiGroup:other,kind:Archive}}")))
        .isFalse();
  }

  @Test
  void anInterruptedExpansionIsCompleted() {
    ApiObject claim = bound("data", "{}");
    patch(path(claim), "{spec:{resources:{requests:{storage:2Mi}}}}");
    server.fail("PATCH .*/persistentvolumes/.*");
    assertThatThrownBy(() -> step(resizer, path(claim))).isInstanceOf(ApiException.class);

    server.fail("");
    step(resizer, path(claim));

    assertThat(volume(claim).getQuotaBytes()).isEqualTo(2 << 20);
    assertThat(get(volumePath(claim)).text("spec", "capacity", "storage")).isEqualTo("2Mi");
    assertThat(get(path(claim)).text("status", "capacity", "storage")).isEqualTo("2Mi");
  }

  @Test
  void aVolumeIsDeletedOnlyAfterItsClaimInEitherOrder() {
    ApiObject usual = bound("usual", "{}");
    ApiObject early = bound("early", "{}");
    api.delete(volumePath(early), Map.of());

    for (ApiObject claim : List.of(usual, early)) {
      step(reclaimer, volumePath(claim));
      assertThat(trash()).doesNotContain(name(claim));

      patch(volumePath(claim), RELEASED);
      step(reclaimer, volumePath(claim));

      assertThat(trash()).contains(name(claim));
      assertThat(api.get(volumePath(claim))).isNull();
    }
  }

  @Test
  void aRetainedOrUnclaimedVolumeOutlivesItsPersistentVolume() {
    for (String spec : List.of("{persistentVolumeReclaimPolicy:Retain}", "{claimRef:null}")) {
      ApiObject claim = bound("data", "{}");
      api.delete(path(claim), Map.of());
      patch(volumePath(claim), RELEASED);
      patch(volumePath(claim), "{spec:" + spec + "}");
      api.delete(volumePath(claim), Map.of());

      step(reclaimer, volumePath(claim));

      assertThat(api.get(volumePath(claim))).isNull();
      assertThat(client.volumes().list()).map(VolumeRecord::getName).contains(name(claim));
    }
  }

  @Test
  void onlyAClaimThatIsBoundToAVolumeCanBeItsSource() {
    ApiObject source = bound("source", "{}");
    claim("unbound", "{volumeName:" + name(source) + "}");

    ApiObject copy = bound("copy", "{dataSource:{kind:PersistentVolumeClaim,name:source}}");

    assertThat(volume(copy).getClonedFrom()).isEqualTo(name(source));
    assertThatThrownBy(
            () -> bound("second", "{dataSource:{kind:PersistentVolumeClaim,name:unbound}}"))
        .hasMessageContaining("not bound");
    assertThatThrownBy(
            () -> bound("third", "{dataSource:{kind:PersistentVolumeClaim,name:'source?a b'}}"))
        .hasMessageContaining("does not exist");
  }

  @Test
  void aSnapshotIsRestoredOnceItsContentRefersToIt() {
    String source = name(bound("source", "{}"));
    client.volumes().snapshots().create("monday", List.of(source));
    ApiObject snapshot =
        api.create(
            SNAPSHOTS + "/namespaces/shop/volumesnapshots",
            ApiObject.parse(
                "{metadata:{name:s},status:{readyToUse:true,boundVolumeSnapshotContentName:c}}"));
    api.create(
        SNAPSHOTS + "/volumesnapshotcontents",
        ApiObject.parse(
            "{metadata:{name:c},spec:{driver:%s},status:{snapshotHandle:'%s@monday'}}"
                .formatted(DRIVER, source)));
    ApiObject claim =
        claim(
            "restored",
            "{dataSource:{apiGroup:snapshot.storage.k8s.io,kind:VolumeSnapshot,name:s}}");
    assertThatThrownBy(() -> step(provisioner, path(claim))).hasMessageContaining("not bound");

    patch(
        SNAPSHOTS + "/volumesnapshotcontents/c",
        "{spec:{volumeSnapshotRef:{uid:'" + snapshot.uid() + "'}}}");
    step(provisioner, path(claim));

    assertThat(volume(claim).getClonedFrom()).isEqualTo(source + "@monday");
  }

  @Test
  void aVolumeRecordsEnoughToRecreateItsPersistentVolume() {
    ClaimRecorder recorder = new ClaimRecorder(api, DRIVER, client.volumes());
    patch(CLASSES + "/trivet", "{mountOptions:[noexec]}");
    ApiObject claim = bound("data", "{accessModes:[ReadWriteOncePod]}");
    assertThat(volume(claim).getClaim().getName()).isEqualTo("data");
    step(recorder, volumePath(claim));
    patch(path(claim), "{spec:{resources:{requests:{storage:2Mi}}}}");
    step(resizer, path(claim));

    step(recorder, volumePath(claim));

    assertThat(recorder.isNeeded(get(volumePath(claim)))).isFalse();
    List<ApiObject> items =
        ApiObject.parse(ClaimManifests.json(List.of(volume(claim)), true)).objects("items");
    ApiObject unbound = get(volumePath(claim));
    List.of("uid", "kind", "apiVersion").forEach(unbound.object("spec", "claimRef").json()::remove);
    assertThat(items.getFirst().object("spec")).isEqualTo(unbound.object("spec"));
    assertThat(path(items.getLast())).isEqualTo(path(claim));
    assertThat(items.getLast().text("spec", "volumeName")).isEqualTo(name(claim));
  }

  @Test
  void aRetainedVolumeIsToldApartFromItsSuccessor() {
    ApiObject first = bound("data", "{}");
    api.delete(path(first), Map.of());
    patch(
        volumePath(first), "{spec:{persistentVolumeReclaimPolicy:Retain},status:{phase:Released}}");
    ApiObject second = bound("data", "{}");

    step(new ClaimRecorder(api, DRIVER, client.volumes()), volumePath(first));

    assertThat(volume(first).getClaim().getIsReleased()).isTrue();
    assertThatThrownBy(() -> ClaimManifests.json(List.of(volume(first), volume(second)), true))
        .hasMessageContaining("both have the claim shop/data");
  }

  /** Creates a claim for 1 MiB, with changes to its spec. */
  private ApiObject claim(String name, String spec) {
    String json =
        """
        {metadata:{name:%s,namespace:shop,annotations:{'volume.kubernetes.io/storage-provisioner':%s}},
         spec:{storageClassName:trivet,accessModes:[ReadWriteOnce],resources:{requests:{storage:1Mi}}}}
        """
            .formatted(name, DRIVER);
    ApiObject claim =
        api.create("/api/v1/namespaces/shop/persistentvolumeclaims", ApiObject.parse(json));
    return patch(path(claim), "{spec:" + spec + "}");
  }

  /** Provisions a claim, and binds it as Kubernetes would. */
  private ApiObject bound(String name, String spec) {
    ApiObject claim = claim(name, spec);
    step(provisioner, path(claim));
    patch(volumePath(claim), "{status:{phase:Bound}}");
    patch(
        path(claim),
        "{spec:{volumeName:" + name(claim) + "},status:{phase:Bound,capacity:{storage:1Mi}}}");
    step(provisioner, path(claim));
    return claim;
  }

  private void step(WorkQueue.Task task, String path) {
    ApiObject object = get(path);
    if (task.isNeeded(object)) {
      task.run(object);
    }
  }

  private ApiObject get(String path) {
    return Objects.requireNonNull(api.get(path), path);
  }

  private ApiObject patch(String path, String json) {
    return api.patch(path, ApiObject.parse(json));
  }

  private List<String> events() {
    return api.list("/api/v1/events").stream()
        .map(event -> event.text("reason") + ": " + event.text("message"))
        .toList();
  }

  private static ControllerService newService() {
    return new ControllerService(client.volumes());
  }

  private static String path(ApiObject claim) {
    return Resource.CLAIM.path(claim);
  }

  private static String name(ApiObject claim) {
    return "pvc-" + claim.uid();
  }

  private static String volumePath(ApiObject claim) {
    return Resource.volumePath(name(claim));
  }

  private static VolumeRecord volume(ApiObject claim) {
    return client.volumes().get(name(claim));
  }

  private static List<String> trash() {
    return client.volumes().trash().stream().map(VolumeRecord::getName).toList();
  }
}
