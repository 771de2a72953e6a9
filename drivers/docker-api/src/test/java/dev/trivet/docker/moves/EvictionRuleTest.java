package dev.trivet.docker.moves;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.proto.services.Footprint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The server n1 is lost, and runs the task "a" of the service "app". Each server has 4 GiB. */
final class EvictionRuleTest {
  private static final long GIB = 1L << 30;

  private final List<Json> services = new ArrayList<>();
  private final List<Json> tasks = new ArrayList<>();
  private final Json n2 = server(2);
  private final Json n3 = server(3);
  private final Json service = addService("app");
  private final Json template = service.at("Spec", "TaskTemplate");
  private final Json first = addTask("a", service, 1, "n1");
  private final Footprint.Builder footprint = Footprint.newBuilder();

  @Test
  void onlyTheWantedTasksOfTheLostServerMove() {
    addTask("b", service, 2, "n2");
    addTask("c", service, 2, "n1").put("DesiredState", "shutdown");
    addTask("d", service, 3, "n1").child("Status").put("State", "preparing");

    assertThat(removed()).containsExactly("a", "d");
  }

  @Test
  void aTaskAboveAFreeSlotStays() {
    addTask("b", service, 3, "n1");

    assertThat(removed()).containsExactly("a");
    assertThat(reasons()).isEqualTo("replica 3 would return as replica 2");
  }

  @Test
  void aFreeSlotChangesVolumesOnlyIfATemplateUsesIt() {
    service.child("Spec", "Mode", "Replicated").put("Replicas", 1);
    first.put("Slot", 2);
    assertThat(keepsVolumes()).isTrue();

    template.child("ContainerSpec").put("Mounts", List.of(Map.of("Source", "a-{{ .Task.Slot }}")));
    assertThat(keepsVolumes()).isFalse();

    first.put("Slot", 1);
    assertThat(keepsVolumes()).isTrue();
  }

  private boolean keepsVolumes() {
    SwarmView view = view();
    return Replacement.keepsVolumes(
        view.services().getFirst(), view.tasks(), view.tasks().getFirst());
  }

  @Test
  void aTaskStaysWhileItsServiceIsScaledDownOrItsSlotHasAnother() {
    Json second = addTask("b", service, 2, "n2");
    service.child("Spec", "Mode", "Replicated").put("Replicas", 1);
    assertThat(reasons()).contains("replacing or removing");

    second.put("Slot", 1);
    assertThat(reasons()).contains("replacing or removing");
  }

  @ParameterizedTest
  @CsvSource({
    "any, 0, complete, true",
    "on-failure, 0, failed, true",
    "on-failure, 0, complete, false",
    "any, 3, failed, false"
  })
  void aTaskStaysIfAnEarlierOneCouldEndItsSlot(
      String condition, int attempts, String earlier, boolean moves) {
    template.child("RestartPolicy").put("Condition", condition).put("MaxAttempts", attempts);
    assertThat(removed()).containsExactly("a");

    addTask("b", service, 1, "n2")
        .put("DesiredState", "shutdown")
        .child("Status")
        .put("State", earlier);

    assertThat(removed().contains("a")).isEqualTo(moves);
  }

  @Test
  void anUpdateIsNoRestartAttempt() {
    template.child("RestartPolicy").put("MaxAttempts", 3);
    Json old = addTask("b", service, 1, "n2").put("DesiredState", "shutdown");
    old.put("Spec", template.copy().put("ForceUpdate", 1)).child("Status").put("State", "shutdown");

    assertThat(removed()).containsExactly("a");
  }

  @Test
  void aTaskForWhichAnUpdateMayWaitStays() {
    service.put("UpdateStatus", Map.of("State", "updating"));
    addTask("b", service, 2, "n1").child("Status").put("State", "starting");

    assertThat(removed()).containsExactly("a");
  }

  @Test
  void aTaskThatAFailedUpdateHasSparedStays() {
    service.put("UpdateStatus", Map.of("State", "paused"));
    assertThat(removed()).containsExactly("a");

    first.put("Spec", template.copy().put("ForceUpdate", 1));
    assertThat(reasons()).contains("its update has failed");
  }

