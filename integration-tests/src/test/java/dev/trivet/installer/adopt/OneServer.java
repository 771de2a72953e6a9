package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.Program;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A swarm of one server of swarm-lab, which has no route to a registry. A node with authentication
 * and the volume driver run there as processes, and services without replicas stand for the
 * installed ones. The image {@code box} has busybox and the volume {@code /cache}.
 */
final class OneServer {
  private static final Path LAB = Path.of("../chaos-tests/swarm/swarm-lab").toAbsolutePath();

  private final Path directory;
  private final int number;

  /** Tests that may run at the same time need different numbers, from 50 to 69. */
  OneServer(Path directory, int number) {
    this.directory = directory;
    this.number = number;
  }

  void start() throws IOException {
    String java =
        LocalCluster.java(List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory))
            .stream()
            .map(Names::quote)
            .collect(Collectors.joining(" "));
    Files.writeString(
        directory.resolve("trivet"),
        "#!/bin/sh\nexec %s %s \"$@\"\n".formatted(java, LocalCluster.MAIN));
    lab("up", "--bare");
    shell(
        """
        install %s/trivet /usr/local/bin/trivet
        for name in secret root volumes; do head -c 32 /dev/urandom | base64 >$name; done
        trivet serve --name n1 --data node --secret secret --root-password-file root --client 127.0.0.1:2379 \\
          --raft 127.0.0.1:2380 --peer 127.0.0.1:2381 --initial-cluster n1=127.0.0.1:2380/127.0.0.1:2381/127.0.0.1:2379 >node.log 2>&1 &
        mkdir -p image/bin
        cp /bin/busybox image/bin
        for name in sh sleep cat; do ln -s busybox image/bin/$name; done
        tar -C image -c . | docker import -c 'VOLUME /cache' -c 'ENV PATH=/bin' - box
        until trivet user add volumes --new-password-file volumes; do cat node.log; kill -0 $!; done
        trivet user grant-role volumes volume-creator
        trivet volume-plugin --user volumes --password-file volumes >driver.log 2>&1 &
        until docker volume create -d trivet probe; do cat driver.log; kill -0 $!; sleep 1; done
        docker swarm init --advertise-addr 10.%d.0.1
        docker secret create trivet-root-1 root
        for i in 1 2 3; do
          docker service create -d --no-resolve-image --replicas 0 --name trivet_node-$i -e TRIVET_HOST=127.0.0.1 "$(docker images -q --no-trunc box)"
        done
        """
            .formatted(directory, number));
  }

  void stop() {
    lab("down");
  }

  DaemonAddress daemon() {
    return new DaemonAddress.Unix(directory.resolve("lab/n1/run/docker.sock"));
  }

  /** Runs a script in the server's /srv, and returns all that it prints. It must succeed. */
  String shell(String script) {
    String prelude =
        """
        exec 2>&1
        cd /srv
        export DOCKER_HOST=unix:///run/docker.sock TRIVET_ENDPOINTS=127.0.0.1:2379 TRIVET_TIMEOUT=60
        export TRIVET_USER=root TRIVET_PASSWORD_FILE=/srv/root
        """;
    return lab("exec", "1", "timeout", "--foreground", "300", "bash", "-ec", prelude + script);
  }

  private String lab(String... arguments) {
    List<String> command = new ArrayList<>(List.of(LAB.toString()));
    command.addAll(List.of(arguments));
    Program.Result result =
        Program.run(
            command,
            directory,
            Map.of(
                "LAB_NAME",
                "trad" + number,
                "LAB_NET",
                "10." + number + ".0",
                "LAB_NODES",
                "1",
                "LAB_DIR",
                directory.resolve("lab").toString()));
    System.out.println(result.output());
    assertThat(result.isOk())
        .as("%s: %s%s", command.getLast(), result.output(), result.errors())
        .isTrue();
    return result.output().strip();
  }
}
