package dev.trivet.cli.objects;

import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.options.S3KeyOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.s3client.S3Endpoint;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "presign",
    footer =
        "Example: trivet blob presign photos/cat.jpg --expires 10m --s3-endpoint https://s3.example.com",
    description =
        "Print a URL that lets anyone make one kind of S3 request for a blob until it expires."
            + " The URL is computed locally, from an access key.")
final class BlobPresignCommand implements Callable<Integer> {
  enum Method {
    GET,
    HEAD,
    PUT,
    DELETE
  }

  private static final Duration PLAUSIBLE_VALIDITY = Duration.ofSeconds(30);

  @Mixin private final Output output = new Output();
  @Mixin private final S3KeyOptions key = new S3KeyOptions();

  @Parameters(paramLabel = "BUCKET/KEY", description = "The blob.")
  private String blob = "";

  @Option(
      names = "--method",
      paramLabel = "METHOD",
      defaultValue = "GET",
      description = "${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private Method method = Method.GET;

  @Option(
      names = "--expires",
      paramLabel = "DURATION",
      defaultValue = "1h",
      description = "How long the URL is valid, at most 7 days (default: ${DEFAULT-VALUE}).")
  private String expires = "";

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description =
          "The S3 address as the URL's user reaches it. Default: the variable AWS_ENDPOINT_URL.")
  private @Nullable String endpoint;

  @Override
  public Integer call() {
    BlobAddress address = BlobAddress.parseWithKey(blob);
    Duration validity = Quantities.duration("--expires", expires, PLAUSIBLE_VALIDITY, output::hint);
    String given = endpoint != null ? endpoint : System.getenv("AWS_ENDPOINT_URL");
    if (given == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --s3-endpoint, or set AWS_ENDPOINT_URL");
    }
    String url =
        key.signer()
            .presign(
                method.name(),
                S3Endpoint.parse(given),
                address.bucket() + "/" + address.key(),
                Instant.now(),
                validity);
    output.result(Structs.of("url", Values.of(url)), url, url);
    return 0;
  }
}
