package dev.trivet.cli.options;

import dev.trivet.backup.storage.S3Transport;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.s3client.S3Signer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The access key for commands that sign S3 requests. The defaults are the AWS SDKs' variables. */
public final class S3KeyOptions {
  @Option(
      names = "--access-key-id",
      paramLabel = "ID",
      description = "The S3 access key. Default: the variable AWS_ACCESS_KEY_ID.")
  private @Nullable String accessKeyId;

  @Option(
      names = "--secret-key-file",
      paramLabel = "FILE",
      description = "The S3 secret key. Default: the variable AWS_SECRET_ACCESS_KEY.")
  private @Nullable Path secretKeyFile;

  @Option(
      names = "--region",
      paramLabel = "REGION",
      defaultValue = "us-east-1",
      description = "The S3 region (default: ${DEFAULT-VALUE}). Trivet's own S3 accepts any.")
  private String region = "";

  /**
   * An access key and the region to sign for.
   *
   * @param sessionToken empty unless the key is temporary
   */
  public record Key(String id, String secret, String sessionToken, String region) {
    public S3Transport.Endpoint at(URI server) {
      return new S3Transport.Endpoint(server, region, id, secret, sessionToken);
    }

    @Override
    public String toString() {
      return id;
    }
  }

  public S3Signer signer() {
    Key key = key();
    return new S3Signer(key.id(), key.secret(), key.region());
  }

  public Key key() {
    String id = accessKeyId != null ? accessKeyId : System.getenv("AWS_ACCESS_KEY_ID");
    String secret =
        secretKeyFile != null ? read(secretKeyFile) : System.getenv("AWS_SECRET_ACCESS_KEY");
    if (id == null || id.isBlank() || secret == null || secret.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --access-key-id"
              + " and --secret-key-file ('trivet access-key create' makes one for Trivet's own S3)");
    }
    if (!(id.strip() + region).matches("[!-~&&[^/,]]+")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an access key id or region may not contain spaces, slashes or commas");
    }
    // The token belongs to the key beside it in the environment.
    String token =
        id.equals(System.getenv("AWS_ACCESS_KEY_ID"))
            ? System.getenv().getOrDefault("AWS_SESSION_TOKEN", "").strip()
            : "";
    return new Key(id.strip(), secret.strip(), token, region);
  }

  private static String read(Path file) {
    try {
      return TextInput.read(file);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the secret key: " + file + ": " + FileErrors.reason(e), e);
    }
  }
}
