package dev.trivet.state.volumes;

import dev.trivet.posix.FileLimits;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.state.volumes.slices.DeferredRanges;
import dev.trivet.state.volumes.slices.LiveSlices;
import dev.trivet.state.volumes.slices.OffsetRanges;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.List;
import java.util.function.Consumer;

/**
 * Changes the bytes of one file: rows of slices in the order of their offsets. What exceeds the
 * command's budget is left to {@link DeferredWork}.
 *
 * <p>Invariants: live slices do not overlap and end at or before {@link #limit}; the sum of the
 * lengths of all rows, discarded ones included, is the inode's stored bytes; a row in an extent
 * counts one reference to it. A part of an extent that no slice shows any more is not counted as
 * stored, but stays on disk as long as another part is shown.
 *
 * <p>All offsets are below 2^62, so signed numbers suffice.
 */
final class SliceMap {
  /** With inline slices of 64 KiB, 4 MiB in memory. */
  private static final int SLICES_AT_ONCE = 64;

  /**
   * The holes of a range.
   *
   * @param bytes their exact length below {@code end}
   * @param end where the budget ran out, or the end of the range
   * @param laterBytes an estimate of their length from {@code end} on
   */
  record Holes(long bytes, long end, long laterBytes) {
    long total() {
      return bytes + laterBytes;
    }
  }

  private final VolumeWriter volume;
  private final InodeRecord.Builder inode;
  private final EntryContext context;
  private final StepBudget budget;
  private final long content;
  private final DeferredRanges deferred;
  private final LiveSlices live;

  /**
   * The offset of the slice that was written last. No earlier slice reaches beyond it, which bounds
   * the search for the next one's predecessor.
   */
  private long lastWritten;

  /** Whether the bytes that are being cut out count as deleted, not as overwritten in place. */
  private boolean isDeleting;

  SliceMap(VolumeWriter volume, InodeRecord.Builder inode) {
    this.volume = volume;
    this.inode = inode;
    this.context = volume.context();
    this.budget = volume.budget();
    this.content = VolumeWriter.contentOf(inode);
    this.deferred = volume.deferred(inode);
    this.live = new LiveSlices(volume.rows(), volume.id(), content, deferred);
  }

  /** The first slices that overlap a range, clipped to it. They count against the budget. */
  List<Slice> find(long from, long to, int limit) {
    List<Slice> found = live.find(from, to, limit);
    found.forEach(slice -> budget.spend(slice.getInline().size()));
    return found;
  }

  /**
   * Writes a slice over the existing ones, extending the file if needed. The reference to its
   * extent must be counted already.
   */
  void put(Slice slice) {
    Attributes.Builder attributes = inode.getAttributesBuilder();
    if (slice.getOffset() < limit(inode)) {
      isDeleting = attributes.getSizeBytes() <= CopyOnWriteRows.ERASED_FILE_BYTES;
      cut(slice.getOffset(), end(slice));
    }
    write(slice);
    volume.addStored(inode, slice.getLength());
    attributes.setSizeBytes(Math.max(attributes.getSizeBytes(), end(slice)));
  }

  /** Removes all bytes from an offset on. */
  void truncate(long size) {
    punch(size, Long.MAX_VALUE);
  }

  /** Removes the data and the reservations of a range. */
  void punch(long from, long to) {
    if (from < to) {
      deferred.reserved().remove(from, to);
      isDeleting = true;
      cut(from, to);
    }
  }

  /** The file's size, or the end of the space that was reserved beyond it. */
  static long limit(InodeRecord.Builder inode) {
    return Math.max(inode.getAttributes().getSizeBytes(), inode.getAttributes().getReservedEnd());
  }

  /** Measures what no slice of a range covers, as far as the budget allows. */
  Holes holes(long from, long to) {
    Holes seen = visitHoles(from, to, budget, _ -> {});
    long rest = to - seen.end();
    long unseenBytes = inode.getAttributes().getStoredBytes() - (seen.end() - from - seen.bytes());
    return new Holes(
        seen.bytes(), seen.end(), rest - volume.quota().assumeStored(Math.min(rest, unseenBytes)));
  }

  /** Covers the holes of a range, which were just measured, with slices that have no source. */
  void fill(long from, long to, Holes holes) {
    if (holes.bytes() > 0) {
      volume.addStored(inode, holes.bytes());
      var _ = visitHoles(from, holes.end(), StepBudget.unlimited(), this::write);
    }
    deferred.reserved().add(holes.end(), to);
    volume.quota().reserveLater(holes.laterBytes());
  }

