package dev.trivet.cli.files;

import dev.trivet.cli.backup.RepositoryOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The options that locate the backups which a command may read. */
final class SourceOptions {
  @Mixin final RepositoryOptions repo = new RepositoryOptions();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  /** Prints a repository's warning on standard error. */
  void note(String text) {
    command.commandLine().getErr().println(text);
    command.commandLine().getErr().flush();
  }
}
