package dev.trivet.cli.backup;

import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "change-key",
    description = "Give a repository a new key, without copying its data. Needs no cluster.",
    footer = {
      "It can be repeated. For a swarm's schedule, use 'trivet swarm backup --change-key'.",
      "Example: trivet backup change-key new.key --repo /mnt/backups --repo-key-file backup.key"
    })
public final class BackupChangeKeyCommand implements Callable<Integer> {
  /** What a change of the key does not achieve. */
  public static final String OLD_KEY =
      "The old key no longer opens the repository. Together with an earlier copy or version of its file 'config', it"
          + " still decrypts all its backups, also future ones: if both may have leaked, start a new repository.";

  @Mixin private final RepositoryOptions repo = new RepositoryOptions();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "FILE", description = "The file with the new key.")
  private Path newKey = Path.of("");

  @Override
  public Integer call() {
    if (repo.namesSchedule()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "its service needs the new key too, so run 'trivet swarm backup --change-key --name "
              + repo.scheduleName()
              + "'");
    }
    String next = RepositoryOptions.passphrase(newKey);
    try {
      change(next);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_KEY) {
        throw e;
      }
      // An earlier run may have got this far.
      repo.useKeyFile(newKey);
      change(next);
    }
    output.done("the repository has the key in " + newKey);
    output.hint(OLD_KEY);
    output.hint("Give the new key to every schedule and standby that uses the repository.");
    return 0;
  }

  private void change(String next) {
    var _ =
        repo.use(
            output,
            repository -> {
              repository.changeKey(next, () -> {});
              return repository;
            });
  }
}
