package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.installer.stack.StackFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class S3PortTest {
  private static final List<String> HOSTS = List.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
  private static final Image IMAGE = new Image("trivet", "trivet");

  @ParameterizedTest
  @ValueSource(ints = {9000, 8333})
  void thePortIsPublishedAndLaterRunsKeepIt(int port) {
    Map<String, String> first = StackVariables.of(Deployment.EMPTY, IMAGE, HOSTS, false);
    StackVariables.setS3Port(first, Deployment.EMPTY.chooseS3Port(port));
    Json spec =
        new StackFiles(Path.of("../../deploy"))
            .nodes(Deployment.STACK, false, first)
            .services(Map.of("trivet-node-1", "config", "trivet-secret-1", "secret"))
            .getFirst();
    Deployment deployed =
        new Deployment(
            List.of(), Map.of(1, PartialResponses.serviceWithSpec(spec)), null, Set.of());

    assertThat(spec.at("EndpointSpec").toString()).contains("\"PublishedPort\":" + port);
    assertThat(deployed.chooseS3Port(0)).isEqualTo(port);
    assertThat(StackVariables.of(deployed, IMAGE, HOSTS, false).get(StackVariables.S3_PORT))
        .isEqualTo(first.get(StackVariables.S3_PORT));
    assertThatThrownBy(() -> deployed.chooseS3Port(9001)).hasMessageContaining("on port " + port);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 2377, 2380, 65_536})
  void anImpossiblePortIsRejected(int port) {
    assertThatThrownBy(() -> Deployment.EMPTY.chooseS3Port(port))
        .hasMessageContaining("--s3-port is " + port);
  }
}
