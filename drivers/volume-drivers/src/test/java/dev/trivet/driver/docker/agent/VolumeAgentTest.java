package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.proto.log.DescribeSession;
import dev.trivet.proto.log.Workload;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class VolumeAgentTest {
  private static final String DRIVER = "/containers/trivet-volume-driver";
  private static final String KEEPER = "/plugins/trivet-keeper/json";
  private static final String IMAGE = "sha256:" + "0a".repeat(32);
  private static final String IN_USE =
      "[{\"Mounts\":[{\"Type\":\"volume\",\"Name\":\"v\",\"Driver\":\"trivet\"}]}]";

  private static final String VOLUMES = "/volumes?filters=%7B%22driver%22:%5B%22trivet%22%5D%7D";
  private static final String UNUSED =
      "{\"Volumes\":[{\"Driver\":\"trivet\",\"Mountpoint\":\"\",\"Name\":\"v\"}],\"Warnings\":null}";
  private static final String MOUNTED =
      UNUSED.replace("\"Mountpoint\":\"", "\"Mountpoint\":\"/var/lib/docker-plugins/trivet/v");

  @TempDir private Path folder;
  private TestEngine engine;
  private VolumeAgent agent;

  @BeforeEach
  void start() throws IOException {
    Path socket = folder.resolve("docker.sock");
    engine = new TestEngine(socket);
    engine.tells(
        "/containers/own/json",
        "{\"Image\":\"%s\",\"Config\":{\"Image\":\"registry/trivet:1@%s\"}}"
            .formatted(IMAGE, "sha256:" + "0b".repeat(32)));
    engine.tells(VOLUMES, UNUSED);
    engine.tells("/info", "{\"Plugins\":{\"Volume\":[\"local\",\"trivet\"]}}");
    agent =
        new VolumeAgent(
            DockerApi.ofOldestVersion(Daemon.connectingEachTime(socket, Duration.ofMinutes(1))),
            "own",
            "n1:2379",
            Access.free(),
            config -> Files.writeString(folder.resolve("plugin.tar"), config));
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
  }

  @Test
  void theDriverRunsTheImageOfItsAgentWhateverNameThatHas() {
    agent.reconcile();

    assertThat(engine.asked()).hasSize(2);
    assertThat(engine.asked().getFirst())
        .startsWith("POST /containers/create?name=trivet-volume-driver ")
        .contains("\"Image\":\"" + IMAGE + '"');
    assertThat(engine.asked().getLast()).startsWith("POST " + DRIVER + "/start");
  }

  @Test
  void aDriverThatCanHandOverKeepsServingWhileItsSuccessorStarts() {
    engine.tells(KEEPER, "{Enabled:true,Config:{Description:older}}");
    engine.tells("/containers/json", IN_USE);
    engine.tells(DRIVER + "/json", "{State:{Running:true}}");

    agent.reconcile();

    assertThat(changes())
        .containsExactly(
            "POST " + DRIVER + "/update",
            "POST " + DRIVER + "/rename?name=trivet-volume-driver-previous",
            "POST /containers/create?name=trivet-volume-driver",
            "POST " + DRIVER + "/start");
  }

  /** Between two drivers, only the keeper has the descriptors. */
  @Test
  void anOlderKeeperIsReplacedOnlyWhileTheNewDriverServes() {
    engine.tells(KEEPER, "{Enabled:true,Config:{Entrypoint:['/keeper-2']}}");
    tellOfCurrentDriver();
    engine.tells(DRIVER + "-previous/json", "{State:{Running:true}}");
    engine.tells("/containers/json", IN_USE);
    assertThat(agent.reconcile()).isFalse();

    engine.tells(DRIVER + "-previous/json", "{State:{Running:false}}");
    engine.tells(VOLUMES, UNUSED.replace("null", "[\"list trivet: connection refused\"]"));
    assertThat(agent.reconcile()).isFalse();
    assertThat(changes()).noneMatch(change -> change.contains("/plugins"));

    engine.tells(VOLUMES, UNUSED);
    assertThat(agent.reconcile()).isTrue();
    assertThat(changes())
        .endsWith(
            "DELETE /plugins/trivet-keeper?force=1",
            "POST /plugins/create?name=trivet-keeper",
            "POST /plugins/trivet-keeper/enable?timeout=0");
  }

  @Test
  void nothingIsLeftToDoWhenTheDriverAndTheKeeperAreCurrent() {
    engine.tells(KEEPER, "{Enabled:true,Config:{Entrypoint:['" + KeeperFiles.CLASS_PATH + "']}}");
    tellOfCurrentDriver();

    assertThat(agent.reconcile()).isTrue();
    assertThat(changes()).isEmpty();
  }

  private void tellOfCurrentDriver() {
    engine.tells(
        DRIVER + "/json",
        "{State:{Running:true},Config:{Labels:{dev.trivet.driver:'%s'}}}"
            .formatted(new DriverContainer(IMAGE, "n1:2379", Access.free()).label()));
  }

  @Test
  void theUploadOfTheKeeperMayTakeLongerThanOtherRequests() {
    Duration timeout = Duration.ofSeconds(3);
    engine.delayResponse("/plugins/create?name=trivet-keeper", timeout.plusSeconds(1));
    List<String> log = new ArrayList<>();

    boolean isInstalled =
        new KeeperPlugin(
                DockerApi.ofOldestVersion(
                    Daemon.connectingEachTime(folder.resolve("docker.sock"), timeout)),
                config -> Files.writeString(folder.resolve("plugin.tar"), config),
                log::add)
            .install(() -> true);

    assertThat(isInstalled).isTrue();
    assertThat(log).containsExactly("installing the plugin trivet-keeper");
    assertThat(changes()).endsWith("POST /plugins/trivet-keeper/enable?timeout=0");
  }

  @Test
  void aSuccessorThatNeverTookOverIsReplacedAndTheServingDriverStays() {
    engine.tells(DRIVER + "-previous/json", "{State:{Running:true}}");
    engine.tells(DRIVER + "/json", "{State:{Running:true}}");
    engine.tells("/containers/json", IN_USE);

    agent.reconcile();

    assertThat(changes())
        .contains("DELETE " + DRIVER + "?force=1&v=1")
        .noneMatch(each -> each.contains("previous"));
  }

  @ParameterizedTest
  @CsvSource({
    "'{mounted_here_at:\"\"}', '{}', POST /containers/c/restart?t=0",
    "'{mounted_here_at:\"2030-01-01T00:00:02Z\"}', '{com.docker.swarm.task.id:t}', POST /containers/c/kill",
    "'{mounted_here_at:\"2030-01-01T00:00:00Z\"}', '{}', ''",
    "'{}', '{}', ''"
  })
  void aContainerIsRestartedOnlyIfItsMountIsDeadTwice(String status, String labels, String action)
      throws IOException {
    tellOfContainer(labels, "{}", status);
    VolumeUsers users = new VolumeUsers(docker(), _ -> {});

    users.check(docker().containers(DockerApi.ALL));
    assertThat(changes()).isEmpty();
    users.check(docker().containers(DockerApi.ALL));

    assertThat(String.join("", changes())).isEqualTo(action);
  }

  @Test
  void theOomScoresOfTheNodeAndTheDriverAreLoweredOnce() throws IOException {
    engine.tells(
        "/containers/json",
        """
        [{Id:d,Names:["/trivet-volume-driver"]},{Id:app},
         {Id:n,Labels:{com.docker.swarm.service.name:trivet_node-2}}]\
        """);
    engine.tells("/containers/trivet-volume-driver/json", "{Image:own}");
    engine.tells("/containers/d/json", "{State:{Pid:11}}");
    engine.tells("/containers/n/json", "{State:{Pid:12}}");
    engine.tells("/containers/create", "{Id:h}");
    engine.tells("/containers/h/wait", "{StatusCode:0}");
    OomScores scores = new OomScores(docker());

    scores.lower(docker().containers(DockerApi.ALL));
    scores.lower(docker().containers(DockerApi.ALL));

    assertThat(engine.asked())
        .filteredOn(request -> request.contains("/create"))
        .satisfiesExactly(
            first -> assertThat(first).contains("-500", "/proc/11/oom_score_adj", "SYS_RESOURCE"),
            second -> assertThat(second).contains("/proc/12/oom_score_adj"));
    assertThat(changes()).last().isEqualTo("DELETE /containers/h?force=1");
  }

  @Test
  void containersAreReportedUntilThatSucceedsAndThenOnlyOnChanges() throws Exception {
    String mounts = "Mounts:[{Name:v,Driver:trivet},{Name:scratch,Driver:local}]";
    engine.tells(
        "/containers/json",
        """
        [{Names:["/web.1"],Labels:{com.docker.swarm.service.name:web},%s},
         {Names:["/web.1/link","/cron"],Labels:{com.docker.compose.project:"$(a)'%%s",
          com.docker.compose.service:job},%s}]\
        """
            .formatted(mounts, mounts));
    List<DescribeSession> sent = new ArrayList<>();
    WorkloadReporter workloads =
        new WorkloadReporter(
            docker(),
            () -> Map.of("v", 7L),
            description -> {
              sent.add(description);
              if (sent.size() == 1) {
                throw Status.UNAVAILABLE.asRuntimeException();
              }
            });

    assertThat(workloads.report()).isFalse();
    assertThat(workloads.report()).isTrue();
    assertThat(workloads.report()).isTrue();
    engine.tells("/containers/json", "[]");
    assertThat(workloads.report()).isTrue();

    DescribeSession unused = DescribeSession.newBuilder().setSessionId(7).build();
    DescribeSession used =
        unused.toBuilder()
            .addWorkloads(Workload.newBuilder().setService("$(a)'%s-job").setContainer("cron"))
            .addWorkloads(Workload.newBuilder().setService("web").setContainer("web.1"))
            .build();
    assertThat(sent).containsExactly(used, used, unused);
  }

  private void tellOfContainer(String labels, String options, String status) {
    String mounts = "Id:c,Mounts:[{Name:v,Driver:trivet}]";
    engine.tells("/containers/json", "[{" + mounts + "}]");
    engine.tells(
        "/containers/c/json",
        """
        {%s,State:{Running:true,StartedAt:"2030-01-01T00:00:01.123456789Z"},Config:{Labels:%s},
         HostConfig:{Mounts:[{Source:v,VolumeOptions:{DriverConfig:{Options:%s}}}]}}
        """
            .formatted(mounts, labels, options));
    engine.tells("/volumes/v", "{Name:v,Status:" + status + "}");
  }

  private DockerApi docker() {
    return DockerApi.ofOldestVersion(
        Daemon.connectingEachTime(folder.resolve("docker.sock"), Duration.ofMinutes(1)));
  }

  private List<String> containerChanges() {
    return changes().stream().filter(each -> each.contains(" /containers/")).toList();
  }

  /** The requests that change something, without their bodies. */
  private List<String> changes() {
    return engine.asked().stream()
        .map(each -> each.replaceFirst("(?s)(\\S+ \\S+) .*", "$1"))
        .toList();
  }

  @Test
  void aDriverWithOtherSettingsIsReplacedOnceNoContainerUsesAVolume() {
    engine.tells(DRIVER + "/json", "{\"State\":{\"Running\":true,\"Restarting\":false}}");
    engine.tells("/containers/json", IN_USE);
    agent.reconcile();
    assertThat(containerChanges()).isEmpty();

    engine.tells("/containers/json", "[{\"Mounts\":[{\"Type\":\"volume\",\"Driver\":\"local\"}]}]");
    agent.reconcile();

    assertThat(containerChanges()).hasSize(4);
    assertThat(containerChanges().getFirst()).startsWith("POST " + DRIVER + "/stop?t=");
  }

  @Test
  void aDriverIsNotReplacedUnderAContainerThatIsJustStarting() {
    engine.tells(DRIVER + "/json", "{\"State\":{\"Running\":true,\"Restarting\":false}}");
    engine.tells("/containers/json", "[]");
    engine.tells(VOLUMES, MOUNTED);

    agent.reconcile();

    assertThat(containerChanges()).isEmpty();
  }

  @Test
  void anUnresponsiveDriverIsReplacedWhateverDockerRemembers() {
    engine.tells(DRIVER + "/json", "{\"State\":{\"Running\":true,\"Restarting\":false}}");
    engine.tells("/containers/json", "[]");
    engine.tells(VOLUMES, MOUNTED.replace("null", "[\"list trivet: it has no password\"]"));

    agent.reconcile();

    assertThat(engine.asked()).hasSize(4);
  }

  @Test
  void anIdleDriverIsReplacedThoughContainersHaveVolumes() {
    engine.tells(DRIVER + "/json", "{\"State\":{\"Running\":false,\"Restarting\":false}}");
    engine.tells("/containers/json", IN_USE);
    agent.reconcile();
    assertThat(engine.asked()).hasSize(4);

    engine.tells(DRIVER + "/json", "{\"State\":{\"Running\":true,\"Restarting\":true}}");
    agent.reconcile();

    assertThat(engine.asked()).hasSize(8);
  }
}
