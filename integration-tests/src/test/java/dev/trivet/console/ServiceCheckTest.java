package dev.trivet.console;

import static dev.trivet.console.FakeSwarm.bind;
import static dev.trivet.console.FakeSwarm.volume;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeOptions;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.services.Cause;
import dev.trivet.proto.services.Cause.Kind;
import dev.trivet.proto.services.CheckRequest;
import dev.trivet.proto.services.Footprint;
import dev.trivet.proto.services.FootprintsRequest;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServiceCheck.State;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.SilenceReport;
import dev.trivet.proto.services.Spares;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each cause is seen and then cured, from Docker's JSON to a real node's verdict. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ServiceCheckTest {
  private static final String ON_TRIVET = volume("db", "trivet");

  private InProcessCluster cluster;
  private FakeSwarm swarm;
  private TrivetClient root;
  private TrivetClient driver;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    swarm = new FakeSwarm(directory.resolve("docker.sock"));
    cluster = new InProcessCluster(directory, 1, ServiceCheckTest::withNamedMetrics);
    cluster.awaitStart("n1");
    try (TrivetClient anonymous = connect().connect()) {
      ConsoleUser.eventually()
          .ignoreExceptions()
          .until(() -> anonymous.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
      List.of("root", "volumes", "alice").forEach(user -> SecureConsole.addUser(anonymous, user));
      anonymous.access().grantRole("root", "root");
      anonymous.access().addRole("volume-driver");
      anonymous.access().grantRole("volumes", "volume-driver");
      anonymous.access().enable();
    }
    root = connect().user("root", SecureCluster.PASSWORD).connect();
    driver = connect().user("volumes", SecureCluster.PASSWORD).connect();
    List.of("db", "web-1", "web-2").forEach(name -> root.volumes().create(name, 0, false));
  }

  @BeforeEach
  void reset() {
    swarm.reset();
    setShared(false);
  }

  @AfterAll
  void stop() throws IOException {
    swarm.close();
    driver.close();
    root.close();
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {Type: volume, Source: shop_data, Target: '/data'}                    | LOCAL_VOLUME     | volume shop_data
          {Type: volume, Source: 'x-{{.Task.ID}}', Target: '/data'}             | LOCAL_VOLUME     | volume x-
          {Type: volume, Source: db, Target: '/data', VolumeOptions: {DriverConfig: {Name: local}}} | LOCAL_VOLUME | volume db
          {Type: volume, Target: '/data'}                                       | ANONYMOUS_VOLUME | /data is
          {Type: bind, Source: '/srv/up\\u001bloads/', Target: '/data'}          | BIND_MOUNT       | /srv/up?loads on
          {Type: bind, Source: '/running', Target: '/data'}                     | BIND_MOUNT       | /running
          """)
  void localDataIsACauseUntilItIsOnTrivet(String mount, Kind kind, String text) {
    swarm.deploy("web", mount);
    assertAlerts(kind, text);

    swarm.deploy("web", ON_TRIVET);
    assertQuiet(State.SURVIVES);
  }

  @Test
  void aVolumeThatTheImageDeclaresIsSeenInTheContainer() {
    swarm.deploy("web", "");
    swarm.run(2, "web", "", "local", "/var/lib/mysql");
    assertAlerts(Kind.ANONYMOUS_VOLUME, "/var/lib/mysql");

    swarm.deploy("web", "{Type: tmpfs, Target: '/var/lib/mysql'}");
    assertQuiet(State.SURVIVES);
  }

  @ParameterizedTest
  @CsvSource({"db, trivet, db", "db, '', db", "{{.Service.Name}}-{{ .Task.Slot }}, trivet, web-1"})
  void aTwinAlertsEvenForAnOldAndMarkedService(String source, String driverName, String twin) {
    swarm
        .deployEarlier("web", volume(source, driverName))
        .child("Labels")
        .put("dev.trivet.local", "true");
    swarm.setVolumes(3, "{Name: " + twin + "}");
    assertAlerts(Kind.TWIN, "on host3 has the name of its Trivet volume " + twin);

    swarm.setVolumes(3, "{Name: other}");
    assertQuiet(State.MARKED_LOCAL);
  }

  @Test
  void constraintsThatAllowOneServerPinAService() {
    Json placement = swarm.deploy("web", ON_TRIVET).child("TaskTemplate", "Placement");
    placement.put("Constraints", List.of("node.hostname != HOST1", "node.labels.Disk==ssd"));
    swarm.node(1).child("Spec", "Labels").put("Disk", "ssd");
    swarm.node(2).child("Spec", "Labels").put("Disk", "ssd");
    assertAlerts(Kind.PINNED, "only the server host2");

    swarm.node(3).child("Spec", "Labels").put("Disk", "SSD");
    assertQuiet(State.SURVIVES);

    swarm.node(3).child("Status").put("State", "down");
    assertQuiet(State.SURVIVES);
  }

  @Test
  void anImageThatOneServerHasBuiltMustBeCopiedOrPushed() {
    Json container = swarm.deploy("web", "").child("TaskTemplate", "ContainerSpec");
    container.put("Image", "docker.io/library/shop");
    String built = "{Id: 'sha256:1', RepoTags: ['shop:latest'], RepoDigests: null}";
    swarm.setImages(1, built);
    assertAlerts(Kind.LOCAL_IMAGE, "only host1 has its image shop:latest");

    swarm.setImages(2, built);
    assertQuiet(State.SURVIVES);

    swarm.setImages(2, "");
    swarm.setImages(1, built.replace("null", "['shop@sha256:2']"));
    assertQuiet(State.SURVIVES);
  }

  @Test
  void severalReplicasNeedASharedVolumeOrOneEach() {
    swarm.deploy("web", ON_TRIVET).child("Mode", "Replicated").put("Replicas", 2);
    assertAlerts(Kind.EXCLUSIVE_VOLUME, "it has 2 replicas");

    setShared(true);
    assertQuiet(State.SURVIVES);

    swarm
        .deploy("web", volume("web-{{.Task.Slot}}", "trivet"))
        .child("Mode", "Replicated")
        .put("Replicas", 2);
    assertQuiet(State.SURVIVES);
    assertThat(check().getServices(0).getVolumesList()).containsExactly("web-1", "web-2");
  }

  @Test
  void sparesNeedAManagerEachAndAreShownWithTheirHolder() throws Exception {
    var _ =
        root.volumes()
            .create(CreateVolumeRequest.newBuilder().setName("spared").setSpares(true).build());
    Json spec = swarm.deploy("web", volume("spared", "trivet"));
    spec.child("Mode", "Replicated").put("Replicas", 3);
    assertAlerts(Kind.SPARES, "can end up on the server");
    spec.child("TaskTemplate", "Placement").put("MaxReplicas", 1);
    Json policy = spec.child("TaskTemplate", "RestartPolicy").put("Condition", "on-failure");
    assertAlerts(Kind.SPARES, "does not replace every task");
    policy.put("Condition", "any");
    assertQuiet(State.SURVIVES);
    assertThat(check().getServices(0).getSpares().getReadyList()).isEmpty();

    swarm.node(3).at("Status").put("State", "down");
    for (int server : List.of(2, 3)) {
      var _ =
          services(driver)
              .report(swarm.survey(server).toBuilder().addAwaitedVolumes("spared").build());
    }
    var _ =
        SessionGrant.open(
            root.channel(),
            SessionGrant.request("spared", "host1, volume plugin", Duration.ofMinutes(5)).build(),
            Duration.ofMinutes(1),
            System::nanoTime);
    Spares spares =
        services(root).check(CheckRequest.getDefaultInstance()).getServices(0).getSpares();
    assertThat(spares.getHolder()).isEqualTo("host1");
    assertThat(spares.getReadyList()).containsExactly("host2");
    assertThat(metrics().lines())
        .contains(
            "trivet_services_fewest_spares 1",
            "trivet_service_spares{service=\"web\"} 1",
            "trivet_service_holder{server=\"host1\",service=\"web\"} 1");

    assertThatThrownBy(() ->
            root.volumes()
                .update(UpdateVolume.newBuilder().setName("spared").setShared(true).build()))
        .hasMessageContaining("cannot both be shared and have spares");
    assertThat(root.volumes().get("spared").getShared()).isFalse();
  }

  @Test
  void twoServicesCannotShareAnExclusiveVolume() {
    swarm.deploy("web", ON_TRIVET);
    Json worker = swarm.deployEarlier("worker", ON_TRIVET);
    assertAlerts(Kind.EXCLUSIVE_VOLUME, "the service worker uses too");

    worker.child("Mode", "Replicated").put("Replicas", 0);
    assertQuiet(State.SURVIVES);
  }

  @Test
  void aServiceOnOneServerCannotHaveTwoWritersEither() {
    Json web = swarm.deploy("web", ON_TRIVET);
    web.child("TaskTemplate", "Placement").put("Constraints", List.of("node.hostname == host1"));
    web.child("Mode", "Replicated").put("Replicas", 2);

    assertThat(check().getServices(0).getCausesList())
        .map(Cause::getKind)
        .contains(Kind.EXCLUSIVE_VOLUME);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UpdateConfig", "RollbackConfig"})
  void anExclusiveVolumeNeedsStopFirst(String config) {
    Json order = swarm.deploy("web", ON_TRIVET).child(config).put("Order", "start-first");
    assertAlerts(Kind.START_FIRST, "start the new container first");

    order.put("Order", "stop-first");
    assertQuiet(State.SURVIVES);
  }

  @Test
  void anEvictionIsAFindingUntilItsServerIsBackAndItIsOld() {
    EvictionLabels.pause(swarm.node(2).at("Spec"), Instant.parse("2020-01-01T00:00:00Z"));
    assertThat(check().getServers(1).getIsEvicted()).isTrue();
    assertThat(evictions(root)).containsExactly("Server host2 stopped responding, and was evicted");
    assertThat(evictions(driver)).singleElement().asString().doesNotContain("host2");

    EvictionLabels.release(swarm.node(2).at("Spec"));
    assertThat(check().getServers(1).getEvictedMillis()).isPositive();
    assertThat(evictions(root)).isEmpty();

    EvictionLabels.recordTime(swarm.node(2).at("Spec"), Instant.now());
    swarm.report(driver);
    assertThat(evictions(root)).hasSize(1);
  }

  private static List<String> evictions(TrivetClient client) {
    return client.cluster().status().getVerdict().getFindingsList().stream()
        .filter(finding -> finding.getKind() == Finding.Kind.SERVER_EVICTED)
        .map(Finding::getText)
        .toList();
  }

  @Test
  void aManagerThatCannotMoveServicesIsNamed() {
    swarm.report(driver);
    var _ =
        services(driver)
            .report(swarm.survey(3).toBuilder().setFailoverProblem("cannot remove tasks").build());

    assertThat(services(root).check(CheckRequest.getDefaultInstance()).getFailoverProblemsList())
        .containsExactly("host3 cannot remove tasks");
  }

  @Test
  void aDrainedManagerWithoutADriverIsNamed() {
    swarm.node(3).put("ID", "never-reported").child("Spec").put("Availability", "drain");

    ServicesCheck check =
        services(root)
            .check(CheckRequest.newBuilder().setSwarm(swarm.survey(1).getSwarm()).build());

    assertThat(check.getFailoverProblemsList())
        .anyMatch(problem -> problem.startsWith("host3 is a manager without a volume driver"));
  }

  @Test
  void aFootprintHasWhatOnlyTheServersShowAlsoOfALostOne() {
    swarm
        .deploy("web", volume("db", "") + "," + volume("cache", ""))
        .child("TaskTemplate", "ContainerSpec")
        .put("Image", "shop");
    swarm.run(2, "web", "", "local", "/var/lib/mysql");
    swarm.setImages(2, "{Id: 'sha256:1', RepoTags: ['shop:latest']}");
    EvictionLabels.pause(swarm.node(2).at("Spec"), Instant.EPOCH);
    swarm.report(driver);
    FootprintsRequest request = FootprintsRequest.newBuilder().setNeedsQuorum(true).build();

    assertThat(services(driver).listFootprints(request).getByServiceIdOrThrow("web"))
        .isEqualTo(
            Footprint.newBuilder()
                .addAnonymousTargets("/var/lib/mysql")
                .addPortableVolumes("db")
                .setLocalImage("shop:latest")
                .addAllServersWithoutImage(List.of("id1", "id3"))
                .build());
    try (TrivetClient alice = connect().user("alice", SecureCluster.PASSWORD).connect()) {
      assertThatThrownBy(() -> services(alice).listFootprints(request))
          .hasMessageContaining("PERMISSION_DENIED");
    }
  }

  @Test
  void onlyDriversMayReportSilentServers() {
    SilenceReport first =
        SilenceReport.newBuilder().setServerId("id1").putSilentMillis("id3", 500).build();
    SilenceReport second = first.toBuilder().setServerId("id2").build();
    ConsoleUser.eventually()
        .untilAsserted(() -> {
          var _ = services(driver).exchangeSilences(first);
          assertThat(services(driver).exchangeSilences(second).getOthersList())
              .containsExactly(first);
        });

    try (TrivetClient alice = connect().user("alice", SecureCluster.PASSWORD).connect()) {
      assertThatThrownBy(() -> services(alice).exchangeSilences(first))
          .hasMessageContaining("PERMISSION_DENIED");
    }
  }

  @Test
  void twoManagersAreTooFew() {
    swarm.deploy("web", ON_TRIVET);
    swarm.node(1).at("Spec").put("Role", "worker");
    ServicesCheck check = check();
    assertThat(check.getServices(0).getState()).isEqualTo(State.AT_RISK);
    assertThat(findings(root)).singleElement().asString().contains("only 2 managers");

    swarm.node(1).at("Spec").put("Role", "manager");
    assertQuiet(State.SURVIVES);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{Type: bind, Source: '/var/run/docker.sock', Target: '/var/run/docker.sock'}",
        "{Type: bind, Source: '/srv/php/fpm.sock', Target: '/fpm'}",
        "{Type: bind, Source: '/etc/localtime', Target: '/etc/localtime'}",
        "{Type: bind, Source: '/srv/conf', Target: '/conf', ReadOnly: true}",
        "{Type: volume, Source: seed, Target: '/seed', ReadOnly: true}",
        "{Type: tmpfs, Target: '/tmp'}",
        "{Type: volume, Source: db, Target: '/data'}",
        "{Type: volume, Source: new, Target: '/data', VolumeOptions: {DriverConfig: {Name: trivet}}}",
        "{Type: volume, Source: a, Target: '/a', VolumeOptions: {DriverConfig: {Name: rexray}}}",
        "{Type: volume, Source: a, Target: '/a', VolumeOptions: {DriverConfig: {Options: {type: nfs}}}}",
        "{Type: volume, Source: a, Target: '/a', VolumeOptions: {Labels: {'dev.trivet.local': ''}}}"
      })
  void mountsThatLoseNothingAreNoNoise(String mount) {
    swarm.deploy("web", mount);

    assertQuiet(State.SURVIVES);
  }

  @Test
  void anExternalVolumeIsWhatTheServersMakeOfIt() {
    swarm.deploy("web", volume("media", ""));
    swarm.run(1, "web", "media", "rexray", "/data");
    assertQuiet(State.SURVIVES);

    swarm.run(1, "web", "media", "local", "/data");
    swarm.setVolumes(1, "{Name: media, Options: {type: cifs}}");
    assertAlerts(Kind.LOCAL_VOLUME, "media");

    FakeSwarm.SERVERS.forEach(
        each -> swarm.setVolumes(each, "{Name: media, Options: {type: cifs}}"));
    assertQuiet(State.SURVIVES);
  }

  @Test
  void globalStoppedAndOldServicesRaiseNoAlertAndTrivetsOwnAreNotListed() {
    swarm.deploy("global", bind("/srv")).put("Mode", Json.parse("{Global: {}}"));
    swarm.deploy("job", bind("/srv")).put("Mode", Json.parse("{ReplicatedJob: {}}"));
    swarm.deploy("stopped", bind("/srv")).child("Mode", "Replicated").put("Replicas", 0);
    swarm.deployEarlier("old", bind("/srv"));
    swarm.deploy("trivet_node-1", volume("trivet_data-1", ""));
    swarm.deploy("on-our-image", "");
    swarm.run(1, "on-our-image", "", "local", "/var/lib/trivet");

    assertThat(check().getServicesList())
        .map(service -> service.getName() + " " + service.getState())
        .containsExactly(
            "old AT_RISK", "on-our-image SURVIVES", "global GLOBAL", "stopped STOPPED");
    assertThat(findings(root)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ' True '          | MARKED_LOCAL | 0
          false             | AT_RISK      | 2
          /host/            | AT_RISK      | 1
          cache             | AT_RISK      | 1
          he                | AT_RISK      | 2
          /srv , shop_cache | SURVIVES     | 0
          """)
  void aMarkCoversAServiceOrSomeOfItsMounts(String mark, State state, int causes) {
    Json spec = swarm.deploy("shop_web", bind("/srv") + "," + volume("shop_cache", ""));
    spec.child("TaskTemplate", "ContainerSpec", "Labels").put("dev.trivet.local", mark);

    ServiceCheck service = check().getServices(0);

    assertThat(service.getState()).isEqualTo(state);
    assertThat(service.getCausesList()).hasSize(causes);
  }

  @Test
  void aServiceIsUnknownWhileAServerHasNotReported() {
    swarm.deploy("web", ON_TRIVET);
    swarm.report(driver);
    swarm.node(3).put("ID", "a-new-server");
    CheckRequest now = CheckRequest.newBuilder().setSwarm(swarm.survey(1).getSwarm()).build();

    ServicesCheck check = services(root).check(now);

    assertThat(check.getServices(0).getState()).isEqualTo(State.UNCHECKED);
    assertThat(check.getUnreportedServersList()).containsExactly("host3");
  }

  @Test
  void aHugeSwarmIsCutToTheLimitsAndSaysSo() {
    for (int i = 0; i < 1000; i++) {
      swarm.deploy("s" + i, bind("/srv/" + "x".repeat(200)));
    }

    ServicesCheck check = check();

    assertThat(check.getOmittedServices()).isPositive().isEqualTo(1000 - check.getServicesCount());
    assertThat(findings(root)).hasSize(5);
  }

  @Test
  void onlyTheDriverReportsAndOnlyRootSeesNames() {
    swarm.deploy("payroll", bind("/srv"));
    swarm.report(driver);
    swarm.deploy("payroll", "");
    ServerReport forged = swarm.survey(1);

    try (TrivetClient alice = connect().user("alice", SecureCluster.PASSWORD).connect()) {
      assertThatThrownBy(() -> services(alice).report(forged)).hasMessageContaining("denied");
      assertThat(findings(alice)).containsExactly("A service may not survive its server");
    }
    assertThatThrownBy(() -> services(driver).check(CheckRequest.getDefaultInstance()))
        .hasMessageContaining("denied");
    assertThat(findings(root)).singleElement().asString().startsWith("Service payroll may not");
  }

  private void assertAlerts(Kind kind, String text) {
    ServiceCheck service = check().getServices(0);
    assertThat(service.getState()).isEqualTo(State.AT_RISK);
    assertThat(service.getCausesList()).map(Cause::getKind).containsExactly(kind);
    assertThat(findings(root)).singleElement().asString().contains("Service web ", text);
  }

  private void assertQuiet(State state) {
    ServiceCheck service = check().getServices(0);
    assertThat(service.getCausesList()).isEmpty();
    assertThat(service.getState()).isEqualTo(state);
    assertThat(findings(root)).isEmpty();
  }

  private ServicesCheck check() {
    swarm.report(driver);
    return services(root).check(CheckRequest.getDefaultInstance());
  }

  private void setShared(boolean isShared) {
    var _ =
        root.volumes().update(UpdateVolume.newBuilder().setName("db").setShared(isShared).build());
  }

  private static List<String> findings(TrivetClient client) {
    return client.cluster().status().getVerdict().getFindingsList().stream()
        .filter(finding ->
            finding.getKind() == Finding.Kind.SERVICE_AT_RISK
                || finding.getKind() == Finding.Kind.TOO_FEW_MANAGERS)
        .map(Finding::getText)
        .toList();
  }

  private static ServicesGrpc.ServicesBlockingStub services(TrivetClient client) {
    return ServicesGrpc.newBlockingStub(client.channel());
  }

  private String metrics() throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI page = URI.create("http://" + cluster.endpoint() + "/metrics");
      return http.send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private static NodeOptions withNamedMetrics(NodeOptions options) {
    return new NodeOptions(
        options.name(),
        options.data(),
        options.addresses(),
        options.bindHost(),
        options.secret(),
        options.initial(),
        options.limits(),
        options.space(),
        options.tls(),
        options.tokens(),
        100,
        options.origins(),
        options.s3(),
        options.accessKeySecret(),
        options.keyRetention());
  }

  private TrivetClient.Builder connect() {
    return TrivetClient.builder(List.of(cluster.endpoint())).deadline(Duration.ofMinutes(1));
  }
}
