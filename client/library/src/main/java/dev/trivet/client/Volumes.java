package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.volumes.VolumeSnapshots;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeResponse;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.ListVolumesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.PurgeTrash;
import dev.trivet.proto.log.TrashSummary;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.List;

/**
 * Manages volumes by name. Their files are accessed through a mount. All methods block, for at most
 * the client's deadline, and throw {@link dev.trivet.errors.TrivetException}.
 */
public final class Volumes {
  private final Attempts attempts;

  Volumes(ClientContext clientContext, Duration limit) {
    this.attempts = new Attempts(clientContext, limit);
  }

  /**
   * Creates an empty volume.
   *
   * @param quotaBytes the limit for the total size of its files; 0 for no limit
   * @param ifAbsent whether to return an existing volume of this name unchanged, including its
   *     quota
   * @throws dev.trivet.errors.TrivetException VOLUME_EXISTS if the volume exists and {@code
   *     ifAbsent} is false
   */
  public VolumeRecord create(String name, long quotaBytes, boolean ifAbsent) {
    return create(name, quotaBytes, Durability.DURABILITY_UNSPECIFIED, ifAbsent);
  }

  /**
   * Like {@link #create(String, long, boolean)}.
   *
   * @param durability when mounts make changes durable; unspecified means {@code DURABILITY_FSYNC}
   */
  public VolumeRecord create(
      String name, long quotaBytes, Durability durability, boolean ifAbsent) {
    return create(
        CreateVolumeRequest.newBuilder()
            .setName(name)
            .setQuotaBytes(quotaBytes)
            .setDurability(durability)
            .setIfAbsent(ifAbsent)
            .build());
  }

  /** Like {@link #create(String, long, boolean)}, with every option. */
  public VolumeRecord create(CreateVolumeRequest request) {
    requireQuota(request.getQuotaBytes());
    return attempts.writeOnce(VolumesGrpc.getCreateVolumeMethod(), request).getVolume();
  }

  /**
   * Creates a writable copy in constant time. It shares the source's data on disk, and has its
   * quota and durability.
   *
   * @param source {@code VOLUME}, which may be mounted, or {@code VOLUME@SNAPSHOT}
   * @throws dev.trivet.errors.TrivetException VOLUME_NOT_FOUND, SNAPSHOT_NOT_FOUND, VOLUME_EXISTS
   */
  public VolumeRecord clone(String source, String name) {
    if (source.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the source of a clone is empty");
    }
    return create(CreateVolumeRequest.newBuilder().setName(name).setFrom(source).build());
  }

  /** Returns the API for snapshots and rollbacks. */
  public VolumeSnapshots snapshots() {
    return new VolumeSnapshots(attempts);
  }

  private static void requireQuota(long quotaBytes) {
    if (quotaBytes < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the quota is " + quotaBytes + " bytes; it must be at least 0 (0 means no limit)");
    }
  }

  /**
   * Changes the options of a volume, also while it is mounted.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the volume already uses more than
   *     the quota; PERMISSION_DENIED for a change of the owner without the root role
   */
  public VolumeRecord update(UpdateVolume change) {
    requireQuota(change.getQuotaBytes());
    return attempts.writeIdempotent(VolumesGrpc.getUpdateVolumeMethod(), change).getVolume();
  }

  /**
   * Removes a volume; its name is free at once. It stays in the trash for the cluster's retention.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE while it is mounted
   */
  public void delete(String name) {
    var _ = delete(name, false);
  }

  /**
   * Like {@link #delete(String)}.
   *
   * @param purge destroy the volume at once instead of moving it to the trash
   */
  public DeleteVolumeResponse delete(String name, boolean purge) {
    return attempts.writeOnce(
        VolumesGrpc.getDeleteVolumeMethod(),
        DeleteVolumeRequest.newBuilder().setName(name).setPurge(purge).build());
  }

  /** The volumes in the trash, in the order of their removal. */
  public List<VolumeRecord> trash() {
    return attempts
        .read(
            VolumesGrpc.getListVolumesMethod(),
            ListVolumesRequest.newBuilder().setTrash(true).build())
        .getVolumesList();
  }

  /**
   * Takes a volume out of the trash.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_NOT_FOUND; VOLUME_EXISTS if the name is taken
   */
  public VolumeRecord undelete(UndeleteVolume request) {
    return attempts.writeOnce(VolumesGrpc.getUndeleteVolumeMethod(), request).getVolume();
  }

  /** Destroys volumes in the trash and returns what they held. */
  public TrashSummary purge(PurgeTrash request) {
    return attempts.writeOnce(VolumesGrpc.getPurgeTrashMethod(), request);
  }

  /**
   * Returns one volume. Each node holds its {@code usedBytes} of live data, which count against the
   * quota, and its {@code deadBytes} of overwritten data, as last measured by the cleaner. {@code
   * holders} names the host and process of each mount, and {@code mountedBy} the first of them.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_NOT_FOUND
   */
  public VolumeRecord get(String name) {
    return attempts
        .read(VolumesGrpc.getGetVolumeMethod(), GetVolumeRequest.newBuilder().setName(name).build())
        .getVolume();
  }

  /** Every volume, sorted by name. */
  public List<VolumeRecord> list() {
    return attempts
        .read(VolumesGrpc.getListVolumesMethod(), ListVolumesRequest.getDefaultInstance())
        .getVolumesList();
  }
}
