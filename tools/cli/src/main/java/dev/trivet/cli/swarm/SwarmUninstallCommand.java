package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.Removal;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "uninstall",
    description = "Remove the nodes and the volume drivers, but keep the data.",
    footer = {
      "",
      "Fails while a service or container uses a Trivet volume. 'trivet swarm install' starts the cluster"
          + " again. Exits with 7 if a server could not be reached, and prints what to run there.",
      "Example: trivet swarm uninstall"
    })
final class SwarmUninstallCommand implements Callable<Integer> {
  @Option(
      names = "--delete-data",
      description = "Also delete all data, secrets and labels. Needs --yes.")
  private boolean deletesData;

  @Option(names = "--yes", description = "Confirm --delete-data.")
  private boolean isConfirmed;

  @Option(names = "--dry-run", description = "Print the changes without making them.")
  private boolean isDryRun;

  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    if (deletesData && !isConfirmed && !isDryRun) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--delete-data destroys every key, blob and volume; add --yes to confirm");
    }
    try (SwarmSession session = swarm.open(output, new LoginOptions(), isDryRun)) {
      List<String> remaining = new Removal(session, deletesData).run();
      if (isDryRun) {
        output.done("dry run: nothing was changed");
      } else if (!remaining.isEmpty()) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the services are removed, but some servers could not be reached; run "
                + String.join(". Run ", remaining));
      } else {
        output.done(
            deletesData
                ? "Trivet and its data are removed"
                : "Trivet is removed; its data, secrets and labels are kept");
        output.hint(whatStays(session.options().clientDirectory()));
      }
      return 0;
    }
  }

  private static String whatStays(Path clientDirectory) {
    return """
    These stay, unless you remove them:
    - on each server, Trivet's image, /etc/trivet, and the firewall rules ('trivet-firewall remove');
    - on each manager, /usr/local/bin/trivet, and its unpacked program in ~/.cache/trivet;
    - %s, here and on other managers, with root's password and the backups' keys and credentials;
    - the backup repositories, which cannot be read without those keys.\
    """
        .formatted(clientDirectory);
  }
}
