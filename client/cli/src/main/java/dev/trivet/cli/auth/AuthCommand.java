package dev.trivet.cli.auth;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.etcd.AuthStatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "auth",
    description = "Enable or disable authentication.",
    synopsisSubcommandLabel = "COMMAND")
public final class AuthCommand {
  @Command(
      name = "enable",
      description =
          "Require a user for every request. The root user must exist; it is granted the root role.",
      footer = "Example: trivet auth enable")
  int enable(@Mixin Connection connection, @Mixin Output output) {
    try (TrivetClient client = connection.connect()) {
      if (!client.access().isEnabled()) {
        grantRoot(client);
        // Read first: afterwards this client may have no credentials.
        List<String> warnings = accessKeyWarnings(client);
        client.access().enable();
        warnings.forEach(output::hint);
      }
      output.done("authentication is on");
      return 0;
    }
  }

  @Command(
      name = "disable",
      description = "Allow every client full access.",
      footer = "Example: trivet auth disable --user root")
  int disable(@Mixin Connection connection, @Mixin Output output) {
    try (TrivetClient client = connection.connect()) {
      client.access().disable();
      output.done("authentication is off");
      return 0;
    }
  }

  @Command(
      name = "status",
      description = "Print whether authentication is enabled.",
      footer = "Example: trivet auth status")
  int status(@Mixin Connection connection, @Mixin Output output) {
    try (TrivetClient client = connection.connect()) {
      boolean isEnabled = client.access().isEnabled();
      String state = isEnabled ? "on" : "off";
      output.show(
          () -> AuthStatusResponse.newBuilder().setEnabled(isEnabled),
          () -> List.of(state),
          () -> output.line("authentication is " + state));
      return 0;
    }
  }

  /** Anyone could create an access key for any user while authentication was off. */
  private static List<String> accessKeyWarnings(TrivetClient client) {
    List<AccessKey> keys;
    try {
      keys = client.access().accessKeys("");
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UNIMPLEMENTED) {
        throw e;
      }
      // Version 0.1 has no access keys.
      return List.of();
    }
    if (keys.isEmpty()) {
      return List.of();
    }
    Set<String> users = Set.copyOf(client.access().users());
    List<String> lines = new ArrayList<>();
    lines.add(
        "warning: these S3 access keys stay valid, and anyone could create one while authentication was off:");
    for (AccessKey key : keys) {
      lines.add(
          "  %s of user %s%s"
              .formatted(
                  key.getAccessKeyId(),
                  key.getUser().replaceAll("\\p{Cc}", " "),
                  users.contains(key.getUser()) ? "" : " (works once that user is added)"));
    }
    lines.add("next: delete each key that you do not know with 'trivet access-key rm ID'");
    return lines;
  }

  private static void grantRoot(TrivetClient client) {
    if (!client.access().users().contains("root")) {
      throw ErrorCode.ROOT_USER_NOT_FOUND.exception(
          "the user root does not exist: run 'trivet user add root' first");
    }
    client.access().grantRole("root", "root");
  }
}
