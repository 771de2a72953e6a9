package dev.trivet.docker.model;

import static dev.trivet.docker.model.DockerApi.ALL;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The tests of each recorded version. The expected values are those that {@code
 * chaos-tests/swarm/record-responses} gave Docker.
 */
abstract class ResponsesContract {
  private static final Map<String, String> TMPFS = Map.of("type", "tmpfs", "device", "tmpfs");
  private static final String OUTSIDE_A_SWARM = "outside a swarm: /info";

  private final String version;
  private final RecordedDaemon recorded;
  private final DockerApi docker;
  private final SwarmApi swarm;

  ResponsesContract(String version, Path directory) throws IOException {
    this.version = version;
    this.recorded = new RecordedDaemon(version, directory.resolve("socket"));
    this.docker = new DockerApi(recorded.daemon);
    this.swarm = docker.swarm();
  }

  @AfterEach
  void close() throws IOException {
    recorded.close();
  }

  /** Finds a misspelt name of an optional field, which would always read as absent. */
  @Test
  void everyComponentOfEveryRecordIsFilledBySomeResponse() throws ReflectiveOperationException {
    Map<String, Boolean> isFilled = new TreeMap<>();
    visit(
        List.of(
            docker.info(),
            DockerInfo.parse(recorded.responses.at(OUTSIDE_A_SWARM)),
            docker.containers("all=1"),
            docker.container("app"),
            docker.container("crashing"),
            docker.volumes(ALL),
            requireNonNull(docker.findVolume("remote")),
            images(),
            docker.image("box:1"),
            requireNonNull(docker.findPlugin("stand-in")),
            swarm.settings(),
            swarm.nodes(),
            swarm.services(),
            swarm.tasks(ALL),
            swarm.networks(),
            swarm.configs(ALL)),
        isFilled);

    isFilled.values().removeIf(filled -> filled);
    // Only the containerd image store has digests without a registry.
    assertThat(isFilled.keySet())
        .isEqualTo(
            isOld()
                ? Set.of(
                    "DockerInfo.firewallBackend",
                    "DockerInfo.hasContainerdImageStore",
                    "MountSpec.subpath",
                    "DockerImage.digests",
                    "DockerImage$Summary.digests")
                : Set.of());
  }

