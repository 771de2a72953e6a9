package dev.trivet.state;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.CancelRestore;
import dev.trivet.proto.backup.ExportedChunk;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RestoreChunk;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestorePlan;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.repository.ChangeMark;
import dev.trivet.proto.repository.RangeStep;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.backup.RowRanges;
import dev.trivet.state.backup.content.BackupExport;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.ChangeTracker;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A backup's rows in memory, and the steps that restore them into a state machine. */
public final class MemoryBackup {
  private final List<BackupPart> parts = new ArrayList<>();

  /** By a range's id. */
  private final Map<ByteString, List<BackupPart>> ranges = new HashMap<>();

  private ChangeMark mark = ChangeMark.getDefaultInstance();
  private int reusedRanges;

  public MemoryBackup(Rows rows) {
    BackupExport.read(rows, SnapshotHead.newBuilder().setId(1).build(), parts::add);
  }

  /** A backup that leaves out deleted bytes, and the given lost ones. */
  public MemoryBackup(Rows rows, Map<ExtentId, ByteRanges> lost) {
    BackupExport.readWithExcerpts(
        rows, SnapshotHead.newBuilder().setId(1).build(), lost, parts::add);
  }

  /** A backup that takes over the unchanged ranges of an earlier one, however small they are. */
  public MemoryBackup(Rows rows, ChangeTracker changes, MemoryBackup earlier) {
    List<BackupPart> received = new ArrayList<>();
    BackupExport.readChanges(
        rows,
        SnapshotHead.newBuilder().setId(1).build(),
        new RowRanges(changes, earlier.mark, earlier.ranges.keySet(), 1),
        received::add);
    int begin = 0;
    for (BackupPart part : received) {
      ByteString id = part.getRange().getId();
      if (part.hasMark()) {
        mark = part.getMark();
      } else if (!part.hasRange()) {
        parts.add(part);
      } else if (part.getRange().getKind() == RangeStep.Kind.BEGIN) {
        begin = parts.size();
      } else if (part.getRange().getKind() == RangeStep.Kind.UNCHANGED) {
        reusedRanges++;
        ranges.put(id, requireNonNull(earlier.ranges.get(id)));
        parts.addAll(ranges.get(id));
      } else if (!id.isEmpty()) {
        // An excerpt is announced only for the first range that needs it.
        List<BackupPart> range = new ArrayList<>(parts.subList(begin, parts.size()));
        parts.subList(0, begin).stream()
            .filter(BackupPart::hasExcerpt)
            .distinct()
            .forEach(range::add);
        ranges.put(id, range);
      }
    }
  }

  /**
   * Makes this a backup of a later entry, which a node has forgotten because it was rolled back.
   */
  public void moveMarkAhead(long entries) {
    mark = mark.toBuilder().setIndex(mark.getIndex() + entries).build();
  }

  public int reusedRanges() {
    return reusedRanges;
  }

  /** All rows in order. Those of slices lack their place in an extent or excerpt. */
  public List<Map.Entry<String, SnapshotRow>> rows() {
    List<Map.Entry<String, SnapshotRow>> rows = new ArrayList<>();
    for (ExportedChunk chunk : chunks()) {
      for (SnapshotRows table :
          RestoredIds.parse(RowChunk.parser(), chunk.getRows()).getTablesList()) {
        table
            .getRowsList()
            .forEach(
                row -> rows.add(Map.entry(table.getTable(), withoutPlace(table.getTable(), row))));
      }
    }
    return rows;
  }

  private static SnapshotRow withoutPlace(String table, SnapshotRow row) {
    byte[] key = ByteString.copyFrom(new byte[Long.BYTES]).concat(row.getKey()).toByteArray();
    if (!BackupScope.VOLUME.has(table)
        || !CopyOnWriteRows.isSlice(BackupScope.VOLUME.table(table), key)) {
      return row;
    }
    Slice slice = RestoredIds.parse(Slice.parser(), row.getValue());
    return row.toBuilder().setValue(slice.toBuilder().clearExtent().build().toByteString()).build();
  }

  /** The bytes of an extent or excerpt that this backup lists, given the cluster's extents. */
  public ByteString content(ExtentId id, Map<ExtentId, ByteString> extents) {
    for (BackupPart part : parts) {
      if (part.getExcerpt().getId().equals(id.toByteString())) {
        ExtentRanges source = part.getExcerpt().getSource();
        ByteString whole = requireNonNull(extents.get(ExtentId.of(source.getExtent().getId())));
        return ByteString.copyFrom(
            ByteRanges.ofBounds(source.getBoundsList()).ranges().stream()
                .map(range -> whole.substring((int) range.offset(), (int) range.end()))
                .toList());
      }
    }
    return requireNonNull(extents.get(id));
  }

  List<BackupPart> parts() {
    return parts;
  }

  public List<ExportedChunk> chunks() {
    return parts.stream().filter(BackupPart::hasChunk).map(BackupPart::getChunk).toList();
  }

  public Command begin(Section.Kind kind, String sourceName, String name) {
    RestorePlan.Builder plan =
        RestorePlan.newBuilder()
            .setKind(kind)
            .setSourceName(sourceName)
            .setName(name)
            .setHead(parts.getFirst().getHead());
    return command(RestoreStep.newBuilder().setBegin(plan));
  }

  /**
   * The commands that follow {@link #begin}, with the finish last.
   *
   * @param upload copies an extent, and returns the copy's id
   */
  public List<Command> steps(RestoreJob job, long nowMillis, UnaryOperator<ExtentId> upload) {
    RestorePlan plan = job.getPlan();
    Set<ExtentSize> extents = new LinkedHashSet<>();
    List<RestoreChunk> chunks = new ArrayList<>();
    Section section = Section.getDefaultInstance();
    for (BackupPart part : parts) {
      section = part.hasSection() ? part.getSection() : section;
      boolean isWanted =
          plan.getKind() == Section.Kind.CLUSTER
              || (section.getKind() == plan.getKind()
                  && section.getName().equals(plan.getSourceName()));
      if (part.hasChunk() && isWanted) {
        extents.addAll(part.getChunk().getExtentsList());
        RowChunk rows = RestoredIds.parse(RowChunk.parser(), part.getChunk().getRows());
        chunks.add(
            RestoreChunk.newBuilder()
                .setSequence(chunks.size())
                .setSection(section)
                .setRows(rows)
                .build());
      }
    }
    RestoreStep.Builder step = RestoreStep.newBuilder().setJob(job.getId());
    List<Command> steps = new ArrayList<>();
    for (ExtentSize extent : extents) {
      ExtentId copy = upload.apply(ExtentId.of(extent.getId()));
      AddExtent.Builder added =
          AddExtent.newBuilder()
              .setSourceId(extent.getId())
              .setExtent(extent.toBuilder().setId(copy.toByteString()))
              .setUploadBeganMillis(nowMillis);
      steps.add(command(step.setAddExtent(added)));
    }
    chunks.forEach(chunk -> steps.add(command(step.setChunk(chunk))));
    steps.add(command(step.setFinish(parts.getLast().getEnd())));
    return steps;
  }

  public static Command cancel(RestoreJob job) {
    return command(
        RestoreStep.newBuilder().setJob(job.getId()).setCancel(CancelRestore.getDefaultInstance()));
  }

  private static Command command(RestoreStep.Builder step) {
    return Command.newBuilder().setRestoreStep(step).build();
  }
}
