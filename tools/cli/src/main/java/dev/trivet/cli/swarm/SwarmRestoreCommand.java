package dev.trivet.cli.swarm;

import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.Output;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.ServiceRestore;
import dev.trivet.installer.restore.Source;
import dev.trivet.proto.log.VolumeRecord;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "restore",
    description =
        "Take a stack back to an earlier state, with its services; or only the data of a service, or some files.",
    footer = {
      "The present state goes to the trash. Files go into a shared volume while it is in use.",
      "Example: trivet swarm restore blog --snapshot before-upgrade"
    })
final class SwarmRestoreCommand extends SessionCommand {
  @Parameters(
      paramLabel = "NAME",
      description = "A stack, a service, or an address from 'trivet volume files history'.")
  private String name = "";

  @Mixin private final SourceOptions source = new SourceOptions();

  @Option(names = "--trash", description = "From the trash. This undoes a restore.")
  private boolean isFromTrash;

  @Option(names = "--data-only", description = "Keep the stack's present services.")
  private boolean keepsServices;

  @Option(
      names = "--keep-stopped",
      description = "Start nothing. The same command without this option then starts the services.")
  private boolean keepsStopped;

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmRepository repository = new SwarmRepository();

  @Override
  public Integer call() {
    boolean isAddress = name.contains("@");
    SourceOptions.Choice choice = source.choice(isAddress ? name : "");
    if (choice.isPresent() != isFromTrash) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give one of --snapshot NAME, --backup ID (or 'latest'), --at TIME and --trash");
    }
    if (isFromTrash && !choice.paths().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the trash gives back whole volumes, so --trash takes no --path");
    }
    ServiceRestore.Request request =
        new ServiceRestore.Request(
            isAddress ? FileAddress.parse(name).name() : name.strip(),
            choice.volumes(),
            choice.paths(),
            isFromTrash ? new Source(Source.Kind.TRASH, "") : choice.source(),
            keepsServices,
            keepsStopped);
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      return choice.withStates(
          session,
          cluster,
          repository,
          output,
          states -> {
            report(
                new ServiceRestore(session, cluster.client(), states, request)
                    .run(confirmation::require));
            return 0;
          });
    }
  }

  private void report(ServiceRestore.Result result) {
    Json json =
        Json.object()
            .put("source", result.source())
            .put("volumes", result.volumes())
            .put("services", result.services())
            .put("trashed", result.trashed().stream().map(VolumeRecord::getName).toList())
            .put("way_back", result.wayBack());
    show(json, result.volumes(), () -> print(result));
  }

  private void print(ServiceRestore.Result result) {
    output.line(
        "Restored %s from %s.".formatted(String.join(", ", result.volumes()), result.source()));
    if (keepsStopped && !result.services().isEmpty()) {
      output.line(
          "The services are stopped. Deploy the stack, or run this command again without --keep-stopped.");
    }
    if (!result.trashed().isEmpty()) {
      output.line(
          "The replaced state is in the trash until %s. To go back to it:"
              .formatted(Output.time(result.trashed().getFirst().getPurgeMillis())));
      output.line("  " + result.wayBack());
    }
  }
}
