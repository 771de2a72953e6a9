package dev.trivet.installer.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Rules for the stack files that users deploy as they are. */
final class ShippedStacksTest {
  private static final Path ROOT = Path.of("../..");
  static final List<String> STACKS =
      List.of(
          "stack",
          "driver-stack",
          "monitoring/stack",
          "examples/backup",
          "examples/caddy",
          "examples/mariadb",
          "examples/patroni",
          "examples/postgres",
          "examples/registry",
          "examples/samba",
          "examples/web");

  @Test
  void theQuickstartsDatabaseIsTheTestedExampleWithoutItsPort() throws IOException {
    List<String> example = settings("postgres");

    assertThat(settings("postgres-private"))
        .hasSizeLessThan(example.size())
        .isEqualTo(example.stream().filter(line -> !line.contains("ports:")).toList());
    assertThat(ROOT.resolve("docs/quickstart.md"))
        .content()
        .contains("-c deploy/examples/postgres-private.yml ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"README.md", "docs/quickstart.md", "docs/how-to/examples.md"})
  void noCommandHasAKnownPassword(String page) {
    assertThat(ROOT.resolve(page)).content().doesNotContainPattern("PASSWORD=['\"]?\\w");
  }

  private static List<String> settings(String stack) throws IOException {
    return Files.readAllLines(ROOT.resolve("deploy/examples/" + stack + ".yml")).stream()
        .filter(line -> !line.strip().startsWith("#"))
        .toList();
  }

  @ParameterizedTest
  @FieldSource("STACKS")
  void everyOverlayNetworkTakesTheMtu(String name) throws IOException {
    Json stack = read(name);

    assertThat(stack.fields("services").values())
        .flatMap(Stack::networksOf)
        .filteredOn(network -> !network.equals("host"))
        .filteredOn(network -> !stack.flag("networks", network, "external"))
        .map(network ->
            stack.text("networks", network, "driver_opts", "com.docker.network.driver.mtu"))
        .isSubsetOf("${TRIVET_STACK_MTU:-1500}");
  }

  @ParameterizedTest
  @FieldSource("STACKS")
  void everyServiceHasALogLimit(String name) throws IOException {
    assertThat(read(name).fields("services").values())
        .isNotEmpty()
        .allMatch(service -> service.has("logging", "options", "max-size"));
  }

  private static Json read(String stack) throws IOException {
    return Json.of(new Yaml().load(Files.readString(ROOT.resolve("deploy/" + stack + ".yml"))));
  }
}
