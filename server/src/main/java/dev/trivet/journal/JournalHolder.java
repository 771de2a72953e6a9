package dev.trivet.journal;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalRecord.State;
import dev.trivet.proto.journal.JournalTail;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the entries of journals until this node has applied them.
 *
 * <p>A seal is an entry of the Raft log. A holder acknowledges an append only while its applied
 * state shows the epoch as open, and reports a tail only once it shows the epoch as sealed, both
 * under the epoch's lock. That state goes back only at a restart, so a holder does neither until it
 * has caught up again.
 *
 * <p>Thread-safe. Methods block on the disk.
 */
public final class JournalHolder {
  private static final Logger LOG = LoggerFactory.getLogger(JournalHolder.class);

  private final Segments segments;
  private final SegmentPool pool;
  private final Supplier<AppliedJournals> applied;
  private final Map<Long, HeldEpoch> epochs = new ConcurrentHashMap<>();
  private final LongAdder appends = new LongAdder();
  private volatile boolean isStarted;

  public JournalHolder(Segments segments, Supplier<AppliedJournals> applied) {
    this.segments = segments;
    this.pool = new SegmentPool(segments);
    this.applied = applied;
  }

  /** Starts to serve, unless it does already. This process must have passed a read barrier. */
  public synchronized void start() throws IOException {
    if (isStarted) {
      return;
    }
    if (!scan()) {
      LOG.warn(
          "journal segments are missing or unreadable; the current journals depend on the other nodes");
      segments.repair(applied.get().lastEpoch());
    }
    isStarted = true;
  }

  /** As {@link #start}, to read the tails of a stopped node. Writes nothing. */
  void startOffline() {
    var _ = scan();
    isStarted = true;
  }

  public boolean isStarted() {
    return isStarted;
  }

  /** Finds the records that are not applied yet. Returns false if some may be lost. */
  private boolean scan() {
    epochs.values().forEach(HeldEpoch::discardAll);
    epochs.clear();
    AppliedJournals journals = applied.get();
    boolean isIntact = segments.isIntact();
    int count = journals.unclosed().isEmpty() ? 0 : segments.manifest().getCount();
    for (int segment = 0; segment < count; segment++) {
      try {
        scan(segment, journals);
      } catch (IOException e) {
        LOG.warn("failed to read journal segment {}", segment, e);
        isIntact = false;
      }
    }
    return isIntact;
  }

  private void scan(int segment, AppliedJournals journals) throws IOException {
    ByteBuffer bytes = segments.read(segment, 0, Segments.SEGMENT_BYTES);
    long marker = segments.manifest().getMarker();
    for (int offset = 0; offset < bytes.limit(); offset += RecordFormat.BLOCK_BYTES) {
      JournalAppend record = RecordFormat.decode(marker, bytes, offset);
      boolean isIntact = record != null;
      if (!isIntact) {
        record = RecordFormat.decodeFlipped(marker, bytes, offset);
      }
      if (record == null) {
        noteTorn(RecordFormat.decodeStart(marker, bytes, offset), journals);
        continue;
      }
      JournalRecord journal = journals.find(record.getVolumeId(), record.getEpoch());
      if (journal != null && HeldEpoch.lastOf(record) > journal.getApplied()) {
        // A damaged record supplies no entries, but keeps this node from reporting the end.
        held(journal).add(record, segment, offset);
        if (!isIntact) {
          LOG.warn(
              "journal segment {} has a flipped bit in the record at {}; volume id {} depends on the other nodes' copies",
              segment,
              offset,
              journal.getVolumeId());
        }
      }
    }
  }

  private void noteTorn(@Nullable JournalAppend start, AppliedJournals journals) {
    if (start == null) {
      return;
    }
    JournalRecord journal = journals.find(start.getVolumeId(), start.getEpoch());
    if (journal != null) {
      held(journal).addTorn(start.getFirst());
    }
  }

