package dev.trivet.cli.options;

import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.settings.Settings;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Logins;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClientConfiguration;
import java.nio.file.Path;
import java.util.Optional;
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

  /**
   * A password file that the settings file names.
   *
   * @param user whom the settings file names with it, or else who logs in
   */
  public record Saved(Path settings, Path passwordFile, String user) {}

  /** Empty unless this command logs in with the password file of its settings file. */
  public Optional<Saved> saved() {
    Path file = chosenFile();
    if (user == null
        || user.contains(":")
        || file == null
        || !(command.commandLine().getDefaultValueProvider() instanceof Settings settings)) {
      return Optional.empty();
    }
    String owner = settings.userInFile().isEmpty() ? user : settings.userInFile();
    return settings
        .fileThatSets(command.commandLine().getCommandSpec().findOption("--password-file"))
        .map(path -> new Saved(path, file, owner));
  }

  /** Empty if no user is given. */
  public String userName() {
    return user == null ? "" : user.split(":", 2)[0];
  }

  /** Says whose password, and from where, the cluster has rejected. */
  public RuntimeException explain(TrivetException rejection) {
    Optional<Saved> saved = saved();
    String source;
    if (user != null && user.contains(":")) {
      source = "that follows its name";
    } else if (chosenFile() != null) {
      source = "in " + chosenFile();
    } else {
      source = isFlag("--password") ? "of --password" : "of TRIVET_PASSWORD or the settings";
    }
    String next = rejection.code().nextStep();
    if (saved.isPresent() && !saved.get().user().equals(userName())) {
      next =
          "that is the password of user '%s', from %s; give your own with --password-file"
              .formatted(saved.get().user(), saved.get().settings());
    } else if (saved.isPresent() && ClientConfiguration.isOfSwarm(saved.get().settings())) {
      next = "run 'trivet swarm login' on a manager, which fetches the present one";
    }
    return new CommandFailure(
        rejection
            .code()
            .exception(
                "user '%s' cannot log in with the password %s: %s"
                    .formatted(userName(), source, rejection.getMessage()),
                rejection),
        next);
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
