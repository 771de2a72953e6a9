package dev.trivet.api.scrub;

import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectAudit;
import dev.trivet.state.objects.RangeFilter;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.SnapshotAudit;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.index.IndexAudit;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Checks and searches over all volumes, snapshots and blobs. The rows must not change meanwhile.
 */
public final class StoredData {
  private StoredData() {}

  /** Reports inconsistent metadata and wrong reference counts. */
  public static void check(Rows rows, Consumer<String> problems) {
    CountedProblems counted = new CountedProblems(problems);
    new ReferenceCheck(rows, ReferenceCheck.EXTENTS_PER_PASS, counted).run();
    // The objects of a restore are incomplete while it adds or removes them.
    if (RestoreJobs.all(rows).isEmpty() || StandbyState.isActive(rows)) {
      ObjectAudit.checkSizes(rows, counted);
    }
    forEachVolume(rows, volume -> check(volume, counted));
    // The index is derived from those rows, so damage to them would only be reported twice.
    if (counted.count == 0 && !IndexAudit.isConsistent(rows)) {
      problems.accept("the space index does not match the slices");
    }
  }

  /** Walks a snapshot only if there is a sign of damage, to name the paths. */
  private static void check(VolumeTrees volume, CountedProblems problems) {
    long before = problems.count;
    volume.live().check(problems);
    List<VolumeSnapshot> suspects =
        problems.count == before
            ? SnapshotAudit.suspects(volume.rows(), volume.volume())
            : volume.snapshots();
    suspects.forEach(snapshot -> volume.at(snapshot).check(problems));
  }

  /** Reports the files and blobs that use a selected extent. */
  public static void forEachUser(
      Rows rows, Predicate<ExtentId> isSelected, Consumer<AffectedData.Builder> sink) {
    forEachUserOfRanges(rows, RangeFilter.of(isSelected), sink);
  }

  /** Reports the files and blobs that use a selected range. */
  static void forEachUserOfRanges(
      Rows rows, RangeFilter isSelected, Consumer<AffectedData.Builder> sink) {
    forEachTree(
        rows,
        tree ->
            tree.forEachUser(isSelected, name -> sink.accept(user(AffectedData.Kind.FILE, name))));
    ObjectAudit.forEachUserOfRanges(
        rows, isSelected, name -> sink.accept(user(AffectedData.Kind.BLOB, name)));
  }

  private static AffectedData.Builder user(AffectedData.Kind kind, String name) {
    return AffectedData.newBuilder().setKind(kind).setName(name);
  }

  private static void forEachTree(Rows rows, Consumer<VolumeTree> sink) {
    forEachVolume(
        rows,
        volume -> {
          sink.accept(volume.live());
          volume.snapshots().forEach(snapshot -> sink.accept(volume.at(snapshot)));
        });
  }

  private static void forEachVolume(Rows rows, Consumer<VolumeTrees> sink) {
    for (VolumeRecord volume : VolumeQueries.volumes(rows)) {
      sink.accept(new VolumeTrees(rows, volume, ""));
    }
    for (VolumeRecord volume : Trash.volumes(rows)) {
      sink.accept(new VolumeTrees(rows, volume, " (in the trash)"));
    }
  }

  private record VolumeTrees(Rows rows, VolumeRecord volume, String remark) {
    VolumeTree live() {
      return new VolumeTree(
          VolumeView.live(rows, volume).rows(), volume.getId(), volume.getName(), remark);
    }

    List<VolumeSnapshot> snapshots() {
      return SnapshotTable.named(rows, volume.getId());
    }

    VolumeTree at(VolumeSnapshot snapshot) {
      Rows frozen = VolumeView.snapshot(rows, volume, snapshot).rows();
      return new VolumeTree(
          frozen, volume.getId(), volume.getName() + "@" + snapshot.getName(), remark);
    }
  }

  private static final class CountedProblems implements Consumer<String> {
    private final Consumer<String> target;
    long count;

    CountedProblems(Consumer<String> target) {
      this.target = target;
    }

    @Override
    public void accept(String problem) {
      count++;
      target.accept(problem);
    }
  }
}
