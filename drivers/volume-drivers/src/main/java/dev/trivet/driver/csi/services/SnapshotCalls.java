package dev.trivet.driver.csi.services;

import com.google.protobuf.util.Timestamps;
import dev.trivet.client.Volumes;
import dev.trivet.driver.docker.DriverCore;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.csi.CreateSnapshotRequest;
import dev.trivet.proto.csi.CreateSnapshotResponse;
import dev.trivet.proto.csi.DeleteSnapshotRequest;
import dev.trivet.proto.csi.NoFields;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The Controller service's calls for snapshots. */
record SnapshotCalls(Volumes volumes, NamedLocks locks) {
  /** Tells the snapshots that an orchestrator relies on from scheduled and manual ones. */
  private static final String PREFIX = "csi-";

  /** Written as VOLUME@NAME. */
  record Id(String volume, String name) {
    static Id parse(String id) {
      String[] parts = Arguments.required("snapshot_id", id).split("@", 2);
      if (parts.length < 2
          || !DriverCore.isVolumeName(parts[0])
          || !DriverCore.isVolumeName(parts[1])) {
        throw ErrorCode.SNAPSHOT_NOT_FOUND.exception("no such snapshot: " + id);
      }
      return new Id(parts[0], parts[1]);
    }

    @Override
    public String toString() {
      return volume + "@" + name;
    }
  }

  CreateSnapshotResponse create(CreateSnapshotRequest request) {
    String name = Arguments.storedName(PREFIX, request.getName());
    Id id = new Id(Arguments.volumeId("source_volume_id", request.getSourceVolumeId()), name);
    Set<String> parameters = Arguments.ownParameters(request.getParametersMap()).keySet();
    if (!parameters.isEmpty()) {
      throw Arguments.invalid("snapshots take no parameters, got " + parameters);
    }
    VolumeSnapshot snapshot;
    try (var _ = locks.lock("snapshot " + name);
        var _ = locks.lock("volume " + id.volume())) {
      snapshot = findOrTake(id);
    }
    CreateSnapshotResponse.Builder response = CreateSnapshotResponse.newBuilder();
    response
        .getSnapshotBuilder()
        .setSnapshotId(id.toString())
        .setSourceVolumeId(id.volume())
        .setSizeBytes(FileLimits.countedBytes(snapshot.getUsedBytes(), snapshot.getInodeCount()))
        .setCreationTime(Timestamps.fromMillis(snapshot.getCreatedMillis()))
        .setReadyToUse(true);
    return response.build();
  }

  private VolumeSnapshot findOrTake(Id id) {
    VolumeSnapshot existing = find(id);
    if (existing != null) {
      return existing;
    }
    requireUnique(id);
    try {
      return volumes.snapshots().create(id.name(), List.of(id.volume())).getFirst();
    } catch (TrivetException e) {
      // Another driver may have got the same call.
      existing = e.code() == ErrorCode.SNAPSHOT_EXISTS ? find(id) : null;
      if (existing == null) {
        throw e;
      }
      return existing;
    }
  }

  /** CSI's names are unique across volumes, and Trivet's only within one. */
  private void requireUnique(Id id) {
    for (VolumeRecord other : volumes.list()) {
      if (other.getSnapshots().getCount() > 0
          && !other.getName().equals(id.volume())
          && find(new Id(other.getName(), id.name())) != null) {
        throw ErrorCode.SNAPSHOT_EXISTS.exception(
            "snapshot " + id.name() + " exists for volume " + other.getName());
      }
    }
  }

  private @Nullable VolumeSnapshot find(Id id) {
    try {
      return volumes.snapshots().list(id.volume()).stream()
          .filter(each -> each.getName().equals(id.name()))
          .findFirst()
          .orElse(null);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.VOLUME_NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  NoFields delete(DeleteSnapshotRequest request) {
    try {
      Id id = Id.parse(request.getSnapshotId());
      volumes.snapshots().delete(id.volume(), id.name());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.SNAPSHOT_NOT_FOUND && e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
    }
    return NoFields.getDefaultInstance();
  }

  /** Snapshots are destroyed with their volume, which CSI does not allow. */
  void requireNone(VolumeRecord volume) {
    if (volume.getSnapshots().getCount() == 0) {
      return;
    }
    for (VolumeSnapshot snapshot : volumes.snapshots().list(volume.getName())) {
      if (snapshot.getName().startsWith(PREFIX)) {
        throw ErrorCode.VOLUME_IN_USE.exception(
            "volume " + volume.getName() + " still has the snapshot " + snapshot.getName());
      }
    }
  }
}
