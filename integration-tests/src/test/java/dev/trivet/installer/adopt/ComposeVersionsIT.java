package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.common.Program;
import dev.trivet.docker.http.Json;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.installer.compose.ComposeProject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The old and the current Compose print a project differently, and both lead to the same plan. */
@Tag("long")
final class ComposeVersionsIT {
  private static final String PROJECT =
      """
      x-common: &common
        restart: always
        logging: {options: {max-size: 1m}}
      services:
        web:
          <<: *common
          image: web:${TAG}
          command: serve --token ${TOKEN}
          env_file: web.env
          environment: [PLAIN=5$$, FROM_SHELL, "URL=db://u:${TOKEN}@db", "FLAG=no"]
          healthcheck: {test: "check ${TOKEN}", interval: 90s, retries: 3}
          ports: ["8080-8081:80-81", "127.0.0.1:53:53/udp"]
          volumes: ["./site:/site:ro,z", "./web.env:/web.env", "data:/data"]
          tmpfs: /run:size=1m
          shm_size: 64m
          mem_limit: 100m
          cpus: 0.5
          user: "1000"
          extra_hosts: ["old:192.0.2.1"]
          ulimits: {nofile: {soft: 1024, hard: 2048}}
          secrets: [{source: key, target: key.pem, mode: 0400}]
          links: ["db:database"]
        db: {image: "postgres:17", volumes: ["db:/var/lib/postgresql/data"]}
      volumes: {data: , db: {external: true}}
      secrets: {key: {file: ./web.env}}
      """;

  @ParameterizedTest
  @EnumSource(names = {"COMPOSE", "COMPOSE_1"})
  void aProjectBecomesAStackFileWithoutItsSecrets(ForeignProgram compose, @TempDir Path parent)
      throws IOException {
    Path directory =
        Files.createDirectories(parent.resolve("My.Blog/site")).resolveSibling(".").normalize();
    Files.writeString(directory.resolve("docker-compose.yml"), PROJECT);
    Files.writeString(directory.resolve(".env"), "TAG=1\nTOKEN=secret-1\n");
    Files.writeString(directory.resolve("web.env"), "KEY=secret-2\n");
    Map<String, String> variables =
        Map.of("FROM_SHELL", "secret-3 '$x\"\n", "DOCKER_HOST", "unix://" + parent.resolve("none"));
    StackFile file = new StackFile(directory.resolve("myblog.stack.yml"), "myblog");

    ComposeProject project =
        ComposeProject.resolve(
            List.of(compose.require().toString()),
            new ComposeProject.Source(directory, List.of(), "", List.of(), false),
            variables);
    Plan plan =
        Planner.plan(
            project,
            new Inventory(
                List.of(),
                Set.of(),
                Map.of(),
                Map.of(),
                _ -> Optional.empty(),
                new Inventory.Swarm(
                    new Inventory.Host("id1", "n1"),
                    Set.of(),
                    1500,
                    Set.of(),
                    _ -> false,
                    _ -> false)),
            new Planner.Choices(project.name(), file.path(), List.of(), false));
    file.write(plan);
    file.check(variables);

    assertThat(plan.obstacles()).isEmpty();
    assertThat(plan.volumes())
        .map(Plan.Volume::name)
        .containsExactly("myblog_db", "myblog_site", "myblog_data-trivet");
    assertThat(file.path())
        .content()
        .doesNotContain("secret-")
        .contains(
            "PLAIN: \"5$$\"",
            "FLAG: \"no\"",
            "mode: 0o400",
            "memory: \"100M\"",
            "old:192.0.2.1",
            "aliases: [database]",
            "size: 67108864",
            "max-size: \"1m\"");
    Json web = plan.document().at("services", "web");
    assertThat(web.list("ports"))
        .map(port -> port.number("published"))
        .containsExactly(8080L, 8081L);
    assertThat(
            Program.run(
                    List.of(
                        "sh", "-c", ". ./myblog.stack.env && printf %s \"$STACK_WEB_FROM_SHELL\""),
                    directory,
                    Map.of())
                .output())
        .isEqualTo(variables.get("FROM_SHELL"));
  }
}
