package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.installer.commands.ManagerLogin;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "login",
    description = "Write the client configuration, with root's password, from the swarm's secrets.",
    footer = {
      "",
      "It works on any manager, also while a server is down. On a manager without a configuration,"
          + " the installed trivet command runs it by itself.",
      "Example: trivet swarm login"
    })
final class SwarmLoginCommand implements Callable<Integer> {
  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final LoginOptions login = new LoginOptions();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    try (SwarmSession session = swarm.open(output, login, /* isDryRun= */ false)) {
      output.place("wrote ", ManagerLogin.run(session));
      return 0;
    }
  }
}
