package dev.trivet.cli.auth;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.Users;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.etcd.AuthUserGetResponse;
import dev.trivet.proto.etcd.AuthUserListResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "user", description = "Manage users and their roles.")
public final class UserCommand {
  @Command(
      name = "add",
      description = "Add a user without any rights.",
      footer = "Example: trivet user add alice --new-password-file alice.txt")
  void add(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER[:PASSWORD]", description = "The user.") String given,
      @Option(
              names = "--new-password-file",
              paramLabel = "FILE",
              description =
                  "Read the new password from this file instead of the terminal or standard input.")
          @Nullable Path file,
      @Option(
              names = "--no-password",
              description = "The user logs in with a client certificate only.")
          boolean hasNoPassword) {
    String user = NewPassword.userIn(given);
    if (hasNoPassword && (file != null || !user.equals(given))) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give a password or --no-password, not both");
    }
    TrivetClient client = connection.client();
    if (hasNoPassword) {
      client.access().addUserWithoutPassword(user);
    } else {
      client.access().addUser(user, NewPassword.read(given, file));
    }
    output.done("added user " + user);
  }

  @Command(
      name = "passwd",
      description =
          "Change your own password, or as root any user's. Your settings get the new one.",
      footer = "Example: trivet user passwd alice")
  void changePassword(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER[:PASSWORD]", description = "The user.") String given,
      @Option(
              names = "--new-password-file",
              paramLabel = "FILE",
              description =
                  "Read the new password from this file instead of the terminal or standard input.")
          @Nullable Path file) {
    String user = NewPassword.userIn(given);
    Optional<LoginOptions.Saved> saved = connection.login().saved();
    boolean isSwarms =
        saved.map(each -> ClientConfiguration.isOfSwarm(each.settings())).orElse(false);
    if (isSwarms && user.equals("root")) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "the swarm's secret would keep root's old password, which locks out the managers"),
          "run 'trivet swarm passwd root', which changes both");
    }
    String password = NewPassword.read(given, file);
    connection.client().access().changePassword(user, password);
    saved
        .filter(each -> each.user().equals(user) && user.equals(connection.login().userName()))
        .ifPresent(each -> save(password, each.passwordFile(), output));
    output.done("changed the password of user " + user);
    if (isSwarms && user.equals(Users.DRIVER)) {
      output.hint(
          "Unless the volume drivers have it already, run 'trivet swarm passwd " + user + "'.");
    }
  }

  /** In place, so that the file keeps its owner, its mode and its links. */
  private static void save(String password, Path file, Output output) {
    try {
      Files.writeString(
          file, password + "\n", StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
      output.hint("wrote it to " + file);
    } catch (IOException e) {
      throw new CommandFailure(
          ErrorCode.LOCAL_IO.exception(
              "the password is changed, but "
                  + file
                  + " cannot be written: "
                  + FileErrors.reason(e),
              e),
          "put the new password into that file");
    }
  }

  @Command(
      name = "rm",
      description = "Delete a user and its access keys. Its volumes and buckets pass to root.",
      footer = "Example: trivet user rm alice")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user) {
    connection.client().access().deleteUser(user);
    output.done("deleted user " + user);
  }

  @Command(name = "ls", description = "List the users.", footer = "Example: trivet user ls")
  void list(@Mixin Connection connection, @Mixin Output output) {
    List<String> users = connection.client().access().users();
    output.show(
        () -> AuthUserListResponse.newBuilder().addAllUsers(users),
        () -> users,
        () -> users.forEach(output::line));
  }

  @Command(
      name = "get",
      description = "List a user's roles.",
      footer = "Example: trivet user get alice")
  void get(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user) {
    List<String> roles = connection.client().access().rolesOf(user);
    output.show(
        () -> AuthUserGetResponse.newBuilder().addAllRoles(roles),
        () -> roles,
        () ->
            output.line(
                "user "
                    + user
                    + ", roles: "
                    + (roles.isEmpty() ? "none" : String.join(", ", roles))));
  }

  @Command(
      name = "grant-role",
      description = "Grant a role to a user.",
      footer = {
        "The built-in roles volume-creator and bucket-creator let it create volumes and buckets,",
        "and viewer lets it see every status, but no content.",
        "Example: trivet user grant-role alice backup"
      })
  void grantRole(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    connection.client().access().grantRole(user, role);
    output.done("granted role " + role + " to user " + user);
  }

  @Command(
      name = "revoke-role",
      description = "Revoke a role from a user.",
      footer = "Example: trivet user revoke-role alice backup")
  void revokeRole(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    connection.client().access().revokeRole(user, role);
    output.done("revoked role " + role + " from user " + user);
  }
}
