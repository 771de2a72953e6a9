package dev.trivet.api.console;

import dev.trivet.api.auth.Caller;
import dev.trivet.proto.console.Capacity;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Adds up the volumes, buckets, snapshots and trash that a caller may see, from one row for each.
 */
final class CapacityTotals {
  private static final int BUCKETS_PER_PAGE = 1000;

  private CapacityTotals() {}

  static Capacity of(Store store, Caller caller) {
    try (ReadView view = store.view()) {
      StorageAccess access = caller.storage(view);
      List<VolumeRecord> volumes =
          VolumeQueries.volumes(view).stream().filter(access::maySee).toList();
      List<VolumeRecord> trash = Trash.volumes(view).stream().filter(access::maySee).toList();
      Capacity.Builder totals =
          Capacity.newBuilder()
              .setVolumeCount(volumes.size())
              .setVolumeBytes(sum(volumes, VolumeRecord::getUsedBytes))
              .setSnapshotCount(sum(volumes, volume -> volume.getSnapshots().getCount()))
              .setSnapshotBytes(sum(volumes, VolumeRecord::getSnapshotBytes))
              .setTrashCount(trash.size())
              .setTrashBytes(
                  sum(trash, volume -> volume.getUsedBytes() + volume.getSnapshotBytes()));
      List<BucketRecord> page = ObjectQueries.buckets(view, "", access::maySee, BUCKETS_PER_PAGE);
      while (!page.isEmpty()) {
        totals
            .setBucketCount(totals.getBucketCount() + page.size())
            .setBucketBytes(totals.getBucketBytes() + sum(page, CapacityTotals::usedBytes));
        page =
            ObjectQueries.buckets(view, page.getLast().getName(), access::maySee, BUCKETS_PER_PAGE);
      }
      return totals.build();
    }
  }

  private static long usedBytes(BucketRecord bucket) {
    return bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes();
  }

  private static <T> long sum(List<T> rows, ToLongFunction<T> value) {
    return rows.stream().mapToLong(value).sum();
  }
}
