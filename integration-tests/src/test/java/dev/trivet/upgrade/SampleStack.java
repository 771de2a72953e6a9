package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A swarm of one server of swarm-lab, with a stack for a release's backup to save. The service has
 * no replicas, so it needs no image. The fixtures hold these values, so they must not change.
 */
final class SampleStack implements AutoCloseable {
  private static final Path LAB = Path.of("../chaos-tests/swarm/swarm-lab").toAbsolutePath();

  private static final String DEPLOY =
      """
      export DOCKER_HOST=unix:///run/docker.sock
      cd /srv
      docker swarm init --advertise-addr 10.65.0.1
      echo title >site.conf
      echo password | docker secret create blog-password -
      docker stack deploy --resolve-image never -c - blog <<'END'
      version: "3.8"
      services:
        app:
          image: localhost:65536/box
          environment: {TOKEN: swordfish}
          volumes: ["data:/data"]
          configs: [site]
          secrets: [blog-password]
          deploy: {replicas: 0, endpoint_mode: dnsrr}
      volumes: {data: {driver: trivet}}
      configs: {site: {file: site.conf}}
      secrets: {blog-password: {external: true}}
      END
      """;

  private final Path directory;

  /** Starts nothing. */
  SampleStack(Path directory) {
    this.directory = directory;
  }

  /** Returns the URL of the server's Docker daemon. Needs root. */
  String deploy() {
    lab("up", "--bare");
    lab("exec", "1", "bash", "-ec", DEPLOY);
    return "unix://" + directory.resolve("lab/n1/run/docker.sock");
  }

  /** Checks the output of {@code trivet backup definitions -o json}. */
  static void verify(String definitions) {
    assertThat(definitions)
        .contains("blog_app", "swordfish", "blog_default", "blog_site", "blog-password");
  }

  @Override
  public void close() {
    lab("down");
  }

  private void lab(String... arguments) {
    List<String> command = new ArrayList<>(List.of(LAB.toString()));
    command.addAll(List.of(arguments));
    Map<String, String> environment =
        Map.of(
            "LAB_NAME", "trfix",
            "LAB_NET", "10.65.0",
            "LAB_NODES", "1",
            "LAB_DIR", directory.resolve("lab").toString());
    Program.Result result = Program.run(command, directory, environment);
    assertThat(result.isOk()).as("%s%s", result.output(), result.errors()).isTrue();
  }
}
