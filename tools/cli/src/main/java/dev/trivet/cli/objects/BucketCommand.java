package dev.trivet.cli.objects;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Blobs;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code trivet bucket}. */
@Command(
    name = "bucket",
    description = "Manage buckets, and import them from another S3 server.",
    subcommands = {
      BlobUpdateCommand.AsBucketUpdate.class,
      BucketRmCommand.class,
      BucketDocumentCommand.Policy.class,
      BucketDocumentCommand.Cors.class,
      BucketDocumentCommand.Lifecycle.class,
      BucketEventsCommand.class,
      BucketImportCommand.class
    })
public final class BucketCommand {
  @Command(
      name = "create",
      description = "Create a bucket.",
      footer = "Example: trivet bucket create photos --versioning enabled")
  void create(
      @Mixin Connection connection,
      @Mixin Output output,
      @Mixin BucketOptions options,
      @Parameters(
              paramLabel = "BUCKET",
              description = "3 to 63 characters from a-z, 0-9, '.' and '-'.")
          String name) {
    String bucket = BlobAddress.parseBucket(name);
    Consumer<Blobs> update = options.updateOf(bucket, output);
    TrivetClient client = connection.client();
    client.blobs().createBucket(bucket);
    try {
      update.accept(client.blobs());
    } catch (TrivetException e) {
      throw new CommandFailure(
          e,
          "the bucket was created without these settings; use 'trivet bucket update' or 'trivet bucket rm'");
    }
    output.done("created bucket " + bucket);
  }

  @Command(
      name = "ls",
      description = "List the buckets.",
      footer = {
        "SIZE counts old versions and unfinished uploads, as the quota does.",
        "Example: trivet bucket ls"
      })
  void list(@Mixin Connection connection, @Mixin Output output) {
    BucketTable.print(connection.client(), output);
  }

  @Command(
      name = "inspect",
      description = "Show a bucket's usage and settings, and who has access.",
      footer = "Example: trivet bucket inspect photos")
  void inspect(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "BUCKET", description = "The bucket.") String name) {
    String bucket = BlobAddress.parseBucket(name);
    new Details(output).showBucket(connection.client(), bucket);
  }
}
