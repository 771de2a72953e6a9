package dev.trivet.swarm.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.swarm.docker.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Rules for the stack files that users deploy as they are. */
final class ShippedStacksTest {
  private static final Path ROOT = Path.of("../..");

  @ParameterizedTest
  @ValueSource(strings = {"postgres", "mariadb", "patroni"})
  void aDatabasePublishesAPortOnlyOnRequest(String name) throws IOException {
    Map<String, Json> services = read("examples/" + name).fields("services");
    Map<String, Json> published = read("examples/" + name + "-port").fields("services");

    assertThat(services.values()).isNotEmpty().noneMatch(service -> service.has("ports"));
    assertThat(published).containsOnlyKeys(services.keySet());
    assertThat(published.values()).allMatch(service -> service.has("ports"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"README.md", "docs/quickstart.md", "docs/how-to/examples.md"})
  void noCommandHasAKnownPassword(String page) {
    assertThat(ROOT.resolve(page)).content().doesNotContainPattern("PASSWORD=['\"]?\\w");
  }

  private static Json read(String stack) throws IOException {
    return Json.of(new Yaml().load(Files.readString(ROOT.resolve("deploy/" + stack + ".yml"))));
  }
}
