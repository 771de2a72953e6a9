package dev.trivet.installer.restore;

import dev.trivet.client.Volumes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The steps that give one volume other content and move its present state to the trash. Each can be
 * repeated after an interruption.
 */
final class VolumeReplacement {
  private static final String COPY = "\\.replaced-\\d{8}-\\d{6}";

  /** What a quota counts for each inode. */
  private static final long INODE_BYTES = 512;

  private final Volumes volumes;
  private final String name;

  VolumeReplacement(Volumes volumes, String name) {
    this.volumes = volumes;
    this.name = name;
  }

  static boolean isTemporary(String volume) {
    return volume.matches(".*(" + COPY + "|\\.restore-[\\w-]+)");
  }

  String name() {
    return name;
  }

  Optional<VolumeRecord> present() {
    return find(name);
  }

  VolumeRecord requirePresent() {
    return volumes.get(name);
  }

  /** The state that was removed or replaced last. */
  Optional<VolumeRecord> lastInTrash() {
    return inTrash(volume -> volume.getName().matches(Pattern.quote(name) + "(" + COPY + ")?"));
  }

  /** Whether the restore of this time has replaced the volume last, which then had this id. */
  boolean wasReplacedLast(long id, String time) {
    return lastInTrash()
        .filter(last -> last.getId() == id || last.getName().equals(name + ".replaced-" + time))
        .isPresent();
  }

  /** Before a change in place. The copy shares the volume's data, and has none of its snapshots. */
  void copyToTrash(String time) {
    String copy = name + ".replaced-" + time;
    if (inTrash(volume -> volume.getName().equals(copy)).isPresent()) {
      return;
    }
    if (find(copy).isEmpty()) {
      VolumeRecord present = requirePresent();
      CreateVolumeRequest.Builder clone =
          CreateVolumeRequest.newBuilder()
              .setName(copy)
              .setFrom(name)
              .setSpares(present.getSpares());
      if (present.hasDriverMountOptions()) {
        clone.setDriverMountOptions(present.getDriverMountOptions());
      }
      var _ = volumes.create(clone.build());
    }
    volumes.delete(copy);
  }

  /** The volume that will take this one's name. Equal labels stand for equal content. */
  String staged(String label) {
    return name + ".restore-" + label;
  }

  /** Whether the staged volume exists. An interrupted swap may have left it in the trash. */
  boolean recover(String staged) {
    if (find(staged).isEmpty()) {
      inTrash(volume -> volume.getName().equals(staged))
          .ifPresent(volume -> undelete(volume, staged));
    }
    return find(staged).isPresent();
  }

  void stageFromTrash(long id, String staged) {
    undelete(
        inTrash(volume -> volume.getId() == id)
            .orElseThrow(() ->
                ErrorCode.VOLUME_NOT_FOUND.exception(
                    "the earlier state of " + name + " has left the trash")),
        staged);
  }

  /** Only a volume in the trash can get another name. */
  void swapIn(String staged) {
    present()
        .ifPresent(present -> {
          var _ = volumes.update(settings(present, volumes.get(staged)));
          volumes.delete(name);
        });
    VolumeRecord replacement = volumes.get(staged);
    volumes.delete(staged);
    undelete(replacement, name);
  }

  /** The services were set up for the present settings, not for those of the earlier state. */
  private static UpdateVolume settings(VolumeRecord present, VolumeRecord staged) {
    UpdateVolume.Builder change =
        UpdateVolume.newBuilder()
            .setName(staged.getName())
            .setOwner(present.getOwner())
            .setShared(present.getShared())
            .setDurability(present.getDurability())
            .setSnapshotSchedule(present.getSnapshotSchedule());
    if (present.getSharing() != staged.getSharing()) {
      change.setSharing(
          present.getSharing() == Sharing.SHARING_UNSPECIFIED
              ? Sharing.SHARING_STRICT
              : present.getSharing());
    }
    if (present.getSpares() != staged.getSpares()) {
      change.setSpares(present.getSpares());
    }
    long needed = staged.getUsedBytes() + staged.getInodeCount() * INODE_BYTES;
    if (present.getQuotaBytes() == 0 || present.getQuotaBytes() >= needed) {
      change.setQuotaBytes(present.getQuotaBytes());
    }
    return change.build();
  }

  /** Empty if it has no mount. */
  List<String> mounts() {
    return present().stream()
        .filter(volume -> volume.getSessionId() != 0)
        .map(volume -> name + " is mounted by " + String.join(", ", volume.getHoldersList()))
        .toList();
  }

  private void undelete(VolumeRecord removed, String newName) {
    var _ =
        volumes.undelete(
            UndeleteVolume.newBuilder()
                .setName(removed.getName())
                .setId(removed.getId())
                .setNewName(newName)
                .build());
  }

  private Optional<VolumeRecord> inTrash(Predicate<VolumeRecord> matches) {
    return volumes.trash().reversed().stream().filter(matches).findFirst();
  }

  private Optional<VolumeRecord> find(String volume) {
    return ClusterConnection.findVolume(volumes, volume);
  }
}
