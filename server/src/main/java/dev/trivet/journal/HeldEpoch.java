package dev.trivet.journal;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.state.journals.JournalInvariant;
import dev.trivet.state.volumes.Mutations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The records of one epoch on this node's disk. Only their locations are in memory. Records may
 * overlap, and there may be gaps among the entries that are committed. Callers hold this object's
 * monitor.
 */
final class HeldEpoch {
  /** More than a mount can have uncommitted, with the padding of its records. */
  static final int MAX_BYTES = 16 << 20;

  // The limits of one response, and so of one replay command.
  private static final int TAIL_BYTES = 512 << 10;
  private static final int TAIL_ENTRIES = Mutations.MAX_OPERATIONS / 2;

  private static final int NO_SEGMENT = -1;

  private record Location(long first, long last, int segment, int offset, int bytes) {}

  final long volumeId;
  private final long epoch;
  private final Segments segments;
  private final SegmentPool pool;
  private final List<Location> records = new ArrayList<>();
  private long heldBytes;
  private long discarded = -1;

  /**
   * The last entry that this process has synced. Records that were found at the start do not count:
   * they may have been read from the kernel's cache.
   */
  private long synced;

  /** The first entry of the last record that was found torn. */
  private long torn;

  private boolean hasReportedTail;

  // Where the next record is written.
  private int segment = NO_SEGMENT;
  private int offset;

  HeldEpoch(JournalRecord journal, Segments segments, SegmentPool pool) {
    this.volumeId = journal.getVolumeId();
    this.epoch = journal.getEpoch();
    this.segments = segments;
    this.pool = pool;
  }

  static long lastOf(JournalAppend append) {
    return append.getFirst() + append.getEntriesCount() - 1;
  }

  /** When this returns, each entry up to the request's last is on the disk or committed. */
  void append(JournalAppend append, long applied) throws IOException {
    JournalInvariant.TAIL_FOLLOWS_SEAL.require(
        !hasReportedTail, "an append is admitted after the tail was reported");
    discard(applied);
    if (!append.getFollowsCommit() && append.getFirst() - 1 > Math.max(synced, applied)) {
      throw ErrorCode.PRECONDITION_FAILED.exception(
          "this node lacks the entries before " + append.getFirst());
    }
    if (lastOf(append) <= synced) {
      JournalInvariant.ACKNOWLEDGED_IS_SYNCED.require(
          synced <= discarded || hadEntryAfter(synced - 1),
          "a repeated append is acknowledged without its record");
      return;
    }
    int size = RecordFormat.sizeOf(append);
    if (heldBytes + size > MAX_BYTES) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("the journal is full");
    }
    if (segment == NO_SEGMENT || offset + size > Segments.SEGMENT_BYTES) {
      leaveSegment();
      segment = pool.take();
      offset = 0;
    }
    try {
      segments.write(segment, offset, RecordFormat.encode(segments.manifest().getMarker(), append));
      segments.sync(segment);
    } catch (IOException e) {
      pool.markFailed(segment);
      leaveSegment();
      throw e;
    }
    add(append, segment, offset);
    offset += size;
    synced = lastOf(append);
  }

  /** Notes a record that is in a segment. */
  void add(JournalAppend append, int inSegment, int atOffset) {
    int size = RecordFormat.sizeOf(append);
    records.add(new Location(append.getFirst(), lastOf(append), inSegment, atOffset, size));
    heldBytes += size;
    pool.retain(inSegment);
  }

  void addTorn(long first) {
    torn = Math.max(torn, first);
  }

  boolean hasTornAfter(long entry) {
    return torn > entry;
  }

  /** Checks a tail before it is reported, given the last entry that is applied anywhere. */
  void noteTail(boolean isEnd, long applied) {
    JournalInvariant.ONLY_APPLIED_IS_DISCARDED.require(
        !isEnd || synced <= applied, "the end is reported before an acknowledged entry");
    hasReportedTail = true;
  }

  /** Frees the records that end at or before an entry. */
  void discard(long applied) {
    if (applied > discarded) {
      discarded = applied;
      for (Location record : records) {
        if (record.last() <= applied) {
          heldBytes -= record.bytes();
          pool.release(record.segment());
        }
      }
      records.removeIf(record -> record.last() <= applied);
    }
  }

  void discardAll() {
    discard(Long.MAX_VALUE);
    leaveSegment();
  }

  /** The next record begins another segment. */
  void leaveSegment() {
    if (segment != NO_SEGMENT) {
      pool.release(segment);
      segment = NO_SEGMENT;
    }
  }

  /** The consecutive entries after one, as far as they are intact and fit in a response. */
  List<ByteString> read(long after) throws IOException {
    List<ByteString> entries = new ArrayList<>();
    long bytes = 0;
    records.sort(Comparator.comparingLong(Location::first));
    for (Location record : records) {
      long next = after + 1 + entries.size();
      if (record.first() <= next && next <= record.last()) {
        for (ByteString entry : entriesOf(record, next)) {
          bytes += entry.size();
          if (entries.size() == TAIL_ENTRIES || (bytes > TAIL_BYTES && !entries.isEmpty())) {
            return entries;
          }
          entries.add(entry);
        }
      }
    }
    return entries;
  }

  /** Empty if the record is damaged. */
  private List<ByteString> entriesOf(Location record, long from) throws IOException {
    ByteBuffer bytes = segments.read(record.segment(), record.offset(), record.bytes());
    JournalAppend append = RecordFormat.decode(segments.manifest().getMarker(), bytes, 0);
    if (append == null
        || append.getEpoch() != epoch
        || append.getFirst() != record.first()
        || lastOf(append) != record.last()) {
      return List.of();
    }
    return append.getEntriesList().subList((int) (from - record.first()), append.getEntriesCount());
  }

  /** Whether a later entry was stored here, even if it cannot be read. */
  boolean hadEntryAfter(long entry) {
    return records.stream().anyMatch(record -> record.last() > entry);
  }
}
