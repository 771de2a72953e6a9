package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.installer.commands.DataMove;
import dev.trivet.installer.commands.Installation;
import dev.trivet.installer.commands.Maintenance;
import dev.trivet.installer.commands.Removal;
import dev.trivet.installer.commands.StatusReport;
import dev.trivet.installer.commands.Upgrade;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The firewall's status, data disks and maintenance on a {@link StandInSwarm}. The tests build on
 * each other.
 */
@Tag("long")
@Tag("exclusive")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class SwarmOperationsIT {
  private static final String DISK = "/srv/data disk";
  private static final String MOUNT =
      "mkdir -p /srv/raw '/srv/data disk'; mount --bind /srv/raw '/srv/data disk'";
  private static final String NO_DRIVER =
      "the volume driver is not deployed; run 'trivet swarm install'";
  private static @Nullable StandInSwarm started;

  private final StandInSwarm swarm = Objects.requireNonNull(started);
  private final List<String> printed = new ArrayList<>();
  private @Nullable String interruption;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    InstallerStepsIT.requireLab();
    started = new StandInSwarm(directory);
    started.start();
  }

  @AfterAll
  static void stop() throws Exception {
    if (started != null) {
      started.stop();
    }
  }

  @Test
  @Order(1)
  void anInstallationNeedsEveryDiskAndPutsTheDataThere() throws Exception {
    swarm.on(1, MOUNT);
    swarm.on(2, MOUNT);
    assertThatThrownBy(() -> install(DISK)).hasMessageStartingWith("10.69.0.3 has no disk mounted");
    assertThat(swarm.shell("docker info -f {{.Swarm.LocalNodeState}}")).isEqualTo("inactive");

    swarm.on(3, MOUNT);
    install(DISK);

    assertThat(swarm.on(3, "cat /srv/raw/trivet-n3/log")).isEqualTo("started");
    StatusReport report = status();
    assertThat(report.problems()).containsExactly(NO_DRIVER);
    assertThat(report.firewalls().values()).containsExactly("on", "on", "on");
    assertThat(report.nodes().getLast().data()).isEqualTo(DISK + "/trivet-n3");
  }

  @Test
  @Order(2)
  void theStatusReportsMissingRulesAndAnOldScriptAndAnUpgradeRepairsBoth() throws Exception {
    swarm.on(2, "iptables -t mangle -F TRIVET-PUBLIC");
    swarm.on(3, "echo 'exit 1' >/usr/local/sbin/trivet-firewall");
    assertThat(status().problems())
        .anyMatch(problem -> problem.contains("(10.69.0.2): the rules are missing"))
        .anyMatch(problem -> problem.contains("(10.69.0.3): it is too old"));

    try (SwarmSession session = swarm.open(true, false, this::print)) {
      Upgrade.run(session, "stand-in", false);
    }

    assertThat(status().problems()).containsExactly(NO_DRIVER);
  }

  @Test
  @Order(3)
  void aNodeWaitsForItsDisk() throws Exception {
    swarm.on(3, "umount -l '/srv/data disk'; docker stop $(docker ps -qf name=trivet_node)");

    await().until(() -> status().nodes().getLast().task().equals("waiting for its disk"));
    assertThat(swarm.on(3, "ls -A '/srv/data disk'")).isEmpty();

    swarm.on(3, MOUNT);
    awaitLog(3, "/srv/raw/trivet-n3", "started stopped started");
  }

  @Test
  @Order(4)
  void maintenanceMovesLeadershipAndServicesAndAdmitsOneServer() throws Exception {
    swarm.shell(
        """
        for i in 1 3; do docker node update --availability pause n$i; done
        create="docker service create -d --no-resolve-image"
        $create --name web "$(docker images -q --no-trunc stand-in)"
        $create --name pinned --constraint node.hostname==n2 "$(docker images -q --no-trunc stand-in)"
        """);
    await().until(() -> swarm.on(2, "docker ps -qf name=web -f name=pinned | wc -l").equals("2"));
    swarm.shell("for i in 1 3; do docker node update --availability active n$i; done");
    try (TrivetClient client =
            TrivetClient.builder(List.of(swarm.cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect();
        SwarmSession dry = swarm.open(false, true, this::print);
        SwarmSession session = swarm.open(false, false, this::print)) {
      client.cluster().transferLeader("n2");
      new Maintenance(dry, "n2").start();
      assertThat(swarm.shell("docker node ls")).doesNotContain("Drain");

      new Maintenance(session, "10.69.0.2").start();

      assertThat(client.cluster().status().getLeader()).isIn("n1", "n3");
      assertThat(swarm.on(2, "docker ps -q")).isEmpty();
      assertThat(String.join("\n", printed))
          .contains("web has moved", "warning: pinned has not moved");
      assertThatThrownBy(() -> new Maintenance(session, "n3").start())
          .hasMessageContainingAll(
              "must stay up", "only 1 of the swarm's 3 managers", "has a node too");

      new Maintenance(session, "n2").end();
      assertThat(swarm.on(2, "docker ps")).contains("trivet_node-2");

      swarm.cluster.stop("n3");
      try {
        assertThatThrownBy(() -> new Maintenance(session, "n2").start())
            .hasMessageContaining("n3 is not reachable");
      } finally {
        swarm.cluster.start("n3");
      }
    }
  }

  @Test
  @Order(5)
  void aMoveSurvivesAFullDiskAndAnInterruptionWithTheLastWrite() throws Exception {
    String volume = "/var/lib/docker/volumes/trivet_data-2/_data";
    try (SwarmSession session = swarm.open(false, false, this::print)) {
      session
          .swarm()
          .update("trivet_node-2", node -> DataDirectory.setSource(node, "trivet_data-2"));
    }
    awaitLog(2, volume, "started");
    assertThat(status().problems()).containsExactly(NO_DRIVER);
    assertThatThrownBy(() -> move(DISK)).hasMessageContaining("exists already");

    swarm.on(2, "mkdir /srv/new; mount -t tmpfs -o size=8m,nr_inodes=2 tmpfs /srv/new");
    assertThatThrownBy(() -> move("/srv/new"))
        .hasMessageContainingAll("No space left", "n2 starts again");
    awaitLog(2, volume, "started stopped started");

    swarm.on(2, "mount -o remount,nr_inodes=100 /srv/new");
    interruption = "copy trivet_data-2";
    assertThatThrownBy(() -> move("/srv/new")).isInstanceOf(CancellationException.class);
    interruption = null;
    assertThatThrownBy(() -> move(DISK)).hasMessageContaining("unfinished");
    move("/srv/new/");

    awaitLog(2, "/srv/new/trivet-n2", "started stopped started stopped started");
    assertThat(swarm.on(2, "ls -A " + volume + "; ls -A /srv/new"))
        .isEqualTo("moved-to-a-data-disk\ntrivet-n2");
  }

  @Test
  @Order(6)
  void anotherInstallationFindsTheDirectoriesUntilTheyAreDeleted() throws Exception {
    // Swarm forgets a task's container if the power fails while it removes the task.
    for (String options :
        List.of(
            "--name trivet-helper-0123abcd.1.forgotten",
            "--name forgotten-script --label " + HelperTask.LABEL,
            "--name forgotten-node --label com.docker.stack.namespace=trivet",
            "--name not-a-trivet-helper-0123abcd.1.forgotten")) {
      swarm.on(2, "docker create --pull never " + options + " stand-in true");
    }
    try (SwarmSession session = swarm.open(true, false, this::print)) {
      assertThat(new Removal(session, false).run()).isEmpty();
      assertThat(swarm.on(2, "docker ps -a -f name=forgotten --format {{.Names}}"))
          .isEqualTo("not-a-trivet-helper-0123abcd.1.forgotten");
      assertThatThrownBy(() -> install(DISK))
          .hasMessageStartingWith("n2 has its data in /srv/new/trivet-n2");
      install("");
      assertThat(Deployment.require(session).nodes().values())
          .map(node -> DataDirectory.sourceOf(node))
          .containsExactly(DISK + "/trivet-n1", "/srv/new/trivet-n2", DISK + "/trivet-n3");

      assertThat(new Removal(session, true).run()).isEmpty();
    }
    assertThat(swarm.on(2, "ls -A /srv/new")).isEmpty();
  }

  /** Stops before the wait for the volume driver, which the image lacks. */
  private void install(String disk) throws Exception {
    interruption = "the cluster is healthy";
    try (SwarmSession session = swarm.open(true, false, this::print)) {
      new Installation(
              session,
              swarm.stackFiles(),
              new Installation.Request(
                  StandInSwarm.ADDRESSES, "stand-in", true, List.of(), 0, null, true, disk),
              0,
              RecoveryFile.getDefaultInstance())
          .run();
    } catch (CancellationException _) {
      swarm.shell("docker service rm trivet-driver_agent");
    }
  }

  private void move(String disk) {
    try (SwarmSession session = swarm.open(false, false, this::print)) {
      new DataMove(session, "n2", disk).run();
    }
  }

  private StatusReport status() {
    try (SwarmSession session = swarm.open(false, false, this::print)) {
      StatusReport report = StatusReport.collect(session);
      System.out.println(report);
      return report;
    }
  }

  private void awaitLog(int server, String directory, String expected) {
    await()
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> assertThat(swarm.on(server, "xargs <" + directory + "/log")).isEqualTo(expected));
  }

  private void print(String line) {
    System.out.println(line);
    printed.add(line);
    if (interruption != null && line.contains(interruption)) {
      throw new CancellationException(line);
    }
  }
}
