package dev.trivet.state.keys;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * All key changes of one command. They share one revision, which is assigned at the first change.
 *
 * <p>A command may delete as many keys as {@link KeyLimits} allows. They are then written in parts,
 * and listeners only learn that there were many. A command that may be undone keeps everything in
 * memory until it completes, so it is rejected if it gets too large.
 */
public final class KeyWriter {
  /**
   * How much an undoable command may delete. Every node must reject the same commands, so this is
   * part of the log format.
   */
  private static final long MAX_UNDOABLE_BYTES = 16 << 20;

  /** The corresponding limit for the versions that it reads and the values that it copies. */
  private static final long MAX_FOUND_BYTES = 64 << 20;

  /** The overhead counted for a deleted key, besides its key and value. */
  private static final int KEY_BYTES = 256;

  static final byte[] PRESENT = {1};

  private final EntryContext context;
  private final boolean isUndoable;
  private final long revisionBefore;
  private final LeaseWeights leases;

  /** The events for listeners; fewer than {@link #changes} if they are too large. */
  private final List<Event> events = new ArrayList<>();

  private long eventBytes;
  private int changes;
  private long deletedBytes;
  private long foundBytes;
  private long revision;

  /** Creates a writer for a command that is never rolled back. */
  public KeyWriter(EntryContext context) {
    this(context, false);
  }

  private KeyWriter(EntryContext context, boolean isUndoable) {
    this.context = context;
    this.isUndoable = isUndoable;
    this.revisionBefore = context.get(Counter.REVISION);
    this.revision = revisionBefore;
    this.leases = new LeaseWeights(context.rows());
  }

  /** For a command that may be undone: the caller has set a savepoint. */
  static KeyWriter undoable(EntryContext context) {
    return new KeyWriter(context, true);
  }

  /** Revision of the changes; the store's revision as long as there are none. */
  public long revision() {
    return revision;
  }

  long revisionBefore() {
    return revisionBefore;
  }

  EntryContext context() {
    return context;
  }

  /**
   * Puts one key.
   *
   * @return the version before, or null when the key was new
   * @throws dev.trivet.errors.TrivetException when the lease or, to keep a value or lease, the key
   *     does not exist
   */
  @Nullable KeyRow put(PutRequest request) {
    byte[] key = request.getKey().toByteArray();
    KeyRow before = current(key);
    requireLease(request);
    requireKey(request, before);
    // Counts the old version and, if its value is retained, the copies in the current and history
    // rows.
    countFound(before, request.getIgnoreValue() ? 3 : 1);
    long lease = request.getLease();
    ByteString value = request.getValue();
    if (before != null && request.getIgnoreValue()) {
      value = before.value();
    }
    if (before != null && request.getIgnoreLease()) {
      lease = before.lease();
    }
    // The last check precedes the first write, which takes this revision.
    long next = revisionBefore + 1;
    KeyRow now =
        before == null
            ? KeyRow.put(next, next, 1, lease, value)
            : KeyRow.put(before.create(), next, before.version() + 1, lease, value);
    leases.count(key, before, now);
    take();
    context.rows().put(Table.CURRENT, key, now.bytes());
    hang(context, key, before == null ? 0 : before.lease(), lease);
    record(request.getKey(), key, now, before);
    return before;
  }

  /**
   * Counts a version that stays in memory until the command is done.
   *
   * @param times how many copies of its value stay in memory
   * @throws dev.trivet.errors.TrivetException when an undoable command has read too much
   */
  void countFound(@Nullable KeyRow found, int times) {
    if (isUndoable && found != null) {
      foundBytes += (long) times * found.size();
      if (foundBytes > MAX_FOUND_BYTES) {
        throw ErrorCode.REQUEST_TOO_LARGE.exception(
            "the keys that this transaction names one by one have more than "
                + (MAX_FOUND_BYTES >> 20)
                + " MiB together: name fewer at once");
      }
    }
  }

  /**
   * Throws what {@link #put} would throw in the current state. If both key and lease are missing,
   * etcd reports the key in a transaction, and the lease otherwise.
   */
  void requirePossible(PutRequest request) {
    boolean needsKey = request.getIgnoreValue() || request.getIgnoreLease();
    requireKey(request, needsKey ? current(request.getKey().toByteArray()) : null);
    requireLease(request);
  }

  private static void requireKey(PutRequest request, @Nullable KeyRow before) {
    if (before == null && (request.getIgnoreValue() || request.getIgnoreLease())) {
      throw ErrorCode.KEY_NOT_FOUND.exception();
    }
  }

  private void requireLease(PutRequest request) {
    long lease = request.getLease();
    if (lease != 0 && context.rows().get(Table.LEASE, longBytes(lease)) == null) {
      throw ErrorCode.LEASE_NOT_FOUND.exception();
    }
  }

