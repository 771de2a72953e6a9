package dev.trivet.driver.docker.agent;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.common.Program;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * What Trivet does to the tasks and settings of services, on a real swarm of the manager n1 and the
 * worker n2. Both have a driver, and n1 has the node.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class EvictionsIT {
  private static final Path LAB = Path.of("../chaos-tests/swarm/swarm-lab").toAbsolutePath();

  private static final String FUNCTIONS =
      """
      exec 2>&1
      export DOCKER_HOST=unix://$LAB_DIR/n1/run/docker.sock TRIVET_ENDPOINTS=10.60.0.1:2379 TRIVET_TIMEOUT=60
      trivet() { "$LAB" exec 1 env DOCKER_HOST=unix:///run/docker.sock TRIVET_ENDPOINTS=$TRIVET_ENDPOINTS /srv/trivet "$@"; }
      on() { "$LAB" docker "$@"; }
      within() {
        local end=$((SECONDS + 90))
        until eval "$1" >/dev/null 2>&1; do
          ((SECONDS < end)) || { echo "not in time: $1"; docker service ps --no-trunc $(docker service ls -q); tail "$LAB_DIR"/n?/srv/*.log; exit 1; }
          sleep 0.5
        done
      }
      create() { docker service create -d --no-resolve-image --endpoint-mode dnsrr --label test --restart-delay 1s --name "$1" "${@:2}" \\
        "localhost:65536/${IMAGE:-box}" sh -c 'trap "exit 0" TERM; sleep 1d & wait' >/dev/null; }
      container() { on "$1" ps -qf "name=^$2\\\\." | grep .; }
      tasks() { docker service ps -q -f desired-state=running "$@"; }
      availability() { docker node update --availability "$2" "$1" >/dev/null; }
      worker() { docker node inspect -f '{{.Spec.Availability}} {{.Spec.Labels}}' n2; }
      # Leaves only the second replica, because swarm first drops one that is not running.
      drop_first_slot() {
        within "container $1 $2.1 && container $1 $2.2"
        availability "n$1" pause
        on "$1" kill "$(container "$1" "$2.1")" >/dev/null
        within "docker service ps $2 | grep Failed"
        docker service scale -d "$2=1" >/dev/null
        within "[[ \\$(docker service ps -f desired-state=running --format '{{.Name}}' $2) == $2.2 ]] && ! docker service ps $2 | grep Pending"
        availability "n$1" active
      }
      """;

  private static final String SET_UP =
      """
      "$LAB" up --bare
      mkdir -p image/bin
      cp /bin/busybox image/bin
      for name in sh sleep cat; do ln -s busybox image/bin/$name; done
      head -c 32 /dev/urandom | base64 >"$LAB_DIR/n1/srv/secret"
      for i in 1 2; do install trivet "$LAB_DIR/n$i/srv/trivet"; done
      "$LAB" exec -d 1 sh -c 'cd /srv; exec ./trivet serve --insecure --name n1 --data node --secret secret --client 10.60.0.1:2379 --raft 127.0.0.1:2380 \\
        --peer 127.0.0.1:2381 --initial-cluster n1=127.0.0.1:2380/127.0.0.1:2381/10.60.0.1:2379 >node.log 2>&1'
      docker swarm init --advertise-addr 10.60.0.1 --dispatcher-heartbeat 7s
      on 2 swarm join --token "$(docker swarm join-token -q worker)" 10.60.0.1:2377
      for i in 1 2; do
        tar -C image -c . | on $i import -c 'ENV PATH=/bin' - localhost:65536/box
        tar -C image -c . | on $i import -c 'ENV PATH=/bin' -c 'VOLUME /declared' - localhost:65536/declaring
        "$LAB" exec -d $i sh -c "cd /srv; TRIVET_ENDPOINTS=$TRIVET_ENDPOINTS exec ./trivet volume-plugin --for-agent >driver.log 2>&1"
      done
      for i in 1 2 3; do
        docker service create -d --no-resolve-image --replicas 0 --name trivet_node-$i -e TRIVET_HOST=10.60.0.1 localhost:65536/box
      done
      for i in 1 2; do within "test -S $LAB_DIR/n$i/run/docker/plugins/trivet.sock && on $i volume create -d trivet probe"; done
      """;

  private @Nullable Path directory;

  @BeforeAll
  void start(@TempDir Path temporary) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    directory = temporary;
    String java =
        LocalCluster.java(List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary))
            .stream()
            .collect(Collectors.joining("' '", "'", "'"));
    Files.writeString(
        temporary.resolve("trivet"),
        "#!/bin/sh\nexec %s %s \"$@\"\n".formatted(java, LocalCluster.MAIN));
    var _ = shell(SET_UP);
  }

  @AfterEach
  void removeServices() {
    var _ =
        shell(
            """
            "$LAB" heal
            docker service ls -qf label=test | xargs -r docker service rm
            availability n1 active; availability n2 active
            """);
  }

  @AfterAll
  void stop() {
    if (directory != null) {
      var _ = shell("\"$LAB\" down");
    }
  }

  @Test
  void anEvictionTakesOnlyTheTasksThatGainAndEndsIfSwarmHearsTheServer() {
    var _ =
        shell(
            """
            most=$(($(docker info -f '{{.MemTotal}}') * 2 / 3))
            create filler --reserve-memory $most --constraint node.hostname==n1
            within 'container 1 filler'
            availability n1 pause
            # Swarm replaces the task before it learns that it has ended with 0.
            create finished --restart-condition on-failure
            within 'docker service ps --format {{.CurrentState}} finished | grep Running'
            "$LAB" partition 2
            on 2 stop "$(container 2 finished)"
            availability n2 drain; within 'docker service ps finished | grep Shutdown'
            "$LAB" heal
            within 'docker service ps finished | grep Complete'
            availability n2 active
            create slots --replicas 2
            create movable
            create large --reserve-memory $most
            create local --mount source=disk,target=/data
            IMAGE=declaring create anonymous
            for name in finished movable large local anonymous; do within "container 2 $name"; done
            drop_first_slot 2 slots
            availability n1 active
            within '{ trivet swarm status || true; } | grep "anonymous: /declared is an anonymous volume"'
            """);
    String kept = "tasks finished slots large local anonymous";
    String before = shell(kept);
    assertThat(shell("trivet swarm status || true"))
        .contains(
            "finished: a failover waits for swarm, because its restart policy",
            "slots: a failover waits for swarm, because replica 2 would return as replica 1",
            "large: a failover waits for swarm, because no other server can run it (n1: too little")
        .doesNotContain("movable: a failover");

    // The manager reaches neither the worker nor Trivet.
    assertThat(
            shell(
                """
                rule='OUTPUT -p tcp --dport 2379 -j DROP'
                "$LAB" exec 1 iptables -I $rule
                "$LAB" briefly 9 partition 2 -- heal
                "$LAB" exec 1 iptables -D $rule
                sleep 4
                container 2 movable >/dev/null
                worker
                """))
        .isEqualTo("active map[]");

    // A firewall drops the probes, and lets the worker's heartbeats out.
    String probes = " INPUT -p tcp -m multiport --dports 2377,7946 -j DROP\n";
    assertThat(
            shell(
                "\"$LAB\" exec 2 iptables -I"
                    + probes
                    + "within 'container 1 movable'; within 'worker | grep hidden'; worker; trivet swarm status || true"))
        .startsWith("active ")
        .contains("n2 is hidden");
    assertThat(shell(kept)).isEqualTo(before);
    var _ = shell("\"$LAB\" exec 2 iptables -D" + probes + "within '! worker | grep hidden'");
  }

  @Test
  void aReplicaKeepsItsVolumeAndItsRollbackThroughADrillAndARestore() {
    var _ =
        shell(
            """
            for i in 1 2; do within "docker node inspect n$i | grep '\\"trivet\\"'"; done
            availability n2 pause
            create app --replicas 2 -e VERSION=1 --mount 'source=app-{{.Task.Slot}},target=/data,volume-driver=trivet'
            drop_first_slot 1 app
            availability n2 active
            docker service update -d --env-add VERSION=2 app
            within 'docker service inspect app | grep "update completed"'
            for i in 1 2; do
              ! id=$(container $i app) || on $i exec $id sh -c 'echo second >/data/file; busybox sync /data/file'
            done
            trivet volume snapshot create app-2 kept
            trivet swarm drill app --yes
            trivet swarm restore app --volume app-2 --snapshot kept --yes
            """);
    String state =
        """
        state() { for i in 1 2; do ! id=$(container $i app) || on $i exec $id sh -c 'echo $VERSION $(cat /data/file)'; done; }
        """;
    assertThat(shell(state + "state")).isEqualTo("2 second");

    for (String version : List.of("1", "2")) {
      assertThat(
              shell(
                  state
                      + "docker service rollback -d app >/dev/null; within 'state | grep ^%s'; state"
                          .formatted(version)))
          .isEqualTo(version + " second");
    }
  }

  /** Returns all that the script prints. It must succeed. */
  private String shell(String script) {
    Path work = requireNonNull(directory);
    Program.Result result =
        Program.run(
            List.of("timeout", "300", "bash", "-ec", FUNCTIONS + script),
            work,
            Map.of(
                "LAB", LAB.toString(),
                "LAB_NAME", "trev",
                "LAB_NET", "10.60.0",
                "LAB_NODES", "2",
                "LAB_DIR", work.resolve("lab").toString()));
    assertThat(result.isOk()).as("%s", result.output()).isTrue();
    return result.output().strip();
  }
}
