package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.installer.stack.StackFiles;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DataDirectoryTest {
  @ParameterizedTest
  @ValueSource(strings = {"/mnt/data", " /mnt//data/ "})
  void theDirectoryIsBelowTheMountPoint(String disk) {
    assertThat(new DataDirectory(disk, 2).path()).isEqualTo("/mnt/data/trivet-n2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/", "data", "/mnt/..", "/a:b", "/a\nb"})
  void anUnusablePathIsRejected(String disk) {
    assertThatThrownBy(() -> new DataDirectory(disk, 1))
        .hasMessageContaining("write an absolute path");
  }

  @Test
  void aMovedServiceIsWhatTheStackFileWouldDeploy() {
    ServiceEditor node = firstNode("");

    DataDirectory.setSource(node, "/mnt/data/trivet-n1");
    assertThat(node).isEqualTo(firstNode("/mnt/data/trivet-n1"));

    DataDirectory.setSource(node, "trivet_data-1");
    assertThat(node).isEqualTo(firstNode(""));
  }

  private static ServiceEditor firstNode(String source) {
    Map<String, String> variables =
        new HashMap<>(Map.of("TRIVET_STACK_IMAGE", "trivet", "TRIVET_STACK_DATA_1", source));
    Deployment.NUMBERS.forEach(
        number -> variables.put("TRIVET_STACK_HOST_" + number, "10.0.0." + number));
    Json spec =
        new StackFiles(Path.of("../../deploy"))
            .nodes("trivet", false, variables)
            .services(Map.of("trivet-node-1", "a", "trivet-secret-1", "b"))
            .getFirst();
    return new ServiceEditor(spec);
  }
}
