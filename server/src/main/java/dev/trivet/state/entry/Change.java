package dev.trivet.state.entry;

import dev.trivet.proto.etcd.Event;
import java.util.List;

/** A change that is reported to other layers after its entry is committed. */
public sealed interface Change {
  /**
   * Events of one revision, in the order of their sub-revisions. Each event's previous version is
   * filled in where there was one.
   *
   * <p>Normally these are all its events. A revision that is too large for memory is read from the
   * history in consecutive pieces.
   *
   * @param from sub-revision of the first event; 0 except in later pieces
   * @param isLast whether the revision ends with these events
   */
  record KeysChanged(long revision, int from, boolean isLast, List<Event> events)
      implements Change {
    public KeysChanged {
      events = List.copyOf(events);
    }

    /** A complete revision. */
    public KeysChanged(long revision, List<Event> events) {
      this(revision, 0, true, events);
    }

    public boolean isWhole() {
      return from == 0 && isLast;
    }

    /** The same position in the revision, with other events. */
    public KeysChanged with(List<Event> others) {
      return new KeysChanged(revision, from, isLast, others);
    }
  }

  /** A revision with too many events to report. They can be read from the rows. */
  record ManyKeysChanged(long revision) implements Change {}

  /**
   * A lease was granted, and its TTL starts now.
   *
   * @param grant distinguishes it from earlier leases with the same id
   */
  record LeaseGranted(long id, long grant, long ttlSeconds) implements Change {}

  /** A lease was revoked or has expired. */
  record LeaseEnded(long id) implements Change {}

  /** A shared volume has a new change in its feed, or its mounts' status may have changed. */
  record MountsChanged(long volume) implements Change {}

  /** The layout was created or has a new version. */
  record LayoutChanged() implements Change {}

  /** A manifest or a slice names this extent for the first time. */
  record ExtentReferenced(ExtentId id) implements Change {}

  /** The extent's last reference is gone. Only an entry's first few thousand are reported. */
  record ExtentReleased(ExtentId id) implements Change {}

  /**
   * A snapshot was restored: the key space is at this revision, and no events were reported.
   *
   * @param revision 0 when the restore has only begun
   */
  record Restored(long revision) implements Change {}

  /** A compaction moved the oldest readable revision. */
  record Compacted(long revision) implements Change {}
}
