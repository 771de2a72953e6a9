package dev.trivet.driver.docker.spares;

import static dev.trivet.driver.docker.spares.TakeoverRule.Decision.ASK_SWARM;
import static dev.trivet.driver.docker.spares.TakeoverRule.Decision.MOUNT;
import static dev.trivet.driver.docker.spares.TakeoverRule.Decision.WAIT;
import static dev.trivet.driver.docker.spares.TakeoverRule.Decision.WATCH_CLOSELY;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.proto.log.MountDescription;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.log.Workload;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The spare "s2" on server n2 decides. The task "h1" on n1 is the holder, and "s3" is the other
 * spare.
 */
final class TakeoverRuleTest {
  private static final VolumeRecord FREE = VolumeRecord.getDefaultInstance();
  private static final VolumeRecord LIVE = heldBy("h1", MountDescription.newBuilder());
  private static final VolumeRecord LATE =
      heldBy("h1", MountDescription.newBuilder().setIsLate(true));
  private static final VolumeRecord LAPSED = lapsed("h1");

  private final Set<String> responding = new HashSet<>(Set.of("n1", "n2", "n3"));
  private final Set<String> down = new HashSet<>();
  private final TakeoverRule rule = new TakeoverRule("s2", server -> !responding.contains(server));
  private final Json service = Json.parse("{Spec: {TaskTemplate: {ContainerSpec: {Image: old}}}}");
  private final Map<String, Json> tasks = new LinkedHashMap<>();
  private long nowNanos = 1;
  private ServiceView view = startService();

  private ServiceView startService() {
    addTask("h1", "n1", "old", "running", 1);
    addTask("s2", "n2", "old", "preparing", 2);
    addTask("s3", "n3", "old", "preparing", 3);
    return askSwarm();
  }

  private void addTask(String id, String server, String image, String state, int second) {
    tasks.put(
        id,
        Json.parse(
            "{ID: %s, NodeID: %s, DesiredState: running, Status: {State: %s}, Spec: {ContainerSpec: {Image: %s}}, CreatedAt: '%s'}"
                .formatted(id, server, state, image, Instant.ofEpochSecond(second))));
  }

  private void shutDown(String id) {
    requireNonNull(tasks.get(id)).put("DesiredState", "shutdown");
  }

  private void beginUpdate(String image) {
    service.child("Spec", "TaskTemplate", "ContainerSpec").put("Image", image);
    service.put(
        "UpdateStatus", Map.of("State", "updating", "StartedAt", Instant.ofEpochSecond(10)));
  }

  private ServiceView askSwarm() {
    List<SwarmNode> servers =
        Stream.of("n1", "n2", "n3")
            .map(name ->
                PartialResponses.node(
                    Json.parse(
                        "{ID: %1$s, Description: {Hostname: %1$s}, Status: {State: %2$s}}"
                            .formatted(name, down.contains(name) ? "down" : "ready"))))
            .toList();
    return new ServiceView(
        PartialResponses.service(service),
        tasks.values().stream().map(PartialResponses::task).toList(),
        servers,
        ++nowNanos);
  }

  private static VolumeRecord heldBy(String task, MountDescription.Builder mount) {
    return VolumeRecord.newBuilder()
        .setSessionId(1)
        .setMountedBy("n1, volume plugin")
        .addMounts(mount.addWorkloads(Workload.newBuilder().setContainer("db.1." + task)))
        .build();
  }

  private static VolumeRecord lapsed(String task) {
    return heldBy(task, MountDescription.newBuilder().setIsLate(true).setLapsedMillis(1));
  }

  private TakeoverRule.Decision see(VolumeRecord... volumes) {
    return rule.decide(view, List.of(volumes), ++nowNanos);
  }

  @Test
  void aLostServerIsReplacedWithoutTheSwarm() {
    assertThat(see(LIVE)).isEqualTo(WAIT);
    responding.remove("n1");
    assertThat(see(LATE)).isNotEqualTo(MOUNT);
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
    assertThat(see(FREE)).as("after its journal was closed").isEqualTo(MOUNT);
  }

  @Test
  void aHolderWhoseServerRespondsGetsTimeAgainAfterEachRenewal() {
    for (int round = 0; round < 2; round++) {
      assertThat(see(LIVE)).isEqualTo(WAIT);
      assertThat(see(LAPSED)).isEqualTo(WATCH_CLOSELY);
      nowNanos += TakeoverRule.TAKEOVER_TIMEOUT.toNanos() - 10;
      assertThat(see(LAPSED)).isEqualTo(WATCH_CLOSELY);
    }
    nowNanos += 10;
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
  }

  @Test
  void aServerThatRespondsDoesNotKeepTheVolumeOfATaskThatHasEnded() {
    addTask("h1", "n1", "old", "failed", 1);
    view = askSwarm();
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
  }

  @Test
  void aFrozenServerLosesTheVolumeOnceSwarmHasGivenItUp() {
    assertThat(see(LAPSED)).isEqualTo(WATCH_CLOSELY);
    down.add("n1");
    view = askSwarm();
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
  }

  @Test
  void anUpdateThatChangesNoSettingStopsNothingAndIsEnded() {
    assertThat(StuckUpdates.hasNothingToWaitFor(view)).isFalse();
    beginUpdate("old");
    addTask("s2", "n2", "old", "preparing", 11);
    assertThat(OutdatedHolders.mustStop(askSwarm(), view.task("h1").orElseThrow())).isFalse();
    assertThat(StuckUpdates.hasNothingToWaitFor(askSwarm())).isTrue();

    beginUpdate("new");
    assertThat(StuckUpdates.hasNothingToWaitFor(askSwarm())).as("the old version runs").isFalse();
    shutDown("h1");
    assertThat(StuckUpdates.hasNothingToWaitFor(askSwarm())).as("nothing runs").isFalse();
  }

