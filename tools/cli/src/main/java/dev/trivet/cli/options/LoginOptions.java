package dev.trivet.cli.options;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Logins;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that name the user and the password. */
public final class LoginOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Option(
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "Authenticate as this user. A password here shows in process listings.")
  private @Nullable String user;

  @Option(names = "--password", paramLabel = "PASSWORD", description = "The user's password.")
  private @Nullable String password;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Read the password from this file, ignoring a trailing newline.")
  private @Nullable Path passwordFile;

  /**
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT when there is no password, or no
   *     file of that name
   */
  void apply(TrivetClient.Builder client) {
    Path file = chosenFile();
    if (user != null && !user.contains(":") && file != null) {
      client.userWithPasswordFile(user, file);
    } else {
      whenGiven(client::user);
    }
  }

  /** Passes on the user's name and password, if there is a user. Throws as {@code apply} does. */
  public void whenGiven(BiConsumer<String, String> login) {
    String given = user;
    if (given == null) {
      // A password without a user may be meant for other commands, and is ignored.
      return;
    }
    int colon = given.indexOf(':');
    if (colon >= 0) {
      login.accept(given.substring(0, colon), given.substring(colon + 1));
    } else {
      login.accept(given, password(given));
    }
  }

  /** A flag takes precedence over the environment, for either of the two options. */
  private @Nullable Path chosenFile() {
    return password == null || (isFlag("--password-file") && !isFlag("--password"))
        ? passwordFile
        : null;
  }

  private String password(String name) {
    Path file = chosenFile();
    if (file != null) {
      return Logins.readPassword(file);
    }
    if (password == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          ("no password for user '%s'; set TRIVET_PASSWORD or --password-file, or write"
                  + " --user NAME:PASSWORD")
              .formatted(name));
    }
    return password;
  }

  private boolean isFlag(String name) {
    return command.commandLine().getParseResult().hasMatchedOption(name);
  }
}