  private static void visit(@Nullable Object value, Map<String, Boolean> isFilled)
      throws ReflectiveOperationException {
    if (value instanceof Collection<?> items) {
      for (Object item : items) {
        visit(item, isFilled);
      }
    } else if (value instanceof Record) {
      String type = value.getClass().getName().replaceFirst(".*\\.", "");
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        Object part = component.getAccessor().invoke(value);
        boolean isEmpty =
            String.valueOf(part).matches("null|false|0|PT0S|unknown|OTHER|\\[]|\\{}|");
        isFilled.merge(type + "." + component.getName(), !isEmpty, Boolean::logicalOr);
        visit(part, isFilled);
      }
    }
  }

  @Test
  void aDaemonDescribesItselfAndItsPlaceInTheSwarm() {
    DockerInfo manager = docker.info();
    DockerInfo outside = DockerInfo.parse(recorded.responses.at(OUTSIDE_A_SWARM));

    assertThat(docker.oldestApiVersion()).isEqualTo(isOld() ? "1.12" : "1.24");
    assertThat(manager.name()).isEqualTo("n1");
    assertThat(manager.platform().dockerVersion()).startsWith(version + ".");
    assertThat(manager.platform())
        .extracting(Platform::system, Platform::architecture, Platform::memoryBytes)
        .containsExactly("linux", "x86_64", 2L << 30);
    assertThat(manager.systemTime()).isAfter(swarm.service("web").createdAt());
    assertThat(manager.rootDirectory()).isEqualTo("/var/lib/docker");
    assertThat(manager.hasContainerdImageStore()).isEqualTo(!isOld());
    assertThat(manager.hasLiveRestore()).isFalse();
    assertThat(manager.firewallBackend()).isEqualTo(isOld() ? "" : "iptables");
    assertThat(manager.securityOptions()).anyMatch(option -> option.startsWith("name=seccomp"));
    assertThat(manager.volumeDrivers()).containsExactly("local");
    assertThat(manager.swarm())
        .isEqualTo(
            new DockerInfo.Membership(
                "active",
                swarm.nodes().getFirst().id(),
                true,
                recorded.responses.text("/swarm", "ID"),
                List.of("10.91.0.1:2377")));
    assertThat(outside.hasLiveRestore()).isTrue();
    assertThat(outside.swarm())
        .isEqualTo(new DockerInfo.Membership("inactive", "", false, "", List.of()));
  }

  @Test
  void theSwarmDescribesItsManagerAndItsPausedWorker() {
    Platform platform = docker.info().platform();
    Map<String, String> engineLabels = Map.of("zone", "a");
    SwarmNode manager = swarm.node(docker.info().swarm().nodeId());
    SwarmNode worker = swarm.nodes().getLast();

    assertThat(manager)
        .isEqualTo(
            new SwarmNode(
                manager.id(),
                "n1",
                "manager",
                "active",
                "ready",
                "10.91.0.1",
                "10.91.0.1:2377",
                true,
                Map.of(),
                engineLabels,
                platform,
                manager.nanoCpus(),
                manager.plugins()));
    assertThat(manager.nanoCpus()).isPositive();
    assertThat(manager.plugins())
        .contains("Volume/local", "Volume/stand-in:latest", "Network/overlay", "Log/json-file");
    assertThat(worker)
        .isEqualTo(
            new SwarmNode(
                worker.id(),
                "n2",
                "worker",
                "pause",
                "ready",
                "10.91.0.2",
                "",
                false,
                Map.of("disk", "fast"),
                engineLabels,
                platform,
                manager.nanoCpus(),
                worker.plugins()));
    assertThat(worker.plugins()).contains("Volume/local").doesNotContain("Volume/stand-in:latest");
  }

  @Test
  void theSwarmsSettingsHaveItsTokensButDoNotPrintThem() {
    SwarmSettings settings = swarm.settings();
    Json tokens = recorded.responses.at("/swarm", "JoinTokens");

    assertThat(settings)
        .isEqualTo(
            new SwarmSettings(
                Duration.ofSeconds(7), tokens.text("Manager"), tokens.text("Worker")));
    assertThat(settings.toString()).doesNotContain("token-");
  }

  @Test
  void aServiceHasTheSettingsThatItWasGiven() {
    Service web = swarm.service("web");
    ContainerSpec container = web.container();

    assertThat(web.isUpdating()).isTrue();
    assertThat(requireNonNull(web.update()).startedAt()).isAfter(web.createdAt());
    assertThat(web.spec())
        .isEqualTo(
            new ServiceSpec(
                "web",
                Map.of(Service.IMAGE_LABEL, "box:1"),
                ServiceSpec.Mode.REPLICATED,
                1,
                new TaskSpec(
                    container,
                    List.of("node.role==manager"),
                    1,
                    "on-failure",
                    4,
                    64L << 20,
                    new Needs(0, 0, false, List.of(), ""),
                    1,
                    web.spec().task().document()),
                List.of(swarm.network("back").id()),
                List.of(new ServiceSpec.Port(80, 8080, "tcp", true)),
                true,
                false,
                web.spec().document()));
    assertThat(container)
        .isEqualTo(
            new ContainerSpec(
                docker.image("box:1").id(),
                List.of("sleep", "1d"),
                List.of("MODE=fast"),
                Map.of("role", "front"),
                List.of(
                    new MountSpec("bind", "/srv", "/srv", true, "", "", Map.of(), Map.of()),
                    new MountSpec(
                        "volume",
                        "data",
                        "/data",
                        false,
                        "",
                        "local",
                        TMPFS,
                        Map.of("keep", "yes"))),
                List.of(
                    new ContainerSpec.FileReference(
                        "password-1",
                        requireNonNull(swarm.secrets().get("password-1")),
                        "password")),
                List.of(
                    new ContainerSpec.FileReference(
                        "options-1",
                        requireNonNull(swarm.configIds().get("options-1")),
                        "/options")),
                List.of("CMD-SHELL", "true"),
                Duration.ofSeconds(3),
                container.document()));
  }

  @Test
  void aServiceWithoutSettingsHasDockersDefaults() {
    Service global = swarm.service("global");

    assertThat(global.update()).isNull();
    assertThat(global.container().stopGracePeriod()).isNull();
    assertThat(global.spec().task())
        .isEqualTo(
            new TaskSpec(
                global.container(),
                List.of("node.id==none"),
                0,
                "any",
                0,
                0,
                new Needs(0, 0, false, List.of(), ""),
                0,
                global.spec().task().document()));
    assertThat(swarm.services())
        .map(Service::spec)
        .extracting(ServiceSpec::name, ServiceSpec::mode, ServiceSpec::rollbackStartsFirst)
        .containsExactlyInAnyOrder(
            tuple("web", ServiceSpec.Mode.REPLICATED, false),
            tuple("global", ServiceSpec.Mode.GLOBAL, true),
            tuple("replicatedjob", ServiceSpec.Mode.JOB, true),
            tuple("globaljob", ServiceSpec.Mode.JOB, true));
  }

  @Test
  void aServiceHasItsNeedsAndItsPreviousSpec() {
    assertThat(swarm.service("globaljob").spec().task().needs())
        .isEqualTo(
            new Needs(
                500_000_000,
                32 << 20,
                true,
                List.of(new Needs.ImagePlatform("linux", "arm64")),
                "local"));
    assertThat(requireNonNull(swarm.service("web").previousSpec()).task().forceUpdate()).isZero();
  }

  @Test
  void aTemplatedSecretIsToldApart() {
    assertThat(swarm.templatedSecrets()).containsExactly("templated-1");
  }

  @Test
  void anUpdatesNewTaskHasNoServerWhileTheOldOneKeepsThePort() {
    Service web = swarm.service("web");
    List<Task> tasks =
        swarm.tasks(ALL).stream().filter(task -> task.serviceId().equals(web.id())).toList();
    Task waiting = tasks.getFirst();
    Task old = tasks.getLast();

    assertThat(tasks).hasSize(2).allMatch(task -> task.desiredState() == Task.State.RUNNING);
    assertThat(waiting.describe()).startsWith("pending (no suitable node");
    assertThat(waiting.spec().hasSettingsOf(web.spec().task())).isTrue();
    assertThat(old.spec().hasSettingsOf(web.spec().task())).isFalse();
    assertThat(tasks).map(Task::slot).containsOnly(1L);
    assertThat(old.networkDrivers()).containsExactly("overlay");
    assertThat(waiting.nodeId()).isEmpty();
    assertThat(waiting.containerId()).isEmpty();
    assertThat(old.describe()).isEqualTo("starting");
    assertThat(old.nodeId()).isEqualTo(docker.info().swarm().nodeId());
    assertThat(old.addresses()).singleElement().asString().matches("10\\.200\\.7\\.\\d+/24");
    assertThat(old.spec().forceUpdate()).isZero();
    assertThat(docker.containers("all=1"))
        .filteredOn(container -> container.id().equals(old.containerId()))
        .extracting(
            container -> container.label(ContainerSummary.TASK_LABEL),
            container -> container.label(ContainerSummary.SERVICE_ID_LABEL),
            container -> container.label(ContainerSummary.SERVICE_NAME_LABEL))
        .containsExactly(tuple(old.id(), web.id(), "web"));
  }

  @Test
  void aContainerIsTheSameInAnInspectionAndInAListing() {
    DockerContainer app = docker.container("app");
    ContainerSummary listed =
        docker.containers("all=1").stream()
            .filter(each -> each.id().equals(app.id()))
            .findFirst()
            .orElseThrow();
    Instant started = app.state().startedAt();

    assertThat(app)
        .isEqualTo(
            new DockerContainer(
                app.id(),
                "app",
                docker.image("box:1").id(),
                "box:1",
                "/bin/busybox",
                List.of("MODE=slow", "PG_MAJOR=17"),
                Map.of("role", "app"),
                new DockerContainer.State("running", true, false, 0, started, false),
                "always",
                25,
                app.mounts(),
                List.of(
                    new MountSpec(
                        "volume", "scratch", "/scratch", false, "", "local", TMPFS, Map.of()))));
    assertThat(started).isBetween(swarm.service("web").createdAt(), docker.info().systemTime());
    assertThat(listed)
        .isEqualTo(
            new ContainerSummary(
                app.id(), List.of("/app"), "running", app.labels(), listed.mounts()));
    for (List<MountPoint> mounts : List.of(app.mounts(), listed.mounts())) {
      assertThat(mounts)
          .contains(
              new MountPoint("bind", "", "", "/srv", "/srv", false),
              new MountPoint(
                  "volume",
                  "scratch",
                  "local",
                  "/var/lib/docker/volumes/scratch/_data",
                  "/scratch",
                  true))
          .filteredOn(MountPoint::isAnonymous)
          .map(MountPoint::destination)
          .containsExactly("/cache");
    }
  }

  @Test
  void aContainerThatKeepsCrashingRunsButIsNotSteady() {
    DockerContainer.State state = docker.container("crashing").state();

    assertThat(state)
        .isEqualTo(new DockerContainer.State("restarting", true, true, 3, state.startedAt(), true));
    assertThat(state.isSteady()).isFalse();
  }

  @Test
  void requestsThatCreateOrRunSomethingReturnItsIdOrExitCode() {
    assertThat(docker.createContainer(Json.object())).matches("[0-9a-f]{64}");
    assertThat(docker.awaitExit("job")).isEqualTo(5);
    assertThat(docker.exitCodeOf(docker.createExec("app", Json.object()))).hasValue(7);
    assertThat(swarm.create(Json.object()).name()).isEqualTo("globaljob");
    assertThat(swarm.networks())
        .extracting(DockerNetwork::id, DockerNetwork::name, network -> network.spec().configFrom())
        .contains(tuple(docker.createNetwork(Json.object()), "lan", "template"));
  }

  @Test
  void volumesHaveTheirDriversStatusAndWarnings() {
    DockerVolume.Listing listing = docker.volumes(ALL);

    assertThat(listing.volumes())
        .contains(
            new DockerVolume(
                "scratch", "local", "/var/lib/docker/volumes/scratch/_data", TMPFS, Map.of()));
    assertThat(listing.warnings()).singleElement().asString().contains("it has no password");
    assertThat(docker.findVolume("remote"))
        .isEqualTo(
            new DockerVolume(
                "remote",
                "stand-in:latest",
                "",
                Map.of("size", "1k"),
                Map.of("spares", "true", "quota_bytes", "1024", "mounts", "")));
    assertThat(docker.findVolume("missing")).isNull();
    assertThat(docker.findPlugin("stand-in"))
        .isEqualTo(new DockerPlugin(List.of("/usr/bin/python3", "/driver.py"), true));
  }

  @Test
  void anImageIsTheSameInAnInspectionAndInAListing() {
    String id = swarm.service("web").image();
    List<String> digests = isOld() ? List.of() : List.of("box@" + id);

    assertThat(docker.findImage("box:1"))
        .isEqualTo(
            new DockerImage(
                id,
                digests,
                "amd64",
                List.of("PG_MAJOR=17"),
                List.of("/cache"),
                List.of("CMD", "/bin/busybox", "true")));
    assertThat(images()).containsExactly(new DockerImage.Summary(id, List.of("box:1"), digests));
  }

  @Test
  void networksAndConfigsHaveTheirSettings() {
    DockerNetwork.Spec back = swarm.network("back").spec();
    SwarmConfig config = swarm.config("options-1");

    assertThat(back.labels()).isEqualTo(Map.of("tier", "back"));
    assertThat(back.options()).containsEntry("com.docker.network.driver.mtu", "1450");
    assertThat(back.subnets()).containsExactly("10.200.7.0/24");
    assertThat(back.configFrom()).isEmpty();
    assertThat(swarm.configIds()).isEqualTo(Map.of(config.name(), config.id()));
    assertThat(config.version()).isPositive();
    assertThat(config.labels()).isEqualTo(Map.of("kind", "yaml"));
    assertThat(config.content()).isEqualTo("a: 1");
  }

  @Test
  void anUpdateSendsAllOtherFieldsBackAndNothingWithoutAChange() {
    Json service = response("/services", "web");
    Json expected = service.at("Spec").copy();
    expected.child("Mode", "Replicated").put("Replicas", 3);

    swarm.update("web", editor -> editor.setReplicas(1));
    swarm.update("web", editor -> editor.setReplicas(3));

    assertThat(recorded.updates)
        .containsExactly(
            "/services/web/update?version=" + service.number("Version", "Index") + " " + expected);
  }

  @Test
  void aSpecThatLosesItsIdsGetsThoseOfAnotherSwarmAndItsRecordStaysAsItWas() {
    ServiceSpec original = swarm.service("web").spec();
    ServiceEditor editor = original.edit();

    editor.removeFileIds();
    ServiceSpec saved = editor.spec();
    editor.resolveFiles(Map.of("password-1", "s"), Map.of("options-1", "c"));
    editor.replaceNetworks(_ -> "n");

    assertThat(saved.document().copy().toString()).doesNotContain("SecretID", "ConfigID");
    assertThat(editor.spec().container().secrets()).map(file -> file.id()).containsExactly("s");
    assertThat(editor.spec().container().configs()).map(file -> file.id()).containsExactly("c");
    assertThat(editor.spec().networks()).containsExactly("n");
    assertThat(original).isEqualTo(swarm.service("web").spec());
  }

  @Test
  void aMissingRequiredFieldIsAnErrorThatNamesIt() {
    response("/services", "web").at("Spec", "TaskTemplate", "ContainerSpec").remove("Image");
    recorded.responses.at("/containers/app/json").list("Mounts").getFirst().remove("RW");
    recorded.responses.at("/containers/job/wait").remove("StatusCode");

    assertThatThrownBy(swarm::services)
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DOCKER_FAILED))
        .hasMessage("Docker's service lacks the field Spec.TaskTemplate.ContainerSpec.Image");
    assertThatThrownBy(() -> docker.container("app"))
        .hasMessage("Docker's container lacks the field Mounts.RW");
    assertThatThrownBy(() -> docker.awaitExit("job")).hasMessageEndingWith("StatusCode");
  }

  @Test
  void aFieldOfTheWrongTypeIsAnErrorThatDoesNotQuoteIt() {
    response("/services", "web").at("Spec", "TaskTemplate", "ContainerSpec").put("Env", "hunter2");
    response("/services", "global").at("Spec", "TaskTemplate").put("Placement", "hunter2");
    recorded.responses.at("/info").put("SystemTime", "hunter2");

    assertThatThrownBy(() -> swarm.service("web"))
        .hasMessage(
            "the field Spec.TaskTemplate.ContainerSpec.Env of Docker's service is not a list");
    assertThatThrownBy(() -> swarm.service("global"))
        .hasMessage("the field Spec.TaskTemplate.Placement of Docker's service is not an object");
    assertThatThrownBy(docker::info)
        .hasMessage("the field SystemTime of Docker's info is not a time")
        .hasNoCause();
  }

  @Test
  void anUnusualObjectDoesNotFailItsListing() {
    Json task = recorded.responses.list("/tasks").getFirst().put("ID", "odd");
    task.put("Status", Map.of("State", "hibernating")).put("Spec", Map.of("Runtime", "attachment"));
    response("/services", "web").at("Spec").put("Mode", Map.of("Sharded", Map.of()));
    recorded.responses.list("/nodes").forEach(node -> node.put("Description", Map.of()));

    assertThat(swarm.tasks(ALL))
        .filteredOn(each -> !each.spec().hasContainer())
        .extracting(Task::id, Task::state)
        .containsExactly(tuple("odd", Task.State.UNKNOWN));
    assertThat(swarm.service("web").spec().mode()).isEqualTo(ServiceSpec.Mode.OTHER);
    assertThat(swarm.nodes()).map(SwarmNode::hostname).containsExactly("", "");
  }

  private boolean isOld() {
    return version.equals("20.10");
  }

  private List<DockerImage.Summary> images() {
    List<DockerImage.Summary> images = new ArrayList<>();
    docker.forEachImage(images::add);
    return images;
  }

  private Json response(String listing, String name) {
    return recorded.responses.list(listing).stream()
        .filter(item -> item.text("Spec", "Name").equals(name))
        .findFirst()
        .orElseThrow();
  }
}
