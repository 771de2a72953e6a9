package dev.trivet.installer.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.installer.deployment.Deployment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code chaos-tests/swarm/operations install} compares the result with Docker's own. */
final class StackFilesTest {
  private static final StackFiles SHIPPED = new StackFiles(Path.of("../../deploy"));
  private static final Map<String, String> VARIABLES =
      Map.of(
          "TRIVET_STACK_IMAGE", "trivet",
          "TRIVET_STACK_HOST_1", "10.0.0.1",
          "TRIVET_STACK_HOST_2", "10.0.0.2",
          "TRIVET_STACK_HOST_3", "10.0.0.3",
          "TRIVET_STACK_CERTIFICATE", "trivet-cert-7",
          "TRIVET_STACK_NODE_MEMORY", "1G",
          "TRIVET_ENDPOINTS", "a:1,$b:2");
  private static final Map<String, String> IDS =
      Stream.of("node-1", "secret-1", "ca-1", "cert-7", "key-1", "root-1", "volumes-1")
          .collect(Collectors.toMap(name -> "trivet-" + name, name -> "id-" + name));

  @TempDir private Path directory;

  @Test
  void theNodesGetTheirAddressesSecretsAndPlacement() {
    List<Json> specs = SHIPPED.nodes("trivet", true, VARIABLES).services(IDS);

    assertThat(specs)
        .map(spec -> spec.text("Name"))
        .containsExactly("trivet_node-1", "trivet_node-2", "trivet_node-3");
    Service second = PartialResponses.serviceWithSpec(specs.get(1));
    Json task = specs.get(1).at("TaskTemplate");
    assertThat(second.variable("TRIVET_HOST")).isEqualTo("10.0.0.2");
    assertThat(second.variable("TRIVET_SERVE_PEER_CA")).isEqualTo("/run/secrets/ca.pem");
    assertThat(second.secret("node.pem")).isEqualTo("trivet-cert-7");
    assertThat(second.secret("trivet-secret")).isEqualTo("trivet-secret-1");
    assertThat(task.list("ContainerSpec", "Secrets"))
        .allMatch(secret -> secret.number("File", "Mode") == 0400);
    assertThat(second.container().mounts()).map(MountSpec::source).containsExactly("trivet_data-2");
    assertThat(task.texts("Placement", "Constraints")).containsExactly("node.labels.trivet == 2");
    assertThat(task.number("Resources", "Limits", "MemoryBytes")).isEqualTo(1L << 30);
    assertThat(second.container().stopGracePeriod()).isEqualTo(Duration.ofSeconds(30));
  }

  @ParameterizedTest
  @CsvSource({"true, true, 5, ''", "true, false, 4, true", "false, false, 1, true"})
  void onlyNodesWithoutTlsOrRootsPasswordAreInsecureAlsoAfterAnUpgrade(
      boolean hasTls, boolean hasRootPassword, int secrets, String insecure) {
    Map<String, String> variables = new HashMap<>(VARIABLES);
    if (hasRootPassword) {
      variables.put(StackFiles.ROOT_PASSWORD, "trivet-root-1");
    }

    Json spec = SHIPPED.nodes("trivet", hasTls, variables).services(IDS).getFirst();
    ServiceEditor upgraded = PartialResponses.serviceWithSpec(spec).spec().edit();
    upgraded.container().put("Env", List.of());
    Deployment.keepInsecure(upgraded);

    Service node = PartialResponses.serviceWithSpec(spec);
    assertThat(spec.list("TaskTemplate", "ContainerSpec", "Secrets")).hasSize(secrets);
    assertThat(node.variable("TRIVET_SERVE_CERT").isEmpty()).isEqualTo(!hasTls);
    assertThat(node.variable(StackFiles.INSECURE)).isEqualTo(insecure);
    assertThat(upgraded.spec().container().variable(StackFiles.INSECURE)).isEqualTo(insecure);
  }

  @Test
  void theAgentRunsEverywhereAndHasCredentialsOnlyWithTls() {
    Json secure = SHIPPED.driver("d", true, VARIABLES).services(IDS).getFirst();
    Json open = SHIPPED.driver("d", false, VARIABLES).services(IDS).getFirst();

    assertThat(secure.has("Mode", "Global")).isTrue();
    assertThat(secure.texts("TaskTemplate", "ContainerSpec", "Args")).endsWith("a:1,$b:2");
    assertThat(secure.toString()).contains("id-volumes-1");
    assertThat(open.toString()).doesNotContain("Secret");
  }

  @Test
  void aServiceWithoutPortsHasAnEndpointSpecAsAfterStackDeploy() {
    Json agent = SHIPPED.driver("d", true, VARIABLES).services(IDS).getFirst();

    assertThat(agent.has("EndpointSpec")).isTrue();
  }

  @Test
  void aKeyThatIsNotImplementedIsRejected() throws IOException {
    Files.writeString(
        directory.resolve("stack.yml"),
        "services: {a: {deploy: {resources: {limits: {cpus: 1}}}}}");

    assertThatThrownBy(
            () -> new StackFiles(directory).nodes("s", false, Map.of()).services(Map.of()))
        .hasMessageContaining("does not support 'cpus'");
  }

  @Test
  void aMissingVariableIsNamed() {
    assertThatThrownBy(() -> SHIPPED.driver("d", false, Map.of("TRIVET_STACK_IMAGE", "trivet")))
        .hasMessageContaining("TRIVET_ENDPOINTS");
  }
}
