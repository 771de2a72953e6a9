package dev.trivet.state.standby;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.proto.standby.ChunkKeys;
import dev.trivet.proto.standby.StandbyStatusOrBuilder;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.backup.content.RestoreSteps;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.RestoredKeys;
import dev.trivet.state.keys.StandbyKeys;
import dev.trivet.state.leases.RestoredLeases;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.objects.StandbyBucket;
import dev.trivet.state.staging.StagedRows;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/**
 * Stages the rows of one chunk. It parses every row that a later phase reads, because those phases
 * cannot reject anything. Volumes and object versions keep their numbers; only extents have other
 * ids.
 */
final class ChunkStager {
  /** The row with the settings of the backup that is being received, if their chunk is new. */
  static final byte[] SETTINGS = {'s'};

  private final EntryContext context;
  private final RestoredIds ids;
  private final StagedRows staged;
  private final ChunkKeys.Builder keys = ChunkKeys.newBuilder();

  ChunkStager(EntryContext context, StandbyStatusOrBuilder status) {
    this.context = context;
    this.ids = new RestoredIds(context, RestoreJobs.requireActive(context.rows(), status.getJob()));
    this.staged = new StagedRows(context.rows(), status.getUpdateNumber());
  }

  /** On an exception the caller must roll back. */
  ChunkKeys stage(Section section, RowChunk chunk) {
    BiConsumer<String, SnapshotRow> target =
        switch (section.getKind()) {
          case CLUSTER -> this::clusterRow;
          case VOLUME -> {
            reserve(section.getVolumeId());
            yield (table, row) ->
                volumeRow(section.getVolumeId(), BackupScope.VOLUME.table(table), row);
          }
          case BUCKET -> new StandbyBucket(context, ids, section.getName(), this::put)::add;
          case KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw ErrorCode.INVALID_ARGUMENT.exception(
                  "the backup has a section of an unknown kind: use a newer version");
        };
    for (SnapshotRows table : chunk.getTablesList()) {
      table.getRowsList().forEach(row -> target.accept(table.getTable(), row));
    }
    return keys.build();
  }

  private void clusterRow(String name, SnapshotRow row) {
    if (name.equals(RestoreSteps.SETTINGS)) {
      context.rows().put(Table.STANDBY, SETTINGS, checked(ClusterSettings.parser(), row));
      return;
    }
    Table table = (BackupScope.KEYS.has(name) ? BackupScope.KEYS : BackupScope.CLUSTER).table(name);
    byte[] key = row.getKey().toByteArray();
    byte[] value = row.getValue().toByteArray();
    switch (table) {
      case HISTORY -> new StandbyKeys(context.rows(), staged).added(key, value);
      case REVISIONS -> RestoredKeys.requireRevision(key, value);
      case LEASE -> value = RestoredLeases.parse(key, value).toByteArray();
      case AUTH_USER -> value = checked(UserRecord.parser(), row);
      case AUTH_ROLE -> value = checked(RoleRecord.parser(), row);
      case ACCESS_KEY -> value = checked(AccessKeyRecord.parser(), row);
      default -> {}
    }
    put(table, key, value);
  }

  private void reserve(long volume) {
    if (volume <= 0 || SmallObjects.isPseudoVolume(volume)) {
      throw malformed(Table.VOLUME);
    }
    context.set(Counter.VOLUME_ID, Math.max(volume, context.get(Counter.VOLUME_ID)));
  }

  private void volumeRow(long id, Table table, SnapshotRow row) {
    byte[] key =
        ByteBuffer.allocate(Long.BYTES + row.getKey().size())
            .putLong(id)
            .put(row.getKey().toByteArray())
            .array();
    if (table == Table.SWEEP
        && !VolumeGarbageCollector.isWellFormed(row.getKey(), row.getValue())) {
      throw malformed(table);
    }
    if (table == Table.VOLUME) {
      VolumeRecord volume = RestoredIds.parse(VolumeRecord.parser(), row.getValue());
      if (volume.getId() != id || volume.getSessionId() != 0 || !row.getKey().isEmpty()) {
        throw malformed(table);
      }
      put(Table.VOLUME_NAME, volume.getName().getBytes(UTF_8), key);
      VolumeGarbageCollector.jobsOfRestored(volume, this::put);
    }
    put(
        table,
        key,
        CopyOnWriteRows.isSlice(table, key)
            ? slice(row)
            : table == Table.VOLUME_SNAPSHOT
                ? checked(VolumeSnapshot.parser(), row)
                : row.getValue().toByteArray());
  }

  private byte[] slice(SnapshotRow row) {
    Slice.Builder slice = RestoredIds.parse(Slice.parser(), row.getValue()).toBuilder();
    if (slice.hasExtent()) {
      slice
          .getExtentBuilder()
          .setExtentId(ids.extent(slice.getExtent().getExtentId()).toByteString());
    }
    return slice.build().toByteArray();
  }

  private void put(Table table, byte[] key, byte[] value) {
    staged.stage(context.rows(), table, key, value);
    keys.addKeys(ByteString.copyFrom(StagedRows.address(table, key)));
  }

  private static byte[] checked(Parser<?> parser, SnapshotRow row) {
    var _ = RestoredIds.parse(parser, row.getValue());
    return row.getValue().toByteArray();
  }

  private static TrivetException malformed(Table table) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "a row of '" + table.familyName() + "' in the backup is malformed");
  }
}
