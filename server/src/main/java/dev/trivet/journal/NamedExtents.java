package dev.trivet.journal;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Checks that the extents which a mount's operations name exist and have the stated sizes, because
 * apply cannot look at disks. Thread-safe.
 */
public final class NamedExtents {
  private final Store store;
  private final Function<Set<ExtentId>, Map<ExtentId, Long>> storedSizes;

  /**
   * @param storedSizes the sizes of those extents that a node stores, or 0 for an unknown size; may
   *     block, and throws if it cannot tell
   */
  public NamedExtents(Store store, Function<Set<ExtentId>, Map<ExtentId, Long>> storedSizes) {
    this.store = store;
    this.storedSizes = storedSizes;
  }

  /** The slices that name an extent, without those that apply rejects for a malformed id. */
  public static List<Slice> slices(List<Operation> operations) {
    return operations.stream()
        .flatMap(operation -> operation.getWrite().getSlicesList().stream())
        .filter(slice -> slice.getExtent().getExtentId().size() == ExtentId.BYTES)
        .toList();
  }

  /** Whether {@link #require} passes now. */
  public boolean areStored(List<Slice> slices) {
    try {
      require(slices);
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }

  /**
   * Blocks if this node has no copy of a new extent.
   *
   * @throws TrivetException INVALID_ARGUMENT, or UNREACHABLE if an absent node may have the extent
   */
  public void require(List<Slice> slices) {
    List<Slice> unknown;
    try (ReadView view = store.view()) {
      unknown = unknown(view, slices);
    }
    requireStored(unknown);
  }

  /** The slices that no row of an extent confirms. */
  public static List<Slice> unknown(Rows rows, List<Slice> slices) {
    return slices.stream()
        .filter(slice -> {
          ExtentRecord row = ObjectQueries.extent(rows, id(slice));
          // Apply rejects new references to garbage.
          return row == null || (row.getReferences() > 0 && !fits(slice, row.getSizeBytes()));
        })
        .toList();
  }

  private void requireStored(List<Slice> slices) {
    Map<ExtentId, Long> sizes =
        storedSizes.apply(slices.stream().map(NamedExtents::id).collect(Collectors.toSet()));
    for (Slice slice : slices) {
      Long size = sizes.get(id(slice));
      if (size == null) {
        throw ErrorCode.INVALID_ARGUMENT.exception("no node stores extent " + id(slice));
      }
      if (size != 0 && !fits(slice, size)) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "extent " + id(slice) + " has " + size + " bytes, which does not match the write");
      }
    }
  }

  private static boolean fits(Slice slice, long size) {
    ExtentRange range = slice.getExtent();
    return (range.getSizeBytes() == 0 || range.getSizeBytes() == size)
        && Long.compareUnsigned(range.getOffset(), size) <= 0
        && Long.compareUnsigned(slice.getLength(), size - range.getOffset()) <= 0;
  }

  private static ExtentId id(Slice slice) {
    return ExtentId.of(slice.getExtent().getExtentId());
  }
}
