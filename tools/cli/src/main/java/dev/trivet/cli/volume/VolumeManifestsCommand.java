package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Volumes;
import dev.trivet.driver.csi.controller.ClaimManifests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "manifests",
    description = "Print the Kubernetes objects that bind volumes to their recorded claims again.",
    footer = {
      "The output is always JSON, for 'kubectl create -f -'.",
      "Example: trivet volume manifests --no-claims"
    })
final class VolumeManifestsCommand extends ClientAction {

  @Parameters(paramLabel = "NAME", description = "The volumes (default: all that have a claim).")
  private @Nullable List<String> names;

  @Option(
      names = "--no-claims",
      description = "Print only the PersistentVolumes, for applications that create their claims.")
  private boolean omitsClaims;

  @Override
  protected void run() {
    TrivetClient client = client();
    List<VolumeRecord> volumes =
        names == null
            ? claimed(client.volumes())
            : names.stream().distinct().map(client.volumes()::get).toList();
    output.line(ClaimManifests.json(volumes, !omitsClaims));
  }

  private List<VolumeRecord> claimed(Volumes volumes) {
    List<VolumeRecord> claimed = new ArrayList<>();
    for (VolumeRecord volume : volumes.list()) {
      if (volume.hasClaim() && !volume.getClaim().getIsReleased()) {
        claimed.add(volume);
      } else {
        output.hint("left out volume " + volume.getName() + ", which has no claim");
      }
    }
    if (claimed.isEmpty()) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception("no volume has a Kubernetes claim");
    }
    return claimed;
  }
}
