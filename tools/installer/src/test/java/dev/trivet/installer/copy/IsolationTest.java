package dev.trivet.installer.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedService;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class IsolationTest {
  private static final CopyNames NAMES = new CopyNames("shop", "test");
  private static final String WEB =
      """
      {Name: shop_web, Mode: {Replicated: {Replicas: 2}}, Labels: {caddy: 'shop.example.com'},
       EndpointSpec: {Ports: [{TargetPort: 80, PublishedPort: 80}]},
       TaskTemplate: {
         Networks: [{Target: proxy, Aliases: [web]}, {Target: host}],
         LogDriver: {Name: gelf}, Resources: {Reservations: {MemoryBytes: 1073741824}},
         ContainerSpec: {
           Image: web, Labels: {'traefik.http.routers.a.rule': Host}, Env: ['A=1', 'VIRTUAL_HOST=shop.example.com'],
           CapabilityAdd: [CAP_SYS_ADMIN, CAP_IPC_LOCK],
           Mounts: [
             {Type: volume, Source: shop-up, Target: '/up', VolumeOptions: {DriverConfig: {Name: trivet, Options: {from: a, quota: '1g'}}}},
             {Type: volume, Source: external, Target: '/external'},
             {Type: volume, Source: '{{.Service.Name}}-{{.Task.Slot}}', Target: '/slot', VolumeOptions: {DriverConfig: {Name: trivet}}},
             {Type: volume, Source: nfs, Target: '/nfs', ReadOnly: true, VolumeOptions: {DriverConfig: {Name: local, Options: {type: nfs}}}},
             {Type: bind, Source: '/srv/data', Target: '/data'},
             {Type: bind, Source: '/srv/data/sockets', Target: '/sockets', ReadOnly: true},
             {Type: bind, Source: '/srv/app.conf', Target: '/conf'},
             {Type: bind, Source: '/srv/static', Target: '/static', ReadOnly: true},
             {Type: bind, Source: '/var/run/docker.sock', Target: '/docker.sock', ReadOnly: true},
             {Type: bind, Source: '/srv/../var', Target: '/var', ReadOnly: true}]}}}
      """;
  private static final String LONER =
      "{Name: shop_loner, Mode: {Global: {}}, TaskTemplate: {ContainerSpec: {Image: a}}}";

  private final SavedSwarm original =
      SavedSwarm.newBuilder()
          .addServices(
              SavedService.newBuilder()
                  .setService(SwarmDefinitions.objectOf("shop_web", Json.parse(WEB))))
          .addServices(
              SavedService.newBuilder()
                  .setService(SwarmDefinitions.objectOf("shop_loner", Json.parse(LONER))))
          .addNetworks(
              SwarmDefinitions.objectOf(
                  "proxy",
                  Json.parse(
                      "{Name: proxy, Driver: macvlan, Attachable: true, Options: {parent: eth0}}")))
          .build();

  @Test
  void everyServiceIsOnlyOnInternalNetworksOfItsOwn() {
    SavedSwarm copy = isolate(Openings.NONE);
    List<ServiceSpec> services = SwarmDefinitions.specsOf(copy);

    assertThat(services)
        .map(ServiceSpec::networks)
        .containsExactly(List.of("test__proxy", "test__host"), List.of("test__none"));
    assertThat(copy.getNetworksList())
        .hasSize(3)
        .map(DockerObject::getSpec)
        .allSatisfy(spec ->
            assertThat(spec)
                .contains("\"Internal\":true", "overlay")
                .doesNotContain("Attachable", "eth0"));
    assertThat(services)
        .allSatisfy(spec -> {
          assertThat(spec.ports()).isEmpty();
          assertThat(spec.edit().container().texts("DNSConfig", "Nameservers"))
              .containsExactly("127.0.0.1");
          assertThat(spec.labels())
              .containsKey(SwarmDefinitions.NO_BACKUP_LABEL)
              .containsEntry("traefik.enable", "false");
        });
    assertThat(copy.getServices(0).getService().getSpec())
        .contains("A=1", "IPC_LOCK")
        .doesNotContain("example.com", "traefik.http", "SYS_ADMIN", "gelf", "Reservations");
  }

  @Test
  void noMountLeadsToTheStacksDataOrToASocket() {
    CopyMounts mounts = mounts(Openings.NONE);
    ServiceSpec web =
        SwarmDefinitions.specsOf(Isolation.of(original, NAMES, Openings.NONE, mounts, _ -> {}))
            .getFirst();

    assertThat(web.container().mounts())
        .map(mount -> mount.target() + "=" + mount.source() + (mount.isReadOnly() ? ":ro" : ""))
        .containsExactly(
            "/up=test-up",
            "/external=test__external",
            "/slot=test_web-{{.Task.Slot}}",
            "/nfs=",
            "/data=",
            "/sockets=",
            "/conf=/srv/app.conf:ro",
            "/static=/srv/static:ro");
    assertThat(mounts.volumes())
        .map(CopyMounts.Volume::name)
        .containsExactly("test__external", "test-up", "test_web-1");
    assertThat(web.container().mounts().getFirst().driverOptions())
        .isEqualTo(Map.of("quota", "1g", "backup", "false"));
  }

  @Test
  void eachOptionOpensOnlyItsOwnWay() {
    ServiceSpec web =
        SwarmDefinitions.specsOf(
                isolate(
                    new Openings(
                        false, true, false, Set.of("/srv/data"), Set.of("proxy"), List.of())))
            .getFirst();

    assertThat(web.labels()).containsKeys("caddy", SwarmDefinitions.NO_BACKUP_LABEL);
    assertThat(web.networks()).containsExactly("proxy", "test__host");
    assertThat(web.edit().json().list("TaskTemplate", "Networks").getFirst().has("Aliases"))
        .isFalse();
    assertThat(web.container().mounts())
        .filteredOn(mount -> mount.isBind() && !mount.isReadOnly())
        .map(MountSpec::source)
        .containsExactly("/srv/data");
    assertThatThrownBy(
            () -> isolate(new Openings(false, false, false, Set.of("/typo"), Set.of(), List.of())))
        .hasMessageContaining("does not mount");
  }

  @Test
  void aCopyAvoidsAServerWithoutMemoryAndIsRejectedIfNoneHasRoom() {
    List<ServiceSpec> web = SwarmDefinitions.specsOf(original).subList(0, 1);
    List<SwarmNode> servers =
        Stream.of("a", "b").map(id -> PartialResponses.node(Json.object().put("ID", id))).toList();

    assertThat(Room.place(web, servers, Map.of("a", 3L << 30, "b", 1L << 30), _ -> false))
        .containsEntry("shop_web", List.of("b"));
    assertThatThrownBy(
            () -> Room.place(web, servers, Map.of("a", 2L << 30, "b", 1L << 30), _ -> false))
        .hasMessageContaining("memory left for a copy of shop_web");
    assertThat(Room.place(web, servers, Map.of("a", 2L << 30), _ -> true)).containsKey("shop_web");
  }

  @Test
  void aCloneNeedsLittleSpaceWhateverItsSizeAndABackupAllOfIt() {
    ClusterSpace space =
        ClusterSpace.newBuilder().setTotalBytes(100L << 30).setAvailableBytes(2L << 30).build();

    Room.requireSpace(space, 0, 90L << 30);
    assertThatThrownBy(() -> Room.requireSpace(space, 3L << 30, 0))
        .hasMessageContaining("has room for");
    assertThatThrownBy(
            () -> Room.requireSpace(space.toBuilder().setAvailableBytes(1 << 20).build(), 0, 1))
        .hasMessageContaining("has room for");
  }

  private SavedSwarm isolate(Openings openings) {
    return Isolation.of(original, NAMES, openings, mounts(openings), _ -> {});
  }

  private CopyMounts mounts(Openings openings) {
    return new CopyMounts(
        NAMES,
        openings,
        SwarmDefinitions.specsOf(original),
        Set.of("shop-up", "external", "shop_web-1"),
        "/srv/app.conf"::equals,
        _ -> {});
  }
}
