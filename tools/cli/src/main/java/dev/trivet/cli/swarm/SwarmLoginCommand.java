package dev.trivet.cli.swarm;

import dev.trivet.installer.commands.ManagerLogin;
import dev.trivet.installer.deployment.SwarmSession;
import picocli.CommandLine.Command;

@Command(
    name = "login",
    description =
        "Write the client configuration, with root's password and the backup repositories, from the swarm's secrets.",
    footer = {
      "",
      "It works on any manager, also while a server is down. If its configuration is missing or outdated,"
          + " the installed trivet command runs it by itself.",
      "Example: trivet swarm login"
    })
final class SwarmLoginCommand extends SessionCommand {
  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      output.place("wrote ", ManagerLogin.run(session));
      return 0;
    }
  }
}
