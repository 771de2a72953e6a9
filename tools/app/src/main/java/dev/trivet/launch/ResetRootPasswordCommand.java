package dev.trivet.launch;

import dev.trivet.cli.auth.NewPassword;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Errors;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.node.RootPasswordReset;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code trivet auth reset-root-password}. It is in this module because it works on the server's
 * files.
 */
@Command(
    name = "reset-root-password",
    description = "Set root's password without knowing the old one.",
    footer = {
      "Run it beside any running node, as root or as the owner of its data directory. The cluster",
      "needs a majority, and nothing restarts.",
      "Example: trivet auth reset-root-password --data-dir /var/lib/trivet"
    })
final class ResetRootPasswordCommand implements Callable<Integer> {
  private static final Duration NODE_LIMIT = Duration.ofSeconds(10);

  @Option(
      names = {"--data", "--data-dir"},
      required = true,
      paramLabel = "DIR",
      description = "The running node's data directory.")
  private Path data = Path.of("");

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      description =
          "Read the new password from this file (default: the terminal, or standard input).")
  private @Nullable Path passwordFile;

  @Mixin private final Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    try {
      RootPasswordReset.request(data, NewPassword.read("root", passwordFile), NODE_LIMIT);
    } catch (AccessDeniedException e) {
      throw new CommandFailure(
          Errors.errorOf(e), "run this command as root, or as the user who owns the directory");
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.UNREACHABLE
          ? new CommandFailure(e, "start the node, or run this command beside another one")
          : e;
    }
    output.done("root's password was reset");
    return 0;
  }
}