  @Test
  void anOldViewDoesNotReplaceAHolderThatItDoesNotKnow() {
    responding.remove("n1");
    assertThat(see(lapsed("unknown"))).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(lapsed("unknown"))).isEqualTo(MOUNT);
  }

  @Test
  void aVolumeThatWasReleasedNeedsANewerView() {
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(FREE)).isEqualTo(MOUNT);
  }

  @Test
  void aSpareThatLostATakeoverDoesNotUndoALaterStop() {
    responding.remove("n1");
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
    assertThat(see(heldBy("s3", MountDescription.newBuilder()))).isEqualTo(WAIT);
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
  }

  @Test
  void noVolumeIsTakenWhileAnotherIsInUse() {
    responding.remove("n1");
    assertThat(see(LAPSED, LIVE)).isEqualTo(WAIT);
    assertThat(see(FREE, LIVE)).isEqualTo(WAIT);
    assertThat(see(LAPSED, LATE)).isNotEqualTo(MOUNT);
    assertThat(see(LAPSED, LAPSED)).isEqualTo(MOUNT);
  }

  @Test
  void aLateHolderIsWatchedCloselyOnceTheViewIsNewer() {
    assertThat(see(LATE)).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(LATE)).isEqualTo(WATCH_CLOSELY);
  }

  @Test
  void aTakeoverThatWasLongAgoDoesNotUndoAStop() {
    responding.remove("n1");
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
    nowNanos += Duration.ofMinutes(1).toNanos();
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
  }

  @Test
  void theTimesCountFromTheFirstLookWhateverTheClockShows() {
    nowNanos = Duration.ofDays(1).toNanos();
    assertThat(see(LAPSED)).isEqualTo(WATCH_CLOSELY);
    responding.remove("n1");
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
    assertThat(see(FREE)).isEqualTo(MOUNT);

    beginUpdate("new");
    addTask("s2", "n2", "new", "preparing", 11);
    assertThat(see(LIVE)).isEqualTo(WAIT);
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(FREE)).as("the update has priority").isEqualTo(ASK_SWARM);
  }

  @Test
  void anUnknownHolderIsFoundByItsServersName() {
    assertThat(see(lapsed("unknown"))).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(lapsed("unknown"))).isEqualTo(WATCH_CLOSELY);
  }

  @Test
  void aHolderOnThisServerIsGoneBecauseNoContainerUsesTheVolume() {
    addTask("h1", "n2", "old", "running", 1);
    view = askSwarm();
    assertThat(see(LAPSED)).isEqualTo(MOUNT);
  }

  @Test
  void anOldViewDoesNotReplaceAnOutdatedHolder() {
    beginUpdate("new");
    addTask("s2", "n2", "new", "preparing", 11);
    view = askSwarm();
    responding.remove("n1");
    assertThat(see(LAPSED)).isEqualTo(ASK_SWARM);
  }

  @Test
  void aTaskThatSwarmHasOnlyPreparedDoesNotMount() {
    requireNonNull(tasks.get("s2")).put("DesiredState", "ready");
    view = askSwarm();
    responding.remove("n1");
    assertThat(see(LAPSED)).isEqualTo(ASK_SWARM);
  }

  @Test
  void anUnwantedOrOutdatedTaskIsRejected() {
    assertThat(rule.objection(view)).isEmpty();
    assertThat(rule.objection(new ServiceView(null, view.tasks(), view.servers(), 0))).isPresent();
    beginUpdate("old");
    assertThat(rule.objection(askSwarm())).as("an update for a new registry login").isEmpty();
    service
        .child("Spec", "TaskTemplate", "Placement")
        .put("Constraints", List.of("node.role==manager"));
    assertThat(rule.objection(askSwarm())).as("another constraint").isEmpty();
    service.child("Spec", "TaskTemplate", "Resources", "Limits").put("MemoryBytes", 1);
    assertThat(rule.objection(askSwarm())).as("another limit").isPresent();
    service.at("Spec", "TaskTemplate").remove("Resources");
    beginUpdate("new");
    service.remove("UpdateStatus");
    assertThat(rule.objection(askSwarm())).as("another image").isPresent();
    addTask("s2", "n2", "new", "preparing", 11);
    assertThat(rule.objection(askSwarm())).isEmpty();
    shutDown("s2");
    assertThat(rule.objection(askSwarm())).isPresent();
  }

  @Test
  void anUpdateStartsItsFirstTaskOnceTheOthersAreReplaced() {
    beginUpdate("new");
    Task holder = view.task("h1").orElseThrow();
    assertThat(OutdatedHolders.mustStop(askSwarm(), holder)).isFalse();
    addTask("s2", "n2", "new", "preparing", 11);
    assertThat(OutdatedHolders.mustStop(askSwarm(), holder)).isTrue();

    shutDown("h1");
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(FREE)).as("s3 is outdated").isEqualTo(ASK_SWARM);
    addTask("s3", "n3", "new", "preparing", 12);
    view = askSwarm();
    assertThat(see(FREE)).isEqualTo(MOUNT);
  }

  @Test
  void aLaterTaskOfAnUpdateWaitsForTheFirstForALimitedTime() {
    beginUpdate("new");
    shutDown("h1");
    addTask("s3", "n3", "new", "preparing", 11);
    addTask("s2", "n2", "new", "preparing", 12);
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
    view = askSwarm();
    assertThat(see(FREE)).isEqualTo(ASK_SWARM);
    nowNanos += TakeoverRule.UPDATE_PRIORITY.toNanos();
    assertThat(see(FREE)).isEqualTo(MOUNT);
  }
}
