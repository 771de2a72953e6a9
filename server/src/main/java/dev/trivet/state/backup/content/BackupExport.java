package dev.trivet.state.backup.content;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.proto.backup.BackupHead;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.repository.ChangeMark;
import dev.trivet.proto.snapshot.SnapshotEnd;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.snapshot.SnapshotPart;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.ChunkWriter;
import dev.trivet.state.backup.Excerpts;
import dev.trivet.state.backup.RowRanges;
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
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The parts of a backup, read from one view. About one chunk is in memory at a time. */
public final class BackupExport {
  private static final int BUCKET_PAGE = 1000;

  private final Rows rows;
  private final Consumer<BackupPart> target;
  private final ChunkWriter chunks;
  private final List<Section> leftOut = new ArrayList<>();
  private SnapshotEnd end = SnapshotEnd.getDefaultInstance();

  private BackupExport(
      Rows rows, Excerpts excerpts, @Nullable RowRanges ranges, Consumer<BackupPart> target) {
    this.rows = rows;
    this.target = target;
    this.chunks =
        new ChunkWriter(
            rows,
            excerpts,
            ranges,
            chunk -> target.accept(BackupPart.newBuilder().setChunk(chunk).build()),
            step -> target.accept(BackupPart.newBuilder().setRange(step).build()));
  }

  /**
   * Hands over the head, each section followed by its chunks, and the end.
   *
   * @param head without the revisions and counts, which come from the rows
   * @throws dev.trivet.errors.TrivetException RESTORING
   */
  public static void read(Rows rows, SnapshotHead head, Consumer<BackupPart> target) {
    read(rows, head, Excerpts.NONE, null, target);
  }

  /**
   * Like {@link #read}, but the rows refer to excerpts of the extents that have deleted or lost
   * bytes.
   */
  public static void readWithExcerpts(
      Rows rows, SnapshotHead head, Map<ExtentId, ByteRanges> lost, Consumer<BackupPart> target) {
    read(rows, head, excerpts(rows, lost, target), null, target);
  }

  /**
   * Like {@link #readWithExcerpts} without lost bytes. It also marks large ranges of rows, and
   * leaves out those that an earlier backup has. The rows must be those of the store itself.
   */
  public static void readChanges(
      Rows rows, SnapshotHead head, RowRanges ranges, Consumer<BackupPart> target) {
    long index = Store.appliedIn(rows).index();
    ChangeMark.Builder mark =
        ChangeMark.newBuilder().setEpoch(ranges.changes().mark(index)).setIndex(index);
    target.accept(BackupPart.newBuilder().setMark(mark).build());
    read(rows, head, excerpts(rows, Map.of(), target), ranges, target);
  }

  private static Excerpts excerpts(
      Rows rows, Map<ExtentId, ByteRanges> lost, Consumer<BackupPart> target) {
    return new ExcerptCutter(
        rows, lost, each -> target.accept(BackupPart.newBuilder().setExcerpt(each).build()));
  }

  private static void read(
      Rows rows,
      SnapshotHead head,
      Excerpts excerpts,
      @Nullable RowRanges ranges,
      Consumer<BackupPart> target) {
    BackupExport export = new BackupExport(rows, excerpts, ranges, target);
    KeySnapshot.read(rows, head, export::keys);
    export.clusterRows();
    export.volumes();
    export.buckets();
    export.chunks.flush();
    target.accept(BackupPart.newBuilder().setEnd(export.end).addAllLeftOut(export.leftOut).build());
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
      if (volume.getSkipsBackups()) {
        leftOut.add(section.build());
        continue;
      }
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
        Section.Builder section =
            Section.newBuilder()
                .setKind(Section.Kind.BUCKET)
                .setName(bucket.getName())
                .setSizeBytes(bucket.getSizeBytes());
        if (bucket.getSkipsBackups()) {
          leftOut.add(section.build());
        } else {
          begin(section);
          SavedBuckets.write(rows, bucket, chunks);
        }
        after = bucket.getName();
      }
    } while (page.size() == BUCKET_PAGE);
  }

  private void begin(Section.Builder section) {
    chunks.flush();
    target.accept(BackupPart.newBuilder().setSection(section).build());
  }
}
