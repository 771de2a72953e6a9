package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.ServiceRestore;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "restore",
    description = "Put earlier data under a service or stack. Its present state goes to the trash.",
    footer = "Example: trivet swarm restore blog --backup latest")
final class SwarmRestoreCommand extends SessionCommand {
  @Parameters(paramLabel = "NAME", description = "A service or a stack.")
  private String target = "";

  @Option(names = "--snapshot", paramLabel = "NAME", description = "From this snapshot.")
  private String snapshot = "";

  @Option(names = "--backup", paramLabel = "ID", description = "From this backup, or 'latest'.")
  private String backup = "";

  @Option(names = "--trash", description = "From the trash. This undoes a restore.")
  private boolean isFromTrash;

  @Option(names = "--volume", paramLabel = "NAME", description = "Only these volumes.")
  private List<String> volumes = List.of();

  @Option(names = "--path", paramLabel = "PATH", description = "Only these files of the backup.")
  private List<String> paths = List.of();

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmRepository repository = new SwarmRepository();

  @Override
  public Integer call() {
    if (Stream.of(!snapshot.isBlank(), !backup.isBlank(), isFromTrash).filter(is -> is).count()
        != 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give one of --snapshot NAME, --backup ID (or 'latest') and --trash");
    }
    if (!paths.isEmpty() && backup.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--path needs --backup; 'trivet volume files cp' copies from a snapshot");
    }
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      if (backup.isBlank()) {
        report(restore(session, cluster, localSource()));
        return 0;
      }
      return repository.use(
          session,
          cluster,
          output,
          backups -> {
            report(
                restore(
                    session, cluster, new ServiceRestore.Backup(backups, backup.strip(), paths)));
            backups.requireNoLostFiles();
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
            .put("trashed", result.trashed().stream().map(VolumeRecord::getName).toList());
    show(json, result.volumes(), () -> print(result));
  }

  private ServiceRestore.Source localSource() {
    return isFromTrash
        ? new ServiceRestore.Trash()
        : new ServiceRestore.Snapshot(snapshot.substring(snapshot.indexOf('@') + 1).strip());
  }

  private ServiceRestore.Result restore(
      SwarmSession session, ClusterConnection cluster, ServiceRestore.Source source) {
    // Other commands write a snapshot as VOLUME@NAME.
    String ofSnapshot = snapshot.substring(0, Math.max(0, snapshot.indexOf('@')));
    List<String> wanted =
        SwarmOptions.words(Stream.concat(volumes.stream(), Stream.of(ofSnapshot)).toList());
    return new ServiceRestore(
            session.swarm(),
            cluster.client(),
            session.progress(),
            new ServiceRestore.Request(target.strip(), wanted, source))
        .run(confirmation::require);
  }

  private void print(ServiceRestore.Result result) {
    output.line(
        "Restored %s from %s.".formatted(String.join(", ", result.volumes()), result.source()));
    if (result.trashed().size() == result.volumes().size()) {
      output.line(
          "The replaced state is in the trash until %s. To go back to it:"
              .formatted(
                  Instant.ofEpochMilli(result.trashed().getFirst().getPurgeMillis())
                      .truncatedTo(ChronoUnit.SECONDS)));
      output.line(
          result.volumes().stream()
              .map(volume -> " --volume " + volume)
              .collect(
                  Collectors.joining(
                      "", "  trivet swarm restore " + target.strip() + " --trash", "")));
    } else {
      result.trashed().forEach(each -> output.line("The trash has the replaced " + each.getName()));
    }
  }
}
