package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.TransferSummary;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rm",
    description = "Remove a bucket, which must be empty unless --force is given.",
    footer = "Example: trivet bucket rm photos")
public class BucketRmCommand extends ClientAction {
  @Command(name = "rb", footer = "Example: trivet blob rb photos")
  public static final class AsBlobRb extends BucketRmCommand {}

  @Parameters(paramLabel = "BUCKET", description = "The bucket.")
  private String name = "";

  @Option(
      names = "--force",
      description =
          "First destroy its blobs, versions and unfinished uploads. This cannot be undone.")
  private boolean isForced;

  @Override
  protected void run() {
    String bucket = BlobAddress.parseBucket(name);
    TrivetClient client = client();
    if (isForced) {
      PrefixRemoval removal =
          new PrefixRemoval(client.blobs(), output, new BlobAddress(bucket, ""), false);
      removal.destroyVersions();
      removal.abortUploads();
      TransferSummary done = removal.summary();
      if (done.getFailed() > 0) {
        throw new CommandFailure(
            ErrorCode.BUCKET_NOT_EMPTY.exception(
                "bucket %s was not removed: %d deleted, %d failed"
                    .formatted(bucket, done.getDeleted(), done.getFailed())),
            "lift the legal holds or wait for the retention of the versions above, then repeat the command");
      }
    }
    client.blobs().deleteBucket(bucket);
    output.done("removed bucket " + bucket);
  }
}