  /**
   * Makes entries durable on this node. The caller has authorized the request's session.
   *
   * @throws TrivetException PRECONDITION_FAILED if the epoch is not open or earlier entries are
   *     missing; TOO_MANY_REQUESTS or NO_SPACE if there is no room
   */
  public void append(JournalAppend request) throws IOException {
    if (request.getFirst() <= 0
        || HeldEpoch.lastOf(request) < request.getFirst()
        || RecordFormat.sizeOf(request) > Segments.SEGMENT_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an append has entries with positive numbers, and less than 1 MiB");
    }
    HeldEpoch epoch = held(requireOpen(request));
    synchronized (epoch) {
      epoch.append(request, requireOpen(request).getApplied());
    }
    appends.increment();
  }

  /**
   * What this node has of a sealed journal after a position.
   *
   * @throws TrivetException PRECONDITION_FAILED if the epoch is not sealed here
   */
  public JournalTail tail(JournalPosition position) throws IOException {
    HeldEpoch epoch = held(requireSealed(position));
    synchronized (epoch) {
      List<ByteString> entries = epoch.read(position.getApplied());
      boolean mayHaveLost =
          position.getEpoch() <= segments.manifest().getDamagedEpoch()
              || epoch.hadEntryAfter(position.getApplied());
      boolean isEnd = entries.isEmpty() && !mayHaveLost;
      // Read again under the lock, because a trim may have come in between.
      epoch.noteTail(isEnd, Math.max(position.getApplied(), requireSealed(position).getApplied()));
      return JournalTail.newBuilder()
          .addAllEntries(entries)
          .setIsEnd(isEnd)
          .setIsTorn(isEnd && epoch.hasTornAfter(position.getApplied()))
          .build();
    }
  }

  /** Frees the segments of entries that this node has applied. */
  public void trim() {
    if (isStarted) {
      epochs.forEach(this::trim);
    }
  }

  private void trim(long number, HeldEpoch epoch) {
    synchronized (epoch) {
      JournalRecord journal = applied.get().find(epoch.volumeId, number);
      if (journal == null) {
        epoch.discardAll();
        epochs.remove(number);
      } else {
        epoch.discard(journal.getApplied());
      }
    }
  }

  /** Has {@link #wipe} overwrite all records that exist now, once they are applied. */
  public void beginWipe() {
    pool.markAllStale();
    for (HeldEpoch epoch : epochs.values()) {
      synchronized (epoch) {
        epoch.leaveSegment();
      }
    }
  }

  /** Returns whether no record from before {@link #beginWipe} is left. */
  public boolean wipe() throws IOException {
    int count = segments.manifest().getCount();
    if (!isStarted) {
      // It is not known yet which segments are in use.
      return count == 0;
    }
    boolean isWiped = true;
    for (int segment = 0; segment < count; segment++) {
      isWiped &= pool.wipeUnlessUsed(segment);
    }
    return isWiped;
  }

  /** How many appends were acknowledged since the start. */
  public long appendCount() {
    return appends.sum();
  }

  private HeldEpoch held(JournalRecord journal) {
    return epochs.computeIfAbsent(journal.getEpoch(), _ -> new HeldEpoch(journal, segments, pool));
  }

  private JournalRecord requireOpen(JournalAppend request) {
    JournalRecord journal = require(request.getVolumeId(), request.getEpoch(), State.OPEN);
    if (journal.getSessionId() != request.getSessionId()) {
      throw ErrorCode.PERMISSION_DENIED.exception("the journal belongs to another session");
    }
    return journal;
  }

  private JournalRecord requireSealed(JournalPosition position) {
    return require(position.getVolumeId(), position.getEpoch(), State.SEALED);
  }

  private JournalRecord require(long volumeId, long epoch, State state) {
    JournalRecord journal = isStarted ? applied.get().find(volumeId, epoch) : null;
    if (journal == null
        || journal.getState() != state
        || !journal.getHoldersList().contains(segments.manifest().getMemberId())) {
      throw ErrorCode.PRECONDITION_FAILED.exception(
          "this node holds no journal of epoch " + epoch + " in state " + state);
    }
    return journal;
  }
}
