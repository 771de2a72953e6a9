package dev.trivet.cli.admin;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import picocli.CommandLine.Command;

@Command(
    name = "finalize-upgrade",
    description = "Enable the features of the new version once every node runs it.",
    footer = {
      "Until then, nodes can be rolled back to the previous version. Afterwards they cannot.",
      "Example: trivet cluster finalize-upgrade"
    })
final class ClusterFinalizeCommand extends ClientAction {

  @Override
  protected void run() {
    FinalizeUpgradeResponse response = client().settings().finalizeUpgrade();
    int level = response.getFeatureLevel();
    output.result(
        response,
        Integer.toString(level),
        response.getPreviousLevel() == level
            ? "the cluster is already at feature level " + level
            : "raised the feature level from " + response.getPreviousLevel() + " to " + level);
  }
}
