package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.installer.stack.StackFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class StackVariablesTest {
  private static final Set<String> SECRETS = Set.of("trivet-secret-1");

  @Test
  void onlyANewClusterGetsAutomaticCompactionAndThenKeepsIt() {
    Service node = nodeAfter(Deployment.EMPTY);
    assertThat(node.variable(StackVariables.KEY_HISTORY)).isEqualTo("24h");
    assertThat(historyAfter(Map.of(1, node))).isEqualTo("24h");

    ServiceEditor older = node.spec().edit();
    older.container().put("Env", List.of());
    assertThat(historyAfter(Map.of(1, PartialResponses.serviceWithSpec(older.json()))))
        .as("an older release")
        .isEqualTo("0");
    assertThat(historyAfter(Map.of())).as("uninstalled, with its data").isEqualTo("0");
  }

  private static String historyAfter(Map<Integer, Service> nodes) {
    return nodeAfter(new Deployment(List.of(), nodes, null, SECRETS))
        .variable(StackVariables.KEY_HISTORY);
  }

  private static Service nodeAfter(Deployment before) {
    Map<String, String> variables =
        StackVariables.of(before, new Image("trivet", "trivet"), List.of("a", "b", "c"), false);
    Json spec =
        new StackFiles(Path.of("../../deploy"))
            .nodes("trivet", false, variables)
            .services(Map.of("trivet-node-1", "config", "trivet-secret-1", "secret"))
            .getFirst();
    return PartialResponses.serviceWithSpec(spec);
  }
}
