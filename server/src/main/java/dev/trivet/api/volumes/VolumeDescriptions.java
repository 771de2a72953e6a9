package dev.trivet.api.volumes;

import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.log.MountDescription;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import java.util.List;

/** Turns a volume's stored record into the one that clients see. */
final class VolumeDescriptions {
  private VolumeDescriptions() {}

  static VolumeRecord describe(Rows rows, VolumeRecord volume, StorageAccess access) {
    VolumeRecord.Builder described = volume.toBuilder().setIsReadOnly(!access.mayWrite(volume));
    List<SessionRecord> mounts = VolumeQueries.mounts(rows, volume);
    mounts.forEach(each -> described.addHolders(each.getHolder()));
    List<MountDescription> descriptions =
        mounts.stream().map(session -> describe(volume, session)).toList();
    if (!descriptions.stream().allMatch(MountDescription.getDefaultInstance()::equals)) {
      described.addAllMounts(descriptions);
    }
    if (described.getHoldersCount() > 0) {
      described.setMountedBy(described.getHolders(0));
    }
    return withoutSessionId(described.build());
  }

  private static MountDescription describe(VolumeRecord volume, SessionRecord session) {
    return MountDescription.newBuilder()
        .addAllWorkloads(session.getWorkloadsList())
        .setLapsedMillis(session.getLease().getLapsedMillis())
        .setIsLate(volume.getSpares() && session.getLease().getMissedChecks() > 0)
        .build();
  }

  static VolumeResponse response(Outcome outcome) {
    return VolumeResponse.newBuilder().setVolume(withoutSessionId(outcome.getVolume())).build();
  }

  /** Clients learn whether a volume is mounted, but not the id with which it can be written. */
  private static VolumeRecord withoutSessionId(VolumeRecord volume) {
    return volume.getSessionId() == 0 ? volume : volume.toBuilder().setSessionId(1).build();
  }
}
