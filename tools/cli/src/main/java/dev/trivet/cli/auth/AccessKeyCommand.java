package dev.trivet.cli.auth;

import com.google.common.net.HostAndPort;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.TrivetClient;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysResponse;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code trivet access-key}. */
@Command(name = "access-key", description = "Manage the credentials of the S3 API.")
public final class AccessKeyCommand {
  @Command(
      name = "create",
      footer = "Example: trivet access-key create --bucket photos --expires 90d",
      description =
          "Create a key for one bucket, or with a user's rights. The secret key is shown only once.")
  void create(
      @Mixin Connection connection,
      @Mixin Output output,
      @Mixin AccessKeySettings settings,
      @Parameters(
              paramLabel = "USER",
              arity = "0..1",
              defaultValue = "",
              description = "The key has at most this user's rights. Default with --bucket: you.")
          String user) {
    CreateAccessKeyRequest request = settings.request(user);
    AccessKey key = connection.client().access().createAccessKey(request);
    output.show(
        () -> key,
        () -> List.of(key.getAccessKeyId(), key.getSecretAccessKey()),
        () -> {
          ClientConfiguration.s3Variables(
                  s3Endpoint(connection, key.getS3Port()),
                  connection.authority(),
                  key.getAccessKeyId(),
                  key.getSecretAccessKey())
              .forEach((name, value) -> output.line(name + "=" + value));
          output.hint("Save the secret key now: it cannot be shown again.");
          if (key.getStatus() == AccessKey.Status.UNPROTECTED) {
            output.hint(
                "The node runs without --secret, so anyone who can read a data directory can compute it.");
          }
        });
  }

  @Command(
      name = "import",
      description =
          "Store an access key of another S3 server, so that its clients keep working. Needs the root role.",
      footer = {
        "The input holds one key: the id and the secret key on two lines, AWS_ or MINIO_ variables,",
        "a profile of the AWS CLI, rclone or s3cmd, the output of mc or Garage, or the JSON or CSV",
        "file of a web console. Placeholders, variables, masked values and other ambiguous input are",
        "rejected. In JSON, quotation marks and '$' within a value are taken literally.",
        "Example: trivet access-key import alice credentials.json"
      })
  void importKey(
      @Mixin Connection connection,
      @Mixin Output output,
      @Mixin AccessKeySettings settings,
      @Parameters(
              index = "0",
              paramLabel = "USER",
              description = "The user; any name while authentication is off.")
          String user,
      @Parameters(
              index = "1",
              paramLabel = "FILE",
              arity = "0..1",
              defaultValue = "-",
              description = "The file with the key. Default: standard input.")
          String file) {
    ImportAccessKeyRequest request =
        CredentialsText.read(file).setSettings(settings.request(user)).build();
    AccessKey key = connection.client().access().importAccessKey(request);
    output.result(key, key.getAccessKeyId(), "imported access key " + key.getAccessKeyId());
    if (key.getStatus() == AccessKey.Status.UNPROTECTED) {
      output.hint(
          "The key was imported without --secret on the node, so anyone who can read a data directory can decrypt it.");
    }
  }

  @Command(
      name = "ls",
      footer = {
        "A use is recorded once an hour, so the last one may be that much later.",
        "Example: trivet access-key ls alice"
      },
      description = "List access keys, without their secret keys.")
  void list(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "USER",
              arity = "0..1",
              defaultValue = "",
              description = "Only this user's keys.")
          String user) {
    TrivetClient client = connection.client();
    List<AccessKey> keys = client.access().accessKeys(user);
    output.show(
        () -> ListAccessKeysResponse.newBuilder().addAllKeys(keys),
        () -> keys.stream().map(AccessKey::getAccessKeyId).toList(),
        () -> table(keys, client.access().isEnabled()).print(output));
  }

  @Command(
      name = "confirm",
      footer = "Example: trivet access-key confirm TKQ4ZJ7M2XW5RB6NHD3C",
      description = "Let keys work that were created while authentication was off.")
  void confirm(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ID", arity = "1..*", description = "The access key ids.")
          List<String> ids) {
    ids.forEach(connection.client().access()::confirmAccessKey);
    output.done("confirmed " + String.join(", ", ids));
  }

  @Command(
      name = "rm",
      footer = "Example: trivet access-key rm TKQ4ZJ7M2XW5RB6NHD3C",
      description = "Delete an access key. Its presigned URLs stop working too.")
  void remove(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "ID", description = "The access key id.") String id) {
    connection.client().access().deleteAccessKey(id);
    output.done("deleted access key " + id);
  }

  /** The S3 port has the same TLS settings as the client port. Null if the node has none. */
  private static @Nullable String s3Endpoint(Connection connection, int port) {
    String host = HostAndPort.fromString(connection.endpoints().getFirst()).getHost();
    return port == 0
        ? null
        : (connection.sslContext() == null ? "http://" : "https://")
            + HostAndPort.fromParts(host, port);
  }

  private static Table table(List<AccessKey> keys, boolean hasAuthentication) {
    Table table =
        new Table(
            "ID",
            "USER",
            "ACCESS",
            "BUCKETS",
            "CREATED",
            "EXPIRES",
            "LAST USED",
            "STATUS",
            "DESCRIPTION");
    for (AccessKey key : keys) {
      table.row(
          key.getAccessKeyId(),
          key.getUser(),
          (key.getReadOnly() ? "read" : "read-write")
              + (key.getMayDeleteVersions() ? ",delete-versions" : "")
              + (key.getMaySetRetention() ? ",retention" : ""),
          key.getBucket().isEmpty() ? key.getBucketPrefix() + "*" : key.getBucket(),
          time(key.getCreatedMillis()),
          time(key.getExpiresMillis()),
          (key.getLastUsedMillis() == 0 ? "" : "~") + time(key.getLastUsedMillis()),
          status(key, hasAuthentication, Instant.now()),
          key.getDescription().replaceAll("\\p{Cc}", " "));
    }
    return table;
  }

  private static String time(long millis) {
    return millis == 0 ? "-" : Output.time(millis).toString();
  }

  private static String status(AccessKey key, boolean hasAuthentication, Instant now) {
    if (key.getExpiresMillis() != 0 && key.getExpiresMillis() <= now.toEpochMilli()) {
      return "expired";
    }
    return key.getIsUnconfirmed() && hasAuthentication
        ? "unconfirmed"
        : key.getStatus().name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
