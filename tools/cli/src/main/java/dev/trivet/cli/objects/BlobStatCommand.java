package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Manifest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "stat",
    description = "Show the details of a blob or a bucket.",
    footer = "Example: trivet blob stat photos/2026/photo.jpg")
final class BlobStatCommand extends ClientAction {

  @Parameters(paramLabel = "BUCKET[/KEY]", description = "The bucket or the blob.")
  private String place = "";

  @Option(names = "--version-id", paramLabel = "ID", description = "Show this version of the blob.")
  private String versionId = "";

  @Override
  protected void run() {
    BlobAddress address =
        versionId.isEmpty() ? BlobAddress.parse(place) : BlobAddress.parseWithKey(place);
    TrivetClient client = client();
    if (address.key().isEmpty()) {
      new Details(output).showBucket(client, address.bucket());
      return;
    }
    Manifest stored =
        versionId.isEmpty()
            ? client.blobs().head(address.bucket(), address.key())
            : client.blobs().head(address.version(versionId));
    Manifest blob = stored.toBuilder().setEtag(Manifests.etag(stored)).build();
    output.show(() -> blob, () -> List.of(blob.getEtag()), () -> new Details(output).print(blob));
  }
}
