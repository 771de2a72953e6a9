package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** What {@code trivet swarm backup} and {@code trivet swarm standby} share. */
abstract class RepositoryServiceCommand extends SessionCommand {
  @Option(
      names = "--remove",
      description = "Remove the service and its secrets. The repository stays.")
  boolean removes;

  @Mixin final RepositoryOptions repo = new RepositoryOptions();
  @Spec CommandSpec spec = CommandSpec.create();

  KeptOptions kept() {
    return new KeptOptions(spec, System.getenv());
  }

  void showService(Kind kind, boolean runs, Json json) {
    String name = kind.serviceName();
    show(
        json.put("service", name).put("running", runs),
        List.of(name),
        () ->
            output.line(
                "the service "
                    + name
                    + (runs ? " runs; 'trivet cluster status' shows its results" : " is removed")));
  }
}
