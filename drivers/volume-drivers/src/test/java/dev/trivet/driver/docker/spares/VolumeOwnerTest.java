package dev.trivet.driver.docker.spares;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class VolumeOwnerTest {
  private static final String THREE = "Replicated: {Replicas: 3}";

  private final Service database = service("db", THREE, false, 2);

  @Test
  void anOlderToolDoesNotOwnTheDatabasesVolume() {
    assertThat(ownerOf(service("tool", "Replicated: {Replicas: 1}", false, 1), database))
        .isEqualTo("db");
    assertThat(ownerOf(service("tool", "Global: {}", false, 1), database)).isEqualTo("db");
    assertThat(ownerOf(service("tool", "Replicated: {Replicas: 5}", true, 1), database))
        .isEqualTo("db");
    assertThat(ownerOf(database, service("copy", THREE, false, 3))).isEqualTo("db");
  }

  @Test
  void aJobMayUseTheVolumeOfAStoppedService() {
    assertThat(
            ownerOf(
                service("job", "ReplicatedJob: {}", false, 1),
                service("db", "Replicated: {}", false, 2)))
        .isEmpty();
  }

  private static String ownerOf(Service... services) {
    return VolumeOwner.of("data", List.of(services)).map(Service::name).orElse("");
  }

  private static Service service(String name, String mode, boolean isReadOnly, int second) {
    return PartialResponses.service(
        Json.parse(
            "{CreatedAt: '%s', Spec: {Name: %s, Mode: {%s}, TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: data, ReadOnly: %s}]}}}}"
                .formatted(Instant.ofEpochSecond(second), name, mode, isReadOnly)));
  }
}
