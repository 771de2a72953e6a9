package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A swarm command that may log in to the cluster. */
abstract class SessionCommand implements Callable<Integer> {
  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final LoginOptions login = new LoginOptions();
  @Mixin final Output output = new Output();

  SwarmSession open(boolean isDryRun) {
    return swarm.open(output, login, isDryRun);
  }

  /** Prints the result in the format that the user has chosen. */
  void show(Json json, List<String> values, Runnable text) {
    output.show(() -> SwarmOptions.message(json), () -> values, text);
  }
}