  /** Works on the deferred ranges until the budget is spent. Returns true if none is left. */
  boolean workOffDeferred() {
    while (!deferred.discarded().isEmpty() && !budget.isSpent()) {
      removeFirstDiscarded();
    }

    OffsetRanges reserved = deferred.reserved();
    while (!reserved.isEmpty() && !budget.isSpent()) {
      long from = reserved.first();
      Holes holes = visitHoles(from, reserved.skipForward(from), budget, _ -> {});
      // The volume's count must not overflow.
      if (holes.bytes() <= FileLimits.MAX_FILE_BYTES - volume.usedBytes()) {
        fill(from, holes.end(), holes);
      }
      reserved.remove(from, holes.end());
      budget.spend(0);
    }
    return deferred.isEmpty();
  }

  private void removeFirstDiscarded() {
    isDeleting = true;
    long from = deferred.discarded().first();
    long to = deferred.discarded().skipForward(from);
    try (Cursor cursor = volume.rows().scan(Table.SLICE, row(from), row(to))) {
      while (cursor.next()) {
        Slice slice = VolumeRows.parse(Table.SLICE, cursor.value(), Slice.parser());
        if (budget.isSpent()) {
          to = slice.getOffset();
          break;
        }
        budget.spend(slice.getInline().size());
        remove(slice);
      }
    }
    deferred.discarded().remove(from, to);
    budget.spend(0);
  }

  private Holes visitHoles(long from, long to, StepBudget allowed, Consumer<Slice> visitor) {
    long total = 0;
    long at = from;
    while (at < to) {
      int limit = allowed.isSpent() ? 1 : SLICES_AT_ONCE;
      List<Slice> page = live.find(at, to, limit);
      page.forEach(slice -> allowed.spend(slice.getInline().size()));
      if (page.size() < limit) {
        // An empty slice marks the end of the last hole.
        page.add(Slice.newBuilder().setOffset(to).build());
      }
      for (Slice slice : page) {
        long length = slice.getOffset() - at;
        if (length > 0) {
          visitor.accept(Slice.newBuilder().setOffset(at).setLength(length).build());
          total += length;
        }
        at = end(slice);
      }
      if (allowed.isSpent()) {
        break;
      }
    }
    return new Holes(total, at, 0);
  }

  /** Makes a hole. */
  private void cut(long from, long to) {
    // A page that is overwritten again starts a slice, and then no iterator is needed.
    Slice first = live.startingAt(from);
    if (first == null) {
      first = live.reachingBeyond(from, lastWritten < from ? lastWritten : 0, from);
    }
    if (first != null) {
      cut(first, from, to);
      if (end(first) >= to) {
        return;
      }
    }

    live.visit(
        from,
        to,
        slice -> {
          if (budget.isSpent()) {
            discard(slice.getOffset(), to);
            return false;
          }
          budget.spend(slice.getInline().size());
          cut(slice, from, to);
          return end(slice) < to;
        });
  }

  /** Makes a hole without visiting its slices. One of them starts at {@code from}. */
  private void discard(long from, long to) {
    Slice last = live.reachingBeyond(to, from, to);
    if (last != null) {
      cut(last, from, to);
    }
    deferred.discarded().add(from, to);
    volume.quota().freeLater(Math.min(to - from, inode.getAttributes().getStoredBytes()));
  }

  private void remove(Slice slice) {
    cut(slice, slice.getOffset(), end(slice));
  }

  private void cut(Slice old, long from, long to) {
    boolean hasLeft = old.getOffset() < from;
    boolean hasRight = end(old) > to;
    if (old.hasExtent() && hasLeft && hasRight) {
      ExtentReferences.retain(context, extentOf(old), old.getExtent().getSizeBytes());
    }

    if (hasLeft) {
      write(LiveSlices.part(old, old.getOffset(), from));
    } else {
      volume.rows().delete(Table.SLICE, row(old.getOffset()));
    }
    if (hasRight) {
      write(LiveSlices.part(old, to, end(old)));
    }

    if (old.hasExtent() && !hasLeft && !hasRight) {
      ExtentReferences.release(context, extentOf(old));
    }
    if (old.hasExtent() && isDeleting) {
      ExtentReferences.noteDeletion(context, extentOf(old));
    }
    volume.addStored(inode, Math.max(from, old.getOffset()) - Math.min(to, end(old)));
  }

  /** False for a range that is only reserved. */
  static boolean hasData(Slice slice) {
    return slice.hasInline() || slice.hasExtent();
  }

  static ExtentId extentOf(Slice slice) {
    return ExtentId.of(slice.getExtent().getExtentId());
  }

  static long end(Slice slice) {
    return slice.getOffset() + slice.getLength();
  }

  private void write(Slice slice) {
    long offset = slice.getOffset();
    if (deferred.discarded().contains(offset)) {
      Slice discarded = VolumeRows.find(volume.rows(), Table.SLICE, row(offset), Slice.parser());
      if (discarded != null) {
        remove(discarded);
      }
      deferred.discarded().remove(offset, offset + 1);
    }

    lastWritten = offset;
    volume.rows().put(Table.SLICE, row(offset), slice.toByteArray());
  }

  private byte[] row(long offset) {
    return VolumeRows.slice(volume.id(), content, offset);
  }
}
