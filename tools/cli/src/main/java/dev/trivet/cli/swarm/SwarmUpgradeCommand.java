package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.Upgrade;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "upgrade",
    description =
        "Move the nodes and then the volume drivers to another image, while the cluster serves.",
    footer = {
      "",
      "A node restarts only while the other two hold all data. The upgrade stops at the first failure."
          + " Its last step, finalizing, cannot be undone.",
      "Example: trivet swarm upgrade --image trivet:0.8.0"
    })
final class SwarmUpgradeCommand extends SessionCommand {
  static final String IMAGE =
      "An image on the manager, or in a registry if the name has a slash (default: the image that"
          + " this command runs in, or trivet:0.8.0).";

  @Option(names = "--image", paramLabel = "IMAGE", description = IMAGE)
  private String image = "";

  @Option(
      names = "--no-finalize",
      description = "Leave new features off, so that you can go back to the old image.")
  private boolean skipsFinalizing;

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      int level = Upgrade.run(session, image, !skipsFinalizing);
      show(
          Json.object().put("feature_level", level),
          List.of(Integer.toString(level)),
          () ->
              output.line(
                  "upgraded; the feature level is "
                      + level
                      + (skipsFinalizing
                          ? " until you run 'trivet cluster finalize-upgrade'"
                          : "")));
      return 0;
    }
  }
}
