package dev.trivet.cli.objects;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Blobs;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "update",
    description = "Change a bucket's quota, versioning or owner.",
    footer = "Example: trivet blob update photos --quota 100g --versioning enabled")
public class BlobUpdateCommand implements Callable<Integer> {
  @Command(
      name = "update",
      footer = "Example: trivet bucket update photos --quota 100g --versioning enabled")
  static final class AsBucketUpdate extends BlobUpdateCommand {}

  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "BUCKET", description = "The bucket.")
  private String bucket = "";

  @Mixin private final BucketOptions options = new BucketOptions();

  @Override
  public Integer call() {
    if (options.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --quota, --versioning, --backup or --owner");
    }
    Consumer<Blobs> update = options.updateOf(BlobAddress.parseBucket(bucket), output);
    try (TrivetClient client = connection.connect()) {
      update.accept(client.blobs());
      output.done("updated bucket " + bucket);
      return 0;
    }
  }
}
