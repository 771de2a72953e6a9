package dev.trivet.cli.objects;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Manifest;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "stat",
    description = "Show the details of a blob or a bucket.",
    footer = "Example: trivet blob stat photos/2026/photo.jpg")
final class BlobStatCommand implements Callable<Integer> {
  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "BUCKET[/KEY]", description = "The bucket or the blob.")
  private String place = "";

  @Option(names = "--version-id", paramLabel = "ID", description = "Show this version of the blob.")
  private String versionId = "";

  @Override
  public Integer call() {
    BlobAddress address =
        versionId.isEmpty() ? BlobAddress.parse(place) : BlobAddress.parseWithKey(place);
    try (TrivetClient client = connection.connect()) {
      if (address.key().isEmpty()) {
        new Details(output).showBucket(client, address.bucket());
        return 0;
      }
      Manifest stored =
          versionId.isEmpty()
              ? client.blobs().head(address.bucket(), address.key())
              : client.blobs().head(address.version(versionId));
      Manifest blob = stored.toBuilder().setEtag(Manifests.etag(stored)).build();
      output.show(() -> blob, () -> List.of(blob.getEtag()), () -> new Details(output).print(blob));
      return 0;
    }
  }
}
