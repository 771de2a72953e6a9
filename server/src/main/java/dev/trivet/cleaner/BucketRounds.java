package dev.trivet.cleaner;

import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Finds the buckets whose small objects need the cleaner, and presents each as a volume. There may
 * be any number of buckets, so a round looks at only a page of them.
 */
final class BucketRounds {
  private final CleanerPolicy policy;
  private long next = SmallObjects.FIRST_VOLUME;

  /** The buckets that have work, within a range of ids whose end is exclusive. */
  record Page(List<VolumeRecord> volumes, long from, long to) {
    /** Whether this is a bucket's id that belongs to another page. */
    boolean omits(long id) {
      return SmallObjects.isPseudoVolume(id) && (id < from || id >= to);
    }
  }

  BucketRounds(CleanerPolicy policy) {
    this.policy = policy;
  }

  Page nextPage(Rows rows) {
    long from = next;
    NavigableMap<Long, SpaceTotals> found = new TreeMap<>();
    SpaceTotals.forEach(rows, from, policy.pageRows(), found::put);
    boolean isLast = found.size() < policy.pageRows();
    next = isLast ? SmallObjects.FIRST_VOLUME : found.lastKey() + 1;
    List<VolumeRecord> volumes = new ArrayList<>();
    found.forEach((id, totals) -> {
      if (hasWork(rows, id, totals) && !isBeingRestored(rows, id)) {
        volumes.add(asVolume(rows, id));
      }
    });
    return new Page(volumes, from, isLast ? Long.MAX_VALUE : next);
  }

  /** A bucket has no counter of changed bytes, so the size of its small objects stands in. */
  static VolumeRecord asVolume(Rows rows, long id) {
    SpaceTotals totals = SpaceTotals.of(rows, id);
    return VolumeRecord.newBuilder()
        .setId(id)
        .setChangedBytes(totals.liveBytes() + totals.inlineBytes())
        .build();
  }

  private boolean hasWork(Rows rows, long id, SpaceTotals totals) {
    return totals.inlineBytes() >= policy.atRest().inlineBytes()
        || totals.smallExtents() >= policy.atRest().smallExtents()
        || (totals.deadBytes() > 0 && new SpaceIndex(rows, id).hasSparse());
  }

  /** The packs of a restore look sparse until all their objects have arrived. */
  static boolean isBeingRestored(Rows rows, long id) {
    return RestoreJobs.all(rows).stream()
        .map(RestoreJob::getPlan)
        .anyMatch(plan ->
            plan.getKind() == Section.Kind.CLUSTER
                || (plan.getKind() == Section.Kind.BUCKET
                    && SmallObjects.of(plan.getName()).volume() == id));
  }
}
