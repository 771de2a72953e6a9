package dev.trivet.state.objects;

import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import java.util.function.Predicate;

/** Selects ranges of extents. */
public interface RangeFilter {
  boolean test(ExtentId extent, long offset, long length);

  /** Selects every range of the given extents. */
  static RangeFilter of(Predicate<ExtentId> isSelected) {
    return (extent, _, _) -> isSelected.test(extent);
  }

  /** False for a slice that is not in an extent. */
  default boolean test(Slice slice) {
    ExtentRange range = slice.getExtent();
    return slice.hasExtent()
        && test(ExtentId.of(range.getExtentId()), range.getOffset(), slice.getLength());
  }
}
