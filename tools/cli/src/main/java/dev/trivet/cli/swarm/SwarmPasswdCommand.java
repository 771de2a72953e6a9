package dev.trivet.cli.swarm;

import dev.trivet.cli.auth.NewPassword;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.PasswordChange;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "passwd",
    description =
        "Change root's or the volume driver's password, everywhere and without an outage.",
    footer = {
      "",
      "For root, the nodes restart one at a time, and other managers fetch the new password.",
      "Example: trivet swarm passwd root"
    })
final class SwarmPasswdCommand extends SessionCommand {
  @Parameters(paramLabel = "USER", description = "root, volumes, trivet-backups or trivet-standby.")
  private String user = "";

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      description = "The new password (default: a random one).")
  private @Nullable Path file;

  @Override
  public Integer call() {
    if (user.contains(":")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give the password with --new-password-file");
    }
    String password = file == null ? Secrets.randomText() : NewPassword.read(user, file);
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      PasswordChange.run(session, user.strip(), password);
    }
    output.done("changed the password of user " + user.strip());
    if (user.strip().equals("root")) {
      output.hint("It is in the file 'password' beside the settings. Access keys stay valid.");
    }
    return 0;
  }
}