  /**
   * Deletes all keys of a range, in key order.
   *
   * @param receiver gets each as it was
   * @return how many there were
   * @throws dev.trivet.errors.TrivetException when they are too many for a command that may be
   *     undone
   */
  long delete(KeyRange range, BiConsumer<ByteString, KeyRow> receiver) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isSingle()) {
      byte[] row = context.rows().get(Table.CURRENT, range.from());
      if (row == null) {
        return 0;
      }
      deleteOne(range.from(), row, receiver);
      return 1;
    }
    long count = 0;
    try (Cursor cursor = context.rows().scan(Table.CURRENT, range.from(), range.to())) {
      while (cursor.next()) {
        deleteOne(cursor.key(), cursor.value(), receiver);
        count++;
      }
    }
    return count;
  }

  /** Deletes one key if it is there. */
  public void delete(byte[] key) {
    byte[] row = context.rows().get(Table.CURRENT, key);
    if (row != null) {
      deleteOne(key, row, (_, _) -> {});
    }
  }

  /** Completes the command and reports its changes to the other layers. */
  public void finish() {
    leases.store();
    if (events.size() < changes) {
      context.tell(new Change.ManyKeysChanged(revision));
    } else if (changes > 0) {
      context.tell(new Change.KeysChanged(revision, events), eventBytes);
    }
  }

  @Nullable KeyRow current(byte[] key) {
    byte[] row = context.rows().get(Table.CURRENT, key);
    return row == null ? null : KeyRow.of(row);
  }

  /** Makes a version the current one, without a new revision or an event. */
  static void restore(EntryContext context, byte[] key, KeyRow version) {
    byte[] row = context.rows().get(Table.CURRENT, key);
    long leaseBefore = row == null ? 0 : KeyRow.of(row).lease();
    if (version.isTombstone()) {
      context.rows().delete(Table.CURRENT, key);
    } else {
      context.rows().put(Table.CURRENT, key, version.bytes());
    }
    hang(context, key, leaseBefore, version.lease());
  }

  private void deleteOne(byte[] key, byte[] row, BiConsumer<ByteString, KeyRow> receiver) {
    if (isUndoable) {
      deletedBytes += KEY_BYTES + key.length + row.length;
      if (deletedBytes > MAX_UNDOABLE_BYTES) {
        throw ErrorCode.REQUEST_TOO_LARGE.exception(
            "this would delete more keys and values at once than the "
                + (MAX_UNDOABLE_BYTES >> 20)
                + " MiB that a transaction, or a deletion that returns them, may: delete the range"
                + " by a request of its own, without its previous values");
      }
    }
    KeyRow before = KeyRow.of(row);
    leases.count(key, before, null);
    take();
    context.rows().delete(Table.CURRENT, key, row);
    hang(context, key, before.lease(), 0);
    ByteString name = ByteString.copyFrom(key);
    record(name, key, KeyRow.tombstone(revision, before.mod()), before);
    receiver.accept(name, before);
  }

  private void take() {
    if (revision == revisionBefore) {
      revision = context.next(Counter.REVISION);
    }
  }

  private void record(ByteString name, byte[] key, KeyRow now, @Nullable KeyRow before) {
    long replaced = before == null ? 0 : before.mod();
    // The revision is new, and so are all these rows.
    if (now.isTombstone()) {
      Versions.addDeletion(context.rows(), key, revision, replaced);
    } else {
      Versions.add(context.rows(), key, now, replaced);
    }
    RevisionRow change =
        new RevisionRow(
            revision,
            changes++,
            now.isTombstone() ? RevisionRow.Kind.DELETE : RevisionRow.Kind.PUT,
            replaced);
    context.rows().insert(Table.REVISIONS, change.bytes(), key);
    if (events.size() == changes - 1) {
      eventBytes += KEY_BYTES + key.length + now.size() + (before == null ? 0 : before.size());
      if (context.canTell(eventBytes)) {
        events.add(now.toEvent(name, before));
      } else {
        events.clear();
      }
    }
  }

  private static void hang(EntryContext context, byte[] key, long leaseBefore, long leaseNow) {
    if (leaseBefore == leaseNow) {
      return;
    }
    if (leaseBefore != 0) {
      context.rows().delete(Table.LEASE_KEY, leaseKey(leaseBefore, key));
    }
    if (leaseNow != 0) {
      context.rows().put(Table.LEASE_KEY, leaseKey(leaseNow, key), PRESENT);
    }
  }

  static byte[] leaseKey(long lease, byte[] key) {
    return ByteBuffer.allocate(8 + key.length).putLong(lease).put(key).array();
  }

  private static byte[] longBytes(long value) {
    return ByteBuffer.allocate(8).putLong(value).array();
  }
}
