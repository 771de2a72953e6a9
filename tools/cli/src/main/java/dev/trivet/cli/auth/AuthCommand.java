package dev.trivet.cli.auth;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.etcd.AuthStatusResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "auth", description = "Enable or disable authentication.")
public final class AuthCommand {
  /** From this feature level on, enabling closes what was made before. */
  private static final int CLOSING_LEVEL = 10;

  @Command(
      name = "enable",
      description =
          "Require a user for every request. The root user must exist; it is granted the root role.",
      footer = "Example: trivet auth enable")
  void enable(@Mixin Connection connection, @Mixin Output output) {
    TrivetClient client = connection.client();
    if (!client.access().isEnabled()) {
      grantRoot(client);
      // Read first: afterwards this client may have no credentials.
      List<String> warnings = warnings(client);
      client.access().enable();
      warnings.forEach(output::hint);
    }
    output.done("authentication is on");
  }

  @Command(
      name = "disable",
      description = "Allow every client full access.",
      footer = "Example: trivet auth disable --user root")
  void disable(@Mixin Connection connection, @Mixin Output output) {
    connection.client().access().disable();
    output.done("authentication is off");
  }

  @Command(
      name = "status",
      description = "Print whether authentication is enabled.",
      footer = "Example: trivet auth status")
  void status(@Mixin Connection connection, @Mixin Output output) {
    boolean isEnabled = connection.client().access().isEnabled();
    String state = isEnabled ? "on" : "off";
    output.result(
        AuthStatusResponse.newBuilder().setEnabled(isEnabled), state, "authentication is " + state);
  }

  /**
   * Names what applications lose: keys that anyone could have created, and data without an owner.
   */
  private static List<String> warnings(TrivetClient client) {
    boolean closes = client.cluster().status().getFeatureLevel() >= CLOSING_LEVEL;
    List<String> lines = new ArrayList<>();
    for (AccessKey key : client.access().accessKeys("")) {
      if (key.getIsUnconfirmed() || !closes) {
        lines.add(
            "  %s of user %s"
                .formatted(key.getAccessKeyId(), key.getUser().replaceAll("\\p{Cc}", " ")));
      }
    }
    if (!lines.isEmpty()) {
      lines.addFirst(
          "warning: anyone could create these S3 access keys, "
              + (closes ? "so they stop working:" : "and they stay valid:"));
      lines.add(
          closes
              ? "next: run 'trivet access-key confirm ID' for each key that you know"
              : "next: delete each key that you do not know with 'trivet access-key rm ID'");
    }
    long unowned =
        client.volumes().list().stream().filter(each -> each.getOwner().isEmpty()).count()
            + client.blobs().buckets().stream().filter(each -> each.getOwner().isEmpty()).count();
    if (unowned > 0) {
      lines.add(
          "warning: volumes and buckets without an owner (%d) are %s"
              .formatted(unowned, closes ? "closed to ordinary users" : "open to every user"));
      lines.add(
          "next: run 'trivet volume update NAME --owner USER' or 'trivet bucket update NAME --owner USER'");
    }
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
