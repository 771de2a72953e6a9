package dev.trivet.cli.objects;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Manifest;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "blob",
    description = "Store and fetch blobs: objects of any size, named BUCKET/KEY.",
    subcommands = {
      BlobCpCommand.class,
      BlobPresignCommand.class,
      BlobSyncCommand.class,
      BlobStatCommand.class,
      BlobDuCommand.class,
      BlobUpdateCommand.class,
      BlobRmCommand.class,
      BucketRmCommand.AsBlobRb.class
    })
public final class BlobCommand {
  @Command(
      name = "ls",
      description = "List the buckets, or the blobs in a bucket.",
      footer = "Example: trivet blob ls photos/2026/")
  void list(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "BUCKET[/PREFIX]",
              arity = "0..1",
              defaultValue = "",
              description = "The bucket, and optionally a key prefix. Omit it to list the buckets.")
          String place,
      @Option(names = "--versions", description = "List old versions and delete markers too.")
          boolean withVersions) {
    TrivetClient client = connection.client();
    if (withVersions) {
      BlobAddress address = BlobAddress.parse(place);
      client.blobs().forEachVersion(address.bucket(), address.key(), each -> print(output, each));
    } else if (place.isEmpty()) {
      BucketTable.print(client, output);
    } else {
      listBlobs(client, output, BlobAddress.parse(place));
    }
  }

  private static void print(Output output, ListedVersion version) {
    Manifest manifest = version.getManifest();
    String id = Manifests.versionId(manifest);
    output.show(
        () -> version,
        () -> List.of(id + " " + version.getKey()),
        () ->
            output.line(
                "%9s  %s  %-16s  %-6s  %s"
                    .formatted(
                        manifest.getIsDeleteMarker()
                            ? "deleted"
                            : ByteSize.format(manifest.getSizeBytes()),
                        Instant.ofEpochMilli(manifest.getModifiedMillis()),
                        id,
                        version.getIsLatest() ? "latest" : "",
                        version.getKey())));
  }

  /** Streams the lines, because a bucket may have more blobs than fit in memory. */
  private static void listBlobs(TrivetClient client, Output output, BlobAddress place) {
    client
        .blobs()
        .forEach(
            place.bucket(),
            place.key(),
            blob -> {
              Manifest manifest = blob.getManifest();
              output.show(
                  () -> blob,
                  () -> List.of(blob.getKey()),
                  () ->
                      output.line(
                          "%9s  %s  %s"
                              .formatted(
                                  ByteSize.format(manifest.getSizeBytes()),
                                  Instant.ofEpochMilli(manifest.getModifiedMillis()),
                                  blob.getKey())));
            });
  }

  @Command(
      name = "cat",
      description = "Write a blob to standard output.",
      footer = {
        "If the command fails, discard its partial output.",
        "Example: trivet blob cat logs/today.txt"
      })
  void print(
      @Mixin Connection connection,
      @Parameters(paramLabel = "BUCKET/KEY", description = "The blob.") String place,
      @Option(
              names = "--version-id",
              paramLabel = "ID",
              defaultValue = "",
              description = "Print this version.")
          String versionId)
      throws IOException {
    BlobCpCommand.toStandardOutput(
        connection.client(), BlobAddress.parseWithKey(place).version(versionId));
  }

  @Command(name = "mb", description = "Create a bucket.", footer = "Example: trivet blob mb photos")
  void makeBucket(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(
              paramLabel = "BUCKET",
              description = "3 to 63 characters from a-z, 0-9, '.' and '-'.")
          String bucket) {
    connection.client().blobs().createBucket(bucket);
    output.done("created bucket " + bucket);
  }

  @Command(
      name = "chown",
      description = "Assign a bucket to a user. Needs the root role.",
      footer = "Example: trivet blob chown photos alice")
  void changeOwner(
      @Mixin Connection connection,
      @Mixin Output output,
      @Parameters(paramLabel = "BUCKET", description = "The bucket.") String bucket,
      @Parameters(
              paramLabel = "USER",
              description = "The new owner; '' opens the bucket to every user.")
          String owner) {
    connection.client().blobs().setBucketOwner(bucket, owner);
    output.done("updated bucket " + bucket);
  }
}
