package dev.trivet.cli.swarm;

import dev.trivet.backup.repository.Repository;
import dev.trivet.cli.files.SnapshotPaths;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.Backups;
import dev.trivet.installer.restore.SavedStates;
import dev.trivet.installer.restore.Source;
import dev.trivet.installer.restore.Times;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that choose an earlier state. Each also takes an address that {@code history} prints.
 */
final class SourceOptions implements CommandScoped {
  @Option(
      names = "--snapshot",
      paramLabel = "NAME",
      description = "From this snapshot, or 'latest'.")
  private String snapshot = "";

  @Option(names = "--backup", paramLabel = "ID", description = "From this backup, or 'latest'.")
  private String backup = "";

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "From the newest snapshot or backup up to a local time, such as " + Times.EXAMPLES + ".")
  private String at = "";

  @Option(
      names = "--volume",
      paramLabel = "NAME",
      description = "Only these volumes, or the one of the paths.")
  private List<String> volumes = List.of();

  @Option(
      names = "--path",
      paramLabel = "PATH",
      description = "Only these files and directories, as a container or else the volume has them.")
  private List<String> paths = List.of();

  /**
   * What the options ask for.
   *
   * @param source the present state if they name no other
   */
  record Choice(Source source, List<String> volumes, List<String> paths) {
    boolean isPresent() {
      return source.kind() == Source.Kind.PRESENT;
    }

    /** A copy has all volumes. */
    void requireSuitableForCopy() {
      if (paths.isEmpty() ? !volumes.isEmpty() : isPresent()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "for a copy, --volume needs --path, and that needs --snapshot, --backup or --at");
      }
    }

    /** Opens the repository only if the source may be a backup. */
    <T> T withStates(
        SwarmSession session,
        ClusterConnection cluster,
        SwarmRepository repository,
        Output output,
        Function<SavedStates, T> work) {
      SnapshotPaths files = new SnapshotPaths(cluster.client(), session.progress()::say);
      Function<@Nullable Backups, T> withBackups =
          backups -> {
            T result =
                work.apply(
                    new SavedStates(session, cluster.client(), backups, files, Times.localClock()));
            files.requireComplete();
            return result;
          };
      if (source.kind() == Source.Kind.BACKUP
          || (source.kind() == Source.Kind.EITHER && repository.isAvailable(session))) {
        return repository.use(
            session,
            cluster,
            output,
            backups -> {
              T result = withBackups.apply(backups);
              backups.requireNoLostFiles();
              return result;
            });
      }
      if (source.kind() == Source.Kind.EITHER) {
        session.progress().say("there is no repository, so only snapshots are searched");
      }
      return withBackups.apply(null);
    }
  }

  /**
   * Reads the options.
   *
   * @param address a further one of the form VOLUME@NAME[:PATH], or empty
   */
  Choice choice(String address) {
    List<String> given =
        Stream.of(snapshot, backup, at, address)
            .map(String::strip)
            .filter(text -> !text.isEmpty())
            .toList();
    List<String> named = new ArrayList<>(SwarmOptions.words(volumes));
    List<String> files = new ArrayList<>(paths);
    if (given.size() > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give only one of --snapshot, --backup, --at and an address");
    }
    if (given.isEmpty()) {
      return new Choice(new Source(Source.Kind.PRESENT, ""), named, files);
    }
    String text = given.getFirst();
    boolean isAddress = text.contains("@");
    if (isAddress) {
      FileAddress parts = FileAddress.parse(text);
      if (parts.state().isEmpty()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "'" + text + "' names no snapshot, backup or time after its @");
      }
      named.addAll(
          parts.name().isEmpty() || named.contains(parts.name())
              ? List.of()
              : List.of(parts.name()));
      if (!text.equals(parts.volume())) {
        files.add(parts.name() + ":" + parts.path());
      }
      text = parts.state();
    }
    return new Choice(new Source(kindOf(text, isAddress), text), named, files);
  }

  private Source.Kind kindOf(String text, boolean isAddress) {
    if (Repository.isId(text) && (isAddress || snapshot.isBlank())) {
      return Source.Kind.BACKUP;
    }
    if (!backup.isBlank() && (!isAddress || Times.isTime(text))) {
      return Source.Kind.BACKUP;
    }
    if (!at.isBlank() && !isAddress && !Times.isTime(text)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--at takes a time such as %s, but got '%s'".formatted(Times.EXAMPLES, text));
    }
    return snapshot.isBlank() && Times.isTime(text) ? Source.Kind.EITHER : Source.Kind.SNAPSHOT;
  }
}
