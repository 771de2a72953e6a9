package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.Blobs;
import dev.trivet.errors.ErrorCode;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "update",
    description = "Change a bucket's quota, versioning or owner.",
    footer = "Example: trivet blob update photos --quota 100g --versioning enabled")
public class BlobUpdateCommand extends ClientAction {
  @Command(
      name = "update",
      footer = "Example: trivet bucket update photos --quota 100g --versioning enabled")
  static final class AsBucketUpdate extends BlobUpdateCommand {}

  @Parameters(paramLabel = "BUCKET", description = "The bucket.")
  private String bucket = "";

  @Mixin private final BucketOptions options = new BucketOptions();

  @Override
  protected void run() {
    if (options.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --quota, --versioning, --backup or --owner");
    }
    Consumer<Blobs> update = options.updateOf(BlobAddress.parseBucket(bucket), output);
    update.accept(client().blobs());
    output.done("updated bucket " + bucket);
  }
}
