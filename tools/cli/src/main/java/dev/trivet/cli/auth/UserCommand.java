package dev.trivet.cli.auth;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.AuthUserGetResponse;
import dev.trivet.proto.etcd.AuthUserListResponse;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "user",
    description = "Manage users and their roles.",
    synopsisSubcommandLabel = "COMMAND")
public final class UserCommand {
  @Command(
      name = "add",
      description = "Add a user without any rights.",
      footer = "Example: trivet user add alice --new-password-file alice.txt")
  int add(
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
    try (TrivetClient client = connection.connect()) {
      if (hasNoPassword) {
        client.access().addUserWithoutPassword(user);
      } else {
        client.access().addUser(user, NewPassword.read(given, file));
      }
      output.done("added user " + user);
      return 0;
    }
  }

  @Command(
      name = "passwd",
      description = "Change a user's password.",
      footer = "Example: trivet user passwd alice")
  int changePassword(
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
    try (TrivetClient client = connection.connect()) {
      client.access().changePassword(user, NewPassword.read(given, file));
      output.done("changed the password of user " + user);
      return 0;
    }
  }

  @Command(
      name = "rm",
      description = "Delete a user and its access keys. Its volumes and buckets pass to root.",
      footer = "Example: trivet user rm alice")
  int remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user) {
    try (TrivetClient client = connection.connect()) {
      client.access().deleteUser(user);
      output.done("deleted user " + user);
      return 0;
    }
  }

  @Command(name = "ls", description = "List the users.", footer = "Example: trivet user ls")
  int list(@Mixin Connection connection, @Mixin Output output) {
    try (TrivetClient client = connection.connect()) {
      List<String> users = client.access().users();
      output.show(
          () -> AuthUserListResponse.newBuilder().addAllUsers(users),
          () -> users,
          () -> users.forEach(output::line));
      return 0;
    }
  }

  @Command(
      name = "get",
      description = "List a user's roles.",
      footer = "Example: trivet user get alice")
  int get(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user) {
    try (TrivetClient client = connection.connect()) {
      List<String> roles = client.access().rolesOf(user);
      output.show(
          () -> AuthUserGetResponse.newBuilder().addAllRoles(roles),
          () -> roles,
          () ->
              output.line(
                  "user "
                      + user
                      + ", roles: "
                      + (roles.isEmpty() ? "none" : String.join(", ", roles))));
      return 0;
    }
  }

  @Command(
      name = "grant-role",
      description = "Grant a role to a user.",
      footer = {
        "The built-in roles volume-creator and bucket-creator let it create volumes and buckets.",
        "Example: trivet user grant-role alice backup"
      })
  int grantRole(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    try (TrivetClient client = connection.connect()) {
      client.access().grantRole(user, role);
      output.done("granted role " + role + " to user " + user);
      return 0;
    }
  }

  @Command(
      name = "revoke-role",
      description = "Revoke a role from a user.",
      footer = "Example: trivet user revoke-role alice backup")
  int revokeRole(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "USER", description = "The user.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role.") String role) {
    try (TrivetClient client = connection.connect()) {
      client.access().revokeRole(user, role);
      output.done("revoked role " + role + " from user " + user);
      return 0;
    }
  }
}
