package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RepositoryServicesTest {
  private static final String NODE =
      """
      {"Spec": {"TaskTemplate": {"ContainerSpec": {"Image": "old", "Env": ["TRIVET_HOST=10.0.0.1"],
        "Secrets": [{"File": {"Name": "ca.pem"}, "SecretName": "trivet-ca-1"}]}}}}\
      """;

  private final FakeManager manager;
  private final SwarmSession session;
  private final RepositoryServices services;

  RepositoryServicesTest(@TempDir Path directory) throws IOException {
    manager = new FakeManager(directory.resolve("socket"));
    session =
        new SwarmSession(
            new SwarmSession.Options(
                DaemonAddress.parse("unix://" + directory.resolve("socket")),
                Map.of(),
                "",
                null,
                directory),
            new Steps(_ -> {}, Duration.ofMinutes(1), false));
    services = session.repositoryServices();
    session.swarm().createSecret("trivet-ca-1", "certificate");
  }

  @AfterEach
  void close() throws IOException {
    try (manager) {
      session.close();
    }
  }

  @Test
  void aServiceIsReconfiguredUpgradedAndRemovedWithItsSecrets() {
    deploy("--every=6h");
    String firstKey = service().secret("repo-key-file");
    deploy("--every=1h");
    services.update(service -> service.setImage("new", "new"));
    services.useEndpoints("10.0.0.9:2379");

    assertThat(service().container().arguments())
        .containsExactly(
            "--every=1h",
            "--cacert=/run/secrets/cacert",
            "--repo-key-file=/run/secrets/repo-key-file");
    assertThat(service().image()).isEqualTo("new");
    assertThat(service().variable("TRIVET_ENDPOINTS")).isEqualTo("10.0.0.9:2379");
    assertThat(service().spec().document().copy().toString()).doesNotContain("hunter2");
    assertThat(session.swarm().secrets())
        .containsOnlyKeys("trivet-ca-1", service().secret("repo-key-file"))
        .doesNotContainKey(firstKey);

    services.remove(Kind.BACKUP, true);
    assertThat(manager.objects).containsOnlyKeys("/secrets/trivet-ca-1");
  }

  @Test
  void onlyAServiceThatSavesTheStacksHasDockersSocketAndItsOtherConstraintsStay() {
    deploy("--every=1h");
    assertThat(service().container().mounts()).isEmpty();
    services.update(service -> service.setConstraints(List.of("node.hostname!=a")));

    deploy(RepositoryServices.READS_STACKS);
    deploy(RepositoryServices.READS_STACKS);
    assertThat(service().container().mounts())
        .extracting(MountSpec::source)
        .containsExactly("/var/run/docker.sock");
    assertThat(service().spec().task().constraints())
        .containsExactly("node.hostname!=a", "node.role==manager");

    deploy("--every=1h");
    assertThat(service().container().mounts()).isEmpty();
    assertThat(service().spec().task().constraints()).containsExactly("node.hostname!=a");
  }

  @Test
  void aRestartChangesTheContainerSoThatItsOldTasksAreNotTakenForFailures() {
    deploy("--every=1h");
    Service before = service();

    services.restart(Kind.BACKUP);

    assertThat(service().container()).isNotEqualTo(before.container());
    assertThat(service().container().arguments()).isEqualTo(before.container().arguments());
  }

  @Test
  void anOperatorsServiceOfTheSameNameIsNeverChanged() {
    var _ = session.swarm().create(Json.parse(NODE).at("Spec").put("Name", "trivet-backups"));
    Map<String, Json> before = Map.copyOf(manager.objects);

    assertThatThrownBy(() -> deploy("--every=1h")).hasMessageContaining("did not create");
    services.useEndpoints("10.0.0.9:2379");
    services.remove(Kind.BACKUP, true);

    assertThat(manager.objects).isEqualTo(before);
  }

  private void deploy(String argument) {
    Service node = PartialResponses.service(Json.parse(NODE));
    services.deploy(
        Kind.BACKUP,
        new RepositoryServices.Target(node, "10.0.0.1:2379", node.secret("ca.pem")),
        List.of(argument),
        Map.of("repo-key-file", "hunter2"));
  }

  private Service service() {
    return session.swarm().service("trivet-backups");
  }
}
