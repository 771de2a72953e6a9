package dev.trivet.state.backup;

import dev.trivet.proto.files.ExtentRange;
import org.jspecify.annotations.Nullable;

/** Decides under which extent a backup saves a range. */
public interface Excerpts {
  /** Saves every extent as it is. */
  Excerpts NONE = (_, _, _) -> null;

  /**
   * Where a range is in an excerpt; null if the backup refers to the extent itself.
   *
   * @param volume of the slice, which may be a bucket's pseudo-volume; 0 for other ranges
   */
  @Nullable ExtentRange find(long volume, ExtentRange range, long length);
}
