package dev.trivet.state.backup.content;

import com.google.protobuf.ByteString;
import dev.trivet.internal.ByteRanges;
import dev.trivet.internal.Internal;
import dev.trivet.proto.backup.BackupHead;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.snapshot.SnapshotEnd;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.snapshot.SnapshotPart;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.ChunkWriter;
import dev.trivet.state.backup.Excerpts;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SavedBuckets;
import dev.trivet.state.snapshots.KeySnapshot;
import dev.trivet.state.volumes.SavedVolumes;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The parts of a backup, read from one view. About one chunk is in memory at a time. */
public final class BackupExport {
  private static final int BUCKET_PAGE = 1000;

  private final Rows rows;
  private final Consumer<BackupPart> target;
  private final ChunkWriter chunks;
  private SnapshotEnd end = SnapshotEnd.getDefaultInstance();

  private BackupExport(Rows rows, Excerpts excerpts, Consumer<BackupPart> target) {
    this.rows = rows;
    this.target = target;
    this.chunks =
        new ChunkWriter(
            rows,
            excerpts,
            chunk -> target.accept(BackupPart.newBuilder().setChunk(chunk).build()));
  }

  /**
   * Hands over the head, each section followed by its chunks, and the end.
   *
   * @param head without the revisions and counts, which come from the rows
   * @throws dev.trivet.errors.TrivetException RESTORING
   */
  public static void read(Rows rows, SnapshotHead head, Consumer<BackupPart> target) {
    read(rows, head, Excerpts.NONE, target);
  }

  /**
   * Like {@link #read}, but the rows refer to excerpts of the extents that have deleted or lost
   * bytes.
   */
  @Internal
  public static void readWithExcerpts(
      Rows rows, SnapshotHead head, Map<ExtentId, ByteRanges> lost, Consumer<BackupPart> target) {
    Excerpts excerpts =
        new ExcerptCutter(
            rows, lost, each -> target.accept(BackupPart.newBuilder().setExcerpt(each).build()));
    read(rows, head, excerpts, target);
  }

  private static void read(
      Rows rows, SnapshotHead head, Excerpts excerpts, Consumer<BackupPart> target) {
    BackupExport export = new BackupExport(rows, excerpts, target);
    KeySnapshot.read(rows, head, export::keys);
    export.clusterRows();
    export.volumes();
    export.buckets();
    export.chunks.flush();
    target.accept(BackupPart.newBuilder().setEnd(export.end).build());
  }

  private void keys(SnapshotPart part) {
    if (part.hasHead()) {
      BackupHead.Builder head =
          BackupHead.newBuilder()
              .setKeys(part.getHead())
              .setFeatureLevel(FeatureLevel.in(rows))
              .setObjectVersion(Counter.OBJECT_VERSION.in(rows));
      target.accept(BackupPart.newBuilder().setHead(head).build());
      begin(Section.newBuilder().setKind(Section.Kind.CLUSTER));
    }
    for (SnapshotRow row : part.getRows().getRowsList()) {
      chunks.add(part.getRows().getTable(), row.getKey(), row.getValue());
    }
    if (part.hasEnd()) {
      end = part.getEnd();
    }
  }

  private void clusterRows() {
    for (Table table : BackupScope.CLUSTER.tables()) {
      try (Cursor cursor = rows.scan(table, new byte[0], null)) {
        while (cursor.next()) {
          chunks.add(table, cursor.key(), cursor.value());
        }
      }
    }
    chunks.add(
        RestoreSteps.SETTINGS,
        ByteString.EMPTY,
        Settings.portable(Settings.in(rows)).toByteString());
  }

  private void volumes() {
    for (VolumeRecord volume : VolumeQueries.volumes(rows)) {
      Section.Builder section =
          Section.newBuilder()
              .setKind(Section.Kind.VOLUME)
              .setName(volume.getName())
              .setVolumeId(volume.getId())
              .setSizeBytes(volume.getUsedBytes());
      begin(volume.hasClaim() ? section.setClaim(volume.getClaim()) : section);
      SavedVolumes.write(rows, volume, chunks);
    }
  }

  private void buckets() {
    String after = "";
    List<BucketRecord> page;
    do {
      page = ObjectQueries.buckets(rows, after, _ -> true, BUCKET_PAGE);
      for (BucketRecord bucket : page) {
        begin(
            Section.newBuilder()
                .setKind(Section.Kind.BUCKET)
                .setName(bucket.getName())
                .setSizeBytes(bucket.getSizeBytes()));
        SavedBuckets.write(rows, bucket, chunks);
        after = bucket.getName();
      }
    } while (page.size() == BUCKET_PAGE);
  }

  private void begin(Section.Builder section) {
    chunks.flush();
    target.accept(BackupPart.newBuilder().setSection(section).build());
  }
}
