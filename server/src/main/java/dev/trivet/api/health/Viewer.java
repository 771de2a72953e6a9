package dev.trivet.api.health;

import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.auth.StorageAccess;
import org.jspecify.annotations.Nullable;

/**
 * The reader of a verdict. All readers get the same kinds of findings, but only the names that they
 * may see.
 *
 * @param isRoot also for a user with the role viewer
 * @param access null if the reader is root or has no user
 */
public record Viewer(boolean isRoot, @Nullable StorageAccess access) {
  public static final Viewer ROOT = new Viewer(true, null);

  /** The metrics and the console's login page have no user. */
  public static final Viewer ANONYMOUS = new Viewer(false, null);

  /** Empty if the reader may not read the volume. */
  public String nameOf(VolumeRecord volume) {
    return isRoot || (access != null && access.mayRead(volume)) ? volume.getName() : "";
  }

  /** Empty if the reader may not read the bucket. */
  String nameOf(BucketRecord bucket) {
    return isRoot || (access != null && access.mayRead(bucket)) ? bucket.getName() : "";
  }
}
