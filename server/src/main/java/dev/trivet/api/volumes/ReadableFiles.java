package dev.trivet.api.volumes;

import dev.trivet.api.auth.Caller;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.volumes.SnapshotName;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Rows;

/** Fences and authorizes a read, and finds the files that it is about. */
final class ReadableFiles {
  private ReadableFiles() {}

  /**
   * @param name {@code VOLUME} or {@code VOLUME@NAME}; used only if there is no session
   */
  static VolumeView of(Caller caller, Rows rows, long sessionId, String name) {
    if (sessionId == 0 && !name.isEmpty()) {
      // First, so that only a reader learns which snapshots exist.
      caller
          .storage(rows)
          .requireRead(VolumeView.requireVolume(rows, SnapshotName.parse(name).volume()));
      return VolumeView.named(rows, name);
    }
    SessionRecord session = VolumeQueries.requireSession(rows, sessionId);
    caller.storage(rows).requireRead(session);
    return VolumeView.of(rows, session);
  }

  /** A snapshot's mount gets that snapshot's size, even if it or its volume has been deleted. */
  static VolumeRecord volume(Caller caller, Rows rows, GetVolumeRequest request) {
    SessionRecord session = VolumeQueries.session(rows, request.getSessionId());
    if (session == null || session.getSnapshotGeneration() == 0) {
      VolumeRecord volume = VolumeView.requireVolume(rows, request.getName());
      caller.storage(rows).requireSee(volume);
      return volume;
    }
    caller.storage(rows).requireRead(session);
    VolumeSnapshot snapshot =
        SnapshotTable.require(rows, session.getVolumeId(), session.getSnapshotGeneration());
    return VolumeQueries.volumeOf(rows, session).toBuilder()
        .setUsedBytes(snapshot.getUsedBytes())
        .setInodeCount(snapshot.getInodeCount())
        .build();
  }
}