  @ParameterizedTest
  @CsvSource({
    "node.id == n1, false",
    "Node.Hostname != N1, true",
    "node.ip == 10.0.0.1, false",
    "node.ip == 10.0.0.2, true",
    "node.ip == 10.0.0.0/31, false",
    "node.ip != 10.0.0.0/31, true",
    "node.ip != 10.0.0.0/24, false",
    "node.ip != nonsense, false",
    "node.unknown != x, false"
  })
  void constraintsAreReadAsSwarmDoes(String constraint, boolean moves) {
    template.child("Placement").put("Constraints", List.of(constraint));

    assertThat(removed().contains("a")).isEqualTo(moves);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          Resources | {Reservations: {MemoryBytes: 5368709120}}                 | memory
          Resources | {Reservations: {NanoCPUs: 3000000000}}                    | CPUs
          Resources | {Reservations: {GenericResources: [{}]}}                  | generic resource
          Placement | {Platforms: [{OS: linux, Architecture: arm64}]}           | another platform
          LogDriver | {Name: loki}                                              | plugin loki
          RestartPolicy | {Condition: none}                                     | condition is none
          ContainerSpec | {Image: app, Labels: {'dev.trivet.failover': ' Off'}} | dev.trivet.failover
          ContainerSpec | {Image: app, Labels: {'dev.trivet.local': 'true'}}    | dev.trivet.local
          ContainerSpec | {Image: app, Mounts: [{Type: volume, Source: a, VolumeOptions: {DriverConfig: {Name: other}}}]} | plugin other
          """)
  void aSettingCanKeepATask(String field, String value, String reason) {
    template.put(field, Json.parse(value));

    assertThat(removed()).isEmpty();
    assertThat(reasons()).contains(reason);
  }

  @Test
  void aTaskMovesToAServerThatMeetsItsNeeds() {
    template
        .put("Resources", Json.parse("{Reservations: {NanoCPUs: 2000000000}}"))
        .put("Placement", Json.parse("{Platforms: [{OS: linux, Architecture: amd64}]}"))
        .put("LogDriver", Map.of("Name", "none"));
    assertThat(removed()).containsExactly("a");

    first.put("NetworksAttachments", Json.parse("[{Network: {DriverState: {Name: weave}}}]"));
    assertThat(reasons()).contains("plugin weave");
  }

  @Test
  void theReservationsOfOtherTasksCount() {
    reserve(service, 3 * GIB);
    Json other = addService("other");
    reserve(other, 2 * GIB);
    addTask("b", other, 1, "n2");
    assertThat(removed()).containsExactly("a");

    Json last = addTask("c", other, 2, "n3");
    assertThat(removed()).isEmpty();

    last.put("NodeID", "");
    assertThat(removed()).as("it may be placed first").isEmpty();

    last.put("NodeID", "n3").child("Status").put("State", "failed");
    assertThat(removed()).containsExactly("a");
  }

  @Test
  void tasksThatCompeteForRoomMoveOneAfterTheOther() {
    reserve(service, 3 * GIB);
    addTask("b", service, 2, "n1");
    addTask("c", service, 3, "n1");

    assertThat(decide())
        .map(Decision::action)
        .containsExactly(
            Decision.Action.REMOVE, Decision.Action.LOOK_AGAIN, Decision.Action.LEAVE_TO_SWARM);

    first.put("NodeID", "n3");
    assertThat(removed()).containsExactly("b");
  }

  @Test
  void aTaskStaysIfEveryOtherServerHasItsShare() {
    template.child("Placement").put("MaxReplicas", 1);
    addTask("b", service, 2, "n2");
    assertThat(removed()).containsExactly("a");

    addTask("c", service, 3, "n3");
    assertThat(reasons()).contains("n2: it has as many", "n3: it has as many");
  }

  @ParameterizedTest
  @CsvSource({"host, tcp, false", "host, udp, true", "ingress, tcp, true"})
  void aTaskStaysIfAnotherServiceHasItsPortEverywhere(String mode, String protocol, boolean moves) {
    Json other = addService("other");
    addTask("b", other, 1, "n2");
    addTask("c", other, 2, "n3");
    publish(other, "host", "tcp");
    publish(service, mode, protocol);

    assertThat(removed().contains("a")).isEqualTo(moves);
  }

  @Test
  void aTaskNeedsAnActiveServerWhichMayNotHaveReportedToANewLeader() {
    n2.child("Spec").put("Availability", "drain");
    n3.child("Status").put("State", "down");
    assertThat(reasons()).isEqualTo("no other server is active");

    n3.child("Status").put("State", "unknown");
    assertThat(removed()).containsExactly("a");
    assertThat(EvictionRule.decide(view(), "n1", "n3"::equals))
        .map(Decision::action)
        .containsExactly(Decision.Action.LEAVE_TO_SWARM);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Global", "ReplicatedJob", "GlobalJob"})
  void jobsAndGlobalServicesStay(String mode) {
    service.child("Spec").put("Mode", Map.of(mode, Map.of()));

    assertThat(reasons()).contains("global service or a job");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          Type: volume, Source: disk                                     | false
          Type: volume, Source: disk, ReadOnly: true                     | false
          Type: volume                                                   | false
          Type: bind, Source: '/srv', ReadOnly: true                     | false
          Type: bind, Source: '/home'                                    | false
          Type: cluster, Source: disk                                    | false
          Type: volume, Source: '{{.Node.ID}}', VolumeOptions: {DriverConfig: {Name: trivet}}   | false
          Type: volume, Source: '{{.Task.Slot}}', VolumeOptions: {DriverConfig: {Name: trivet}} | true
          Type: volume, Source: nfs, VolumeOptions: {DriverConfig: {Options: {type: nfs}}}      | true
          Type: volume, Source: external                                 | true
          Type: bind, Source: '/var/run/docker.sock'                     | true
          Type: tmpfs                                                    | true
          """)
  void aTaskMovesOnlyWithItsDataUnlessThatIsMarked(String mount, boolean moves) {
    footprint.addPortableVolumes("external");
    template
        .child("ContainerSpec")
        .put("Mounts", Json.parse("[{Target: '/data/', " + mount + "}]"));
    assertThat(removed().contains("a")).isEqualTo(moves);

    service.child("Spec", "Labels").put("dev.trivet.local", "/cache, /data");
    assertThat(removed()).containsExactly("a");
  }

