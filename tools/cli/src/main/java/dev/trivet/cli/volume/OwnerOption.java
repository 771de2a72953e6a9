package dev.trivet.cli.volume;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The owner of a new volume or clone. */
final class OwnerOption {
  @Option(
      names = "--owner",
      paramLabel = "USER",
      description =
          "Its owner; needs the root role (default: you, or for root the volume driver's user).")
  private @Nullable String owner;

  /** Creates nothing if the owner cannot be set, and leaves the owner of an existing volume. */
  VolumeRecord create(TrivetClient client, CreateVolumeRequest request) {
    if (owner == null) {
      return client.volumes().create(request);
    }
    // Only root may list the users.
    if (!client.access().users().contains(owner) && !owner.isEmpty()) {
      throw ErrorCode.USER_NOT_FOUND.exception("--owner names the unknown user '" + owner + "'");
    }
    boolean exists =
        request.getIfAbsent()
            && client.volumes().list().stream()
                .anyMatch(volume -> volume.getName().equals(request.getName()));
    VolumeRecord volume = client.volumes().create(request);
    return exists || volume.getOwner().equals(owner)
        ? volume
        : client
            .volumes()
            .update(UpdateVolume.newBuilder().setName(volume.getName()).setOwner(owner).build());
  }
}
