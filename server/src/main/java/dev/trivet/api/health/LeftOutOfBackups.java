package dev.trivet.api.health;

import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The verdict's line on the volumes and buckets that skip backups. It is no finding, because their
 * owners have chosen that.
 */
public final class LeftOutOfBackups {
  private static final int MAX_NAMES = 10;
  private static final int BUCKETS_PER_PAGE = 1000;

  private final List<String> names = new ArrayList<>();
  private int count;

  private LeftOutOfBackups() {}

  /** Empty if there are none. It names only those that the viewer may read. */
  public static Optional<String> describe(Rows rows, Viewer viewer) {
    LeftOutOfBackups all = new LeftOutOfBackups();
    VolumeQueries.volumes(rows).stream()
        .filter(VolumeRecord::getSkipsBackups)
        .forEach(volume -> all.add("volume ", viewer.nameOf(volume)));
    List<BucketRecord> page =
        ObjectQueries.buckets(rows, "", BucketRecord::getSkipsBackups, BUCKETS_PER_PAGE);
    while (!page.isEmpty()) {
      page.forEach(bucket -> all.add("bucket ", viewer.nameOf(bucket)));
      page =
          ObjectQueries.buckets(
              rows, page.getLast().getName(), BucketRecord::getSkipsBackups, BUCKETS_PER_PAGE);
    }
    return all.sentence();
  }

  private void add(String kind, String name) {
    count++;
    if (!name.isEmpty() && names.size() < MAX_NAMES) {
      names.add(kind + name);
    }
  }

  private Optional<String> sentence() {
    List<String> parts = new ArrayList<>(names);
    if (count > names.size()) {
      parts.add(count - names.size() + (names.isEmpty() ? " of the volumes and buckets" : " more"));
    }
    return count == 0
        ? Optional.empty()
        : Optional.of("Backups leave out " + String.join(", ", parts) + ".");
  }
}