  @Test
  void aVolumeThatTheImageDeclaresKeepsATaskUntilSomethingIsMountedThere() {
    footprint.addAnonymousTargets("/data");
    assertThat(reasons()).contains("its files at /data");

    template.child("ContainerSpec").put("Mounts", Json.parse("[{Type: tmpfs, Target: '/data'}]"));
    assertThat(removed()).containsExactly("a");
  }

  @Test
  void aTaskStaysIfNoOtherServerHasItsImage() {
    footprint.setLocalImage("app:latest").addServersWithoutImage("n2");
    assertThat(removed()).containsExactly("a");

    footprint.addServersWithoutImage("n3");
    assertThat(reasons()).contains("lacks the image");
  }

  private SwarmView view() {
    return new SwarmView(
        Stream.of(server(1), n2, n3).map(PartialResponses::node).toList(),
        services.stream().map(PartialResponses::service).toList(),
        tasks.stream().map(PartialResponses::task).toList(),
        Map.of("app", footprint.build()));
  }

  private List<Decision> decide() {
    return EvictionRule.decide(view(), "n1", _ -> false);
  }

  private List<String> removed() {
    return decide().stream()
        .filter(decision -> decision.action() == Decision.Action.REMOVE)
        .map(decision -> decision.task().id())
        .toList();
  }

  private String reasons() {
    return decide().stream().map(Decision::reason).collect(Collectors.joining());
  }

  private Json addService(String name) {
    services.add(
        Json.parse(
            "{ID: %1$s, Spec: {Name: %1$s, Mode: {Replicated: {Replicas: 3}}, TaskTemplate: {ContainerSpec: {Image: app}}}}"
                .formatted(name)));
    return services.getLast();
  }

  /** It runs, and shares later changes of its service's settings. */
  private Json addTask(String id, Json owner, int slot, String server) {
    tasks.add(
        Json.object()
            .put("ID", id)
            .put("ServiceID", owner.text("ID"))
            .put("Slot", slot)
            .put("NodeID", server)
            .put("Spec", owner.at("Spec", "TaskTemplate")));
    return tasks.getLast();
  }

  private static void reserve(Json owner, long bytes) {
    owner.child("Spec", "TaskTemplate", "Resources", "Reservations").put("MemoryBytes", bytes);
  }

  private static void publish(Json owner, String mode, String protocol) {
    owner
        .child("Spec", "EndpointSpec")
        .put(
            "Ports",
            List.of(Map.of("PublishMode", mode, "Protocol", protocol, "PublishedPort", 80)));
  }

  private static Json server(int number) {
    return Json.parse(
        """
        {ID: n%1$d, Status: {Addr: '10.0.0.%1$d'},
         Description: {Hostname: n%1$d, Platform: {OS: linux, Architecture: x86_64},
           Resources: {NanoCPUs: 2000000000, MemoryBytes: 4294967296},
           Engine: {Plugins: [{Type: Volume, Name: trivet}]}}}\
        """
            .formatted(number));
  }
}
