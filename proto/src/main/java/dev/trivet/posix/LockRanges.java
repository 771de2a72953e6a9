package dev.trivet.posix;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rules for the ranges that a mount locks in one file. */
public final class LockRanges {
  public static final int MAX_RANGES = 256;

  /** For each mount. Bounds the work at the end of a session. */
  public static final int MAX_FILES = 4096;

  private LockRanges() {}

  /** Whether two mounts cannot hold these at once. */
  public static boolean conflict(LockRange one, LockRange other) {
    return one.getIsFlock() == other.getIsFlock()
        && (one.getIsExclusive() || other.getIsExclusive())
        && one.getStart() <= other.getEnd()
        && other.getStart() <= one.getEnd();
  }

  /** The first held range that conflicts with a wanted one; null if none does. */
  public static @Nullable LockRange firstConflict(List<LockRange> held, List<LockRange> wanted) {
    for (LockRange other : held) {
      for (LockRange range : wanted) {
        if (conflict(other, range)) {
          return other;
        }
      }
    }
    return null;
  }

  /** Whether each wanted range lies within one held range that is at least as strong. */
  public static boolean cover(List<LockRange> held, List<LockRange> wanted) {
    return wanted.stream().allMatch(range -> held.stream().anyMatch(each -> covers(each, range)));
  }

  private static boolean covers(LockRange held, LockRange wanted) {
    return held.getIsFlock() == wanted.getIsFlock()
        && (held.getIsExclusive() || !wanted.getIsExclusive())
        && held.getStart() <= wanted.getStart()
        && held.getEnd() >= wanted.getEnd();
  }

  /** Throws INVALID_ARGUMENT unless an update's ranges are valid and within the limit. */
  public static void requireValid(LockUpdate update) {
    if (update.getRangesCount() > MAX_RANGES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a mount can lock at most " + MAX_RANGES + " ranges of a file");
    }
    for (LockRange range : update.getRangesList()) {
      if (range.getStart() < 0 || range.getEnd() < range.getStart()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "invalid lock range " + range.getStart() + " to " + range.getEnd());
      }
    }
  }

  /** Throws INVALID_ARGUMENT if one mount may not lock so many files. */
  public static void requireFewFiles(int count) {
    if (count > MAX_FILES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a mount can lock at most " + MAX_FILES + " files");
    }
  }
}
