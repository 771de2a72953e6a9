package dev.trivet.state.keys;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Event;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the events of past revisions from the tables, for watchers that lag or start in the past.
 */
public final class EventLog {
  /**
   * A result ends after the revision that exceeds this size. A revision that exceeds it by itself
   * is split into pieces of this size.
   */
  private static final long MAX_BYTES = 8 << 20;

  private final List<Change.KeysChanged> changes = new ArrayList<>();
  private List<Event> events = new ArrayList<>();

  /** The revision of the events that are not yet part of a change. */
  private long revision;

  private int from;
  private int total;

  /** The size of all events, and of those of the current revision. */
  private long bytes;

  private long revisionBytes;

  private EventLog() {}

  /**
   * Reads complete revisions in order, starting at one. Returns more events than requested only to
   * complete the last revision, and fewer if their values are large or a {@linkplain RevisionGaps
   * gap} follows. If a revision is too large for memory, the list ends with a piece of it. Previous
   * versions are filled in for revisions after the compacted one.
   *
   * @param fromSub how many events of the first revision to skip
   * @throws dev.trivet.errors.TrivetException {@code COMPACTED} when the first revision is gone
   */
  public static List<Change.KeysChanged> read(
      Rows rows, long fromRevision, int fromSub, int maxEvents) {
    long compacted = Counter.COMPACTED_REVISION.in(rows);
    if (fromRevision < compacted) {
      throw ErrorCode.COMPACTED.exception();
    }
    EventLog read = new EventLog();
    byte[] first = KeyTables.revisionsFrom(fromRevision, fromSub);
    try (Cursor cursor = rows.scan(Table.REVISIONS, first, null)) {
      while (cursor.next()) {
        RevisionRow change = RevisionRow.of(cursor.key());
        if (change.revision() == read.revision) {
          if (read.revisionBytes >= MAX_BYTES) {
            read.end(false);
            return read.changes;
          }
        } else {
          read.end(true);
          boolean isAfterGap = read.total > 0 && change.revision() != read.revision + 1;
          if (isAfterGap || read.total >= maxEvents || read.bytes >= MAX_BYTES) {
            return read.changes;
          }
        }
        byte[] key = cursor.value();
        read.add(change, event(rows, key, change.complete(rows, key), compacted));
      }
    }
    read.end(true);
    return read.changes;
  }

  private void add(RevisionRow change, Event event) {
    if (events.isEmpty()) {
      revision = change.revision();
      from = change.sub();
    }
    events.add(event);
    total++;
    bytes += event.getSerializedSize();
    revisionBytes += event.getSerializedSize();
  }

  /** Turns the collected events into a change, which may or may not complete the revision. */
  private void end(boolean isLast) {
    if (!events.isEmpty()) {
      changes.add(new Change.KeysChanged(revision, from, isLast, events));
      events = new ArrayList<>();
      revisionBytes = 0;
    }
  }

  private static Event event(Rows rows, byte[] key, RevisionRow change, long compacted) {
    KeyRow version =
        change.kind() == RevisionRow.Kind.DELETE
            ? KeyRow.tombstone(change.revision(), change.previous())
            : Versions.made(rows, key, change.revision());
    if (version == null) {
      throw new IllegalStateException(
          "revision " + change.revision() + " is listed, but not in the history");
    }
    KeyRow before =
        change.previous() == 0 || change.revision() <= compacted
            ? null
            : Versions.made(rows, key, change.previous());
    return version.toEvent(ByteString.copyFrom(key), before);
  }
}
