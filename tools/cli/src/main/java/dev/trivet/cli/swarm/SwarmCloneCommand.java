package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.copy.Openings;
import dev.trivet.installer.copy.StackCopy;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "clone",
    description = "Start an isolated copy of a stack, or replace an earlier one.",
    footer = {
      "The copy has its own volumes and networks, and no way out of them unless an option opens one. Each run needs its options again.",
      "Example: trivet swarm clone blog staging --publish 8080:wordpress:80"
    })
final class SwarmCloneCommand extends SessionCommand {
  @Parameters(index = "0", paramLabel = "STACK", description = "The stack, which keeps running.")
  private String stack = "";

  @Parameters(index = "1", paramLabel = "NEW", description = "The copy's name.")
  private String name = "";

  @Mixin private final SourceOptions source = new SourceOptions();

  @Option(names = "--remove", description = "Remove the copy instead. Its volumes go to the trash.")
  private boolean removes;

  @Option(
      names = "--publish",
      paramLabel = "PORT:SERVICE:PORT",
      description = "Lead a TCP port of this manager to a service. That is no way out.")
  private List<String> ports = List.of();

  @Option(
      names = "--allow-outbound",
      description = "Let it connect to the servers and the outside, with the stack's passwords.")
  private boolean isOutbound;

  @Option(
      names = "--allow-bind",
      paramLabel = "PATH",
      description = "Mount this path of the servers as the stack does.")
  private List<String> binds = List.of();

  @Option(names = "--allow-backup", description = "Let backups save the copy too.")
  private boolean isBackedUp;

  @Option(
      names = "--keep-labels",
      description = "Keep the labels and variables by which a proxy routes.")
  private boolean keepsLabels;

  @Option(
      names = "--join",
      paramLabel = "NETWORK",
      description = "Join this network of the stack, and reach all that it does.")
  private List<String> networks = List.of();

  @Option(
      names = "--ignore-memory",
      description = "Start it even if the servers seem to lack the memory.")
  private boolean ignoresMemory;

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmRepository repository = new SwarmRepository();

  @Override
  public Integer call() {
    SourceOptions.Choice choice = source.choice("");
    choice.requireSuitableForCopy();
    Openings openings =
        new Openings(
            isOutbound,
            keepsLabels,
            isBackedUp,
            Set.copyOf(binds),
            Set.copyOf(networks),
            ports.stream().distinct().map(Openings.Port::parse).toList());
    if (openings.ports().stream().map(Openings.Port::published).distinct().count()
        < openings.ports().size()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "each --publish needs another port of this manager");
    }
    if (removes && !(choice.isPresent() && openings.equals(Openings.NONE))) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--remove takes no options for a new copy");
    }
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      return choice.withStates(
          session,
          cluster,
          repository,
          output,
          states -> {
            StackCopy copy =
                new StackCopy(session, cluster.client(), states, stack.strip(), name.strip());
            if (removes) {
              copy.remove(confirmation::require);
              output.done("Removed the copy " + name.strip() + ".");
            } else {
              report(
                  copy.start(
                      new StackCopy.Request(
                          choice.source(),
                          choice.volumes(),
                          choice.paths(),
                          openings,
                          !ignoresMemory,
                          ""),
                      confirmation::require));
            }
            return 0;
          });
    }
  }

  private void report(StackCopy.Result result) {
    show(
        Json.object()
            .put("source", result.source())
            .put("services", result.services())
            .put("volumes", result.volumes()),
        result.services(),
        () -> {
          output.line(
              "The copy %s runs, from %s. Change it with 'docker service update', and remove it with:"
                  .formatted(name.strip(), result.source()));
          output.line("  trivet swarm clone %s %s --remove".formatted(stack.strip(), name.strip()));
        });
  }
}
