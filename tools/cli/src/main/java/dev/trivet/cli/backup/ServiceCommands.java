package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.proto.standby.FollowerReport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the command lines of a repository's services. It opens the repository first, so that a
 * mistake shows at once and not in a service's log.
 */
public record ServiceCommands(RepositoryOptions repo, Output output) {
  /**
   * Creates the repository if there is none.
   *
   * @param defaultKey gives the file of the key if the user names none; null for no encryption
   */
  public ServiceCommand backup(
      String every,
      String verifyEvery,
      RetentionOptions keep,
      @Nullable Supplier<Path> defaultKey) {
    var _ = Intervals.schedule(every, verifyEvery, output);
    List<String> words =
        new ArrayList<>(
            List.of("backup", "create", "--every=" + every, "--verify-every=" + verifyEvery));
    words.addAll(keep.arguments());
    if (defaultKey == null) {
      words.add("--no-encryption");
    }
    var _ = repo.forService(words); // It rejects a directory, which must not be created.
    try (Storage storage = repo.storage();
        ProgressBar progress = new ProgressBar(output)) {
      if (defaultKey != null && !repo.hasKey() && !Repository.isPlainIn(storage, progress)) {
        repo.useKeyFile(defaultKey.get());
      }
      // The lock shows that the credentials may write and delete.
      Repository.openOrCreate(storage, repo.options(progress)).lockShared().close();
    }
    ServiceCommand command = repo.forService(words);
    if (keep.retention().keepsAll()) {
      output.hint("warning: without a --keep option, no backup is ever removed");
    }
    return command;
  }

  public ServiceCommand standby(FollowOptions follow) {
    FollowerReport times = follow.report(output);
    List<String> words =
        new ArrayList<>(
            List.of(
                "standby",
                "follow",
                "--every=" + times.getIntervalMillis() + "ms",
                "--max-lag=" + times.getMaxLagMillis() + "ms"));
    if (!follow.source().isEmpty()) {
      words.add("--source-cluster=" + follow.source());
    }
    ServiceCommand command = repo.forService(words);
    var _ = FollowedBackups.find(repo.use(output, Repository::backups), follow.source());
    return command;
  }
}
