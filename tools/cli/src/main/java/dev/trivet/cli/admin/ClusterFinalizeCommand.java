package dev.trivet.cli.admin;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "finalize-upgrade",
    description = "Enable the features of the new version once every node runs it.",
    footer = {
      "Until then, nodes can be rolled back to the previous version. Afterwards they cannot.",
      "Example: trivet cluster finalize-upgrade"
    })
final class ClusterFinalizeCommand implements Callable<Integer> {
  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    try (TrivetClient client = connection.connect()) {
      FinalizeUpgradeResponse response = client.settings().finalizeUpgrade();
      int level = response.getFeatureLevel();
      output.show(
          () -> response,
          () -> List.of(Integer.toString(level)),
          () ->
              output.line(
                  response.getPreviousLevel() == level
                      ? "the cluster is already at feature level " + level
                      : "raised the feature level from "
                          + response.getPreviousLevel()
                          + " to "
                          + level));
      return 0;
    }
  }
}
