package dev.trivet.state.journals;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.journal.ExtentTerms;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalRecord.State;
import dev.trivet.proto.journal.JournalVoters;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The journals' rows and their transitions: open, sealed, closed.
 *
 * <p>Invariants: each row belongs to a session, which has no other. A volume has at most one that
 * is not per session, and no other is unclosed while that one is. An epoch is opened once, and its
 * state only moves forward.
 */
public final class Journals {
  /** In the cluster. Further mounts commit through Raft. */
  public static final int MAX_UNCLOSED = 64;

  /** How long journals stay closed for a command that is about to be repeated. */
  public static final long PAUSE_MILLIS = 1_000;

  private static final String WAITING = "waiting for the journal of volume ";

  // The first byte of a key, so that the few unclosed journals can be listed.
  private static final byte UNCLOSED = 0;
  private static final byte CLOSED = 1;

  private Journals() {}

  /** The session's journal in any state. */
  public static @Nullable JournalRecord find(Rows rows, SessionRecord session) {
    JournalRecord unclosed = find(rows, UNCLOSED, session);
    return unclosed != null ? unclosed : find(rows, CLOSED, session);
  }

  private static @Nullable JournalRecord find(Rows rows, byte part, SessionRecord session) {
    JournalRecord journal = ownOrSole(rows, part, session);
    return journal != null && journal.getSessionId() == session.getSessionId() ? journal : null;
  }

  /** The journal that must be closed before the session may change files without a checkpoint. */
  public static @Nullable JournalRecord blocking(Rows rows, SessionRecord session) {
    return ownOrSole(rows, UNCLOSED, session);
  }

  private static @Nullable JournalRecord ownOrSole(Rows rows, byte part, SessionRecord session) {
    JournalRecord own =
        session.getIsShared()
            ? read(rows, key(part, session.getVolumeId(), session.getSessionId()))
            : null;
    return own != null ? own : read(rows, key(part, session.getVolumeId()));
  }

  /** The volume's journals in any state. */
  public static List<JournalRecord> all(Rows rows, long volumeId) {
    List<JournalRecord> journals = allUnclosed(rows, volumeId);
    journals.addAll(scan(rows, key(CLOSED, volumeId), key(CLOSED, volumeId + 1)));
    return journals;
  }

  /** The volume's journals that are open or sealed, and so may have entries that the rows lack. */
  public static List<JournalRecord> allUnclosed(Rows rows, long volumeId) {
    return scan(rows, key(UNCLOSED, volumeId), key(UNCLOSED, volumeId + 1));
  }

  /** Null unless this epoch is open or sealed. */
  public static @Nullable JournalRecord unclosed(Rows rows, long volumeId, long epoch) {
    return allUnclosed(rows, volumeId).stream()
        .filter(journal -> journal.getEpoch() == epoch)
        .findFirst()
        .orElse(null);
  }

  /** All journals that are open or sealed. */
  public static List<JournalRecord> unclosed(Rows rows) {
    return scan(rows, new byte[] {UNCLOSED}, new byte[] {CLOSED});
  }

  private static List<JournalRecord> scan(Rows rows, byte[] from, byte[] to) {
    List<JournalRecord> journals = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.JOURNAL, from, to)) {
      while (cursor.next()) {
        journals.add(parse(cursor.value()));
      }
    }
    return journals;
  }

  /**
   * The log time at which the oldest journal that may name extents was opened, or else the far
   * future.
   */
  public static long oldestOpeningMillis(Rows rows) {
    return withExtents(rows)
        .mapToLong(journal -> journal.getExtentTerms().getOpenedMillis())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * The highest epoch of the layout whose fence need not wait for a journal that is already sealed.
   */
  public static long fenceLimit(Rows rows) {
    return withExtents(rows)
        .filter(journal -> journal.getState() == State.SEALED)
        .mapToLong(journal -> journal.getExtentTerms().getFirstLayoutEpoch())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Seals the journals that may name extents from before an epoch of the layout.
   *
   * @return whether there are any
   */
  public static boolean sealBefore(EntryContext context, long layoutEpoch) {
    List<JournalRecord> older =
        withExtents(context.rows())
            .filter(journal -> journal.getExtentTerms().getFirstLayoutEpoch() < layoutEpoch)
            .toList();
    older.forEach(journal -> seal(context, journal.toBuilder()));
    return !older.isEmpty();
  }

  private static Stream<JournalRecord> withExtents(Rows rows) {
    return unclosed(rows).stream().filter(JournalRecord::hasExtentTerms);
  }

  /** The log time at which the age of a checkpoint's uploads is measured. */
  public static long uploadCheckMillis(@Nullable JournalRecord journal, long nowMillis) {
    return journal != null && journal.hasExtentTerms() && journal.getState() != State.CLOSED
        ? journal.getExtentTerms().getOpenedMillis()
        : nowMillis;
  }

  /**
   * Starts an epoch.
   *
   * @param terms null if its entries must not name extents
   * @param isPerSession whether the mount changes only its own inodes through it when it is not
   *     alone
   * @return null if the volume must not get a new journal now
   */
  public static @Nullable JournalRecord open(
      EntryContext context,
      SessionRecord session,
      JournalVoters voters,
      long applied,
      @Nullable ExtentTerms terms,
      boolean isPerSession) {
    long now = context.timeMillis();
    if (blocking(context.rows(), session) != null
        || all(context.rows(), session.getVolumeId()).stream()
            .anyMatch(each -> now < each.getPausedUntilMillis())
        || now < context.get(Counter.JOURNALS_PAUSED_UNTIL)
        || voters.getIdsCount() == 0
        || voters.getLogIndex() < context.get(Counter.JOURNALS_SEALED_INDEX)
        || unclosed(context.rows()).size() >= MAX_UNCLOSED) {
      return null;
    }
    JournalRecord previous = find(context.rows(), session);
    if (previous != null) {
      context.rows().delete(Table.JOURNAL, key(CLOSED, previous));
    }
    JournalRecord.Builder journal =
        JournalRecord.newBuilder()
            .setVolumeId(session.getVolumeId())
            .setSessionId(session.getSessionId())
            .setEpoch(context.next(Counter.JOURNAL_EPOCH))
            .addAllHolders(voters.getIdsList())
            .addAllAddresses(voters.getAddressesList())
            .setState(State.OPEN)
            .setIsPerSession(isPerSession)
            .setApplied(applied)
            .setUpdatedMillis(now);
    return write(context, terms == null ? journal : journal.setExtentTerms(terms));
  }

  /**
   * Records that the store contains the entries up to this one.
   *
   * @param isWanted whether the mount still uses the journal; the leader seals an idle one
   */
  public static JournalRecord advance(
      EntryContext context, JournalRecord journal, long applied, boolean isWanted) {
    JournalInvariant.STORE_IS_PREFIX.require(
        applied >= journal.getApplied(), "the applied entry goes back");
    JournalRecord.Builder changed = journal.toBuilder().setApplied(applied);
    if (isWanted && journal.getState() == State.OPEN) {
      changed.setUpdatedMillis(context.timeMillis());
    }
    return write(context, changed);
  }

  /** Stores a journal, sealed if it was open. The leader then replays and closes it. */
  public static void seal(EntryContext context, JournalRecord.Builder journal) {
    if (journal.getState() == State.OPEN) {
      journal.setState(State.SEALED).setUpdatedMillis(context.timeMillis());
    }
    write(context, journal);
  }

  /** See {@code SealAllJournals}. */
  public static void sealAll(EntryContext context) {
    unclosed(context.rows()).forEach(journal -> seal(context, journal.toBuilder()));
    context.set(Counter.JOURNALS_SEALED_INDEX, context.position().index());
    context.set(Counter.JOURNALS_PAUSED_UNTIL, context.timeMillis() + PAUSE_MILLIS);
  }

  public static void close(EntryContext context, JournalRecord journal) {
    JournalInvariant.TAIL_FOLLOWS_SEAL.require(
        journal.getState() == State.SEALED, "a journal is closed without a seal");
    context.rows().delete(Table.JOURNAL, key(UNCLOSED, journal));
    write(context, journal.toBuilder().setState(State.CLOSED));
  }

  /**
   * Removes the journal of a session that ends.
   *
   * @return false if the journal is not closed yet; it is sealed then
   */
  public static boolean release(EntryContext context, SessionRecord session) {
    JournalRecord journal = find(context.rows(), session);
    if (journal == null) {
      return true;
    }
    if (journal.getState() != State.CLOSED) {
      seal(context, journal.toBuilder());
      return false;
    }
    context.rows().delete(Table.JOURNAL, key(CLOSED, journal));
    return true;
  }

  /**
   * For commands that need all that was fsynced to these volumes.
   *
   * @throws TrivetException {@link #waiting} unless all their journals are closed. They are then
   *     sealed and paused, so that a repetition of the command succeeds.
   */
  public static void requireClosed(EntryContext context, List<VolumeRecord> volumes) {
    for (VolumeRecord volume : volumes) {
      if (!allUnclosed(context.rows(), volume.getId()).isEmpty()) {
        volumes.forEach(each -> pause(context, each.getId()));
        throw waiting(volume.getName());
      }
    }
  }

  /** Seals the volume's journals, and delays its next ones by {@link #PAUSE_MILLIS}. */
  public static void pause(EntryContext context, long volumeId) {
    all(context.rows(), volumeId).forEach(journal -> pause(context, journal));
  }

  /** Like the other {@code pause}, but leaves the volume's other journals open. */
  public static void pause(EntryContext context, JournalRecord journal) {
    seal(context, journal.toBuilder().setPausedUntilMillis(context.timeMillis() + PAUSE_MILLIS));
  }

  /** The rejection of a command that can be repeated once a sealed journal is closed. */
  public static TrivetException waiting(String volume) {
    return ErrorCode.TOO_MANY_REQUESTS.exception(WAITING + volume + " to be replayed");
  }

  public static boolean isWaiting(Outcome outcome) {
    return outcome.hasRefusal() && outcome.getRefusal().getMessage().startsWith(WAITING);
  }

  private static JournalRecord write(EntryContext context, JournalRecord.Builder changed) {
    JournalRecord journal = changed.build();
    byte part = journal.getState() == State.CLOSED ? CLOSED : UNCLOSED;
    context.rows().put(Table.JOURNAL, key(part, journal), journal.toByteArray());
    return journal;
  }

  private static byte[] key(byte part, JournalRecord journal) {
    return journal.getIsPerSession()
        ? key(part, journal.getVolumeId(), journal.getSessionId())
        : key(part, journal.getVolumeId());
  }

  private static byte[] key(byte part, long volumeId, long sessionId) {
    return ByteBuffer.allocate(17).put(part).putLong(volumeId).putLong(sessionId).array();
  }

  private static byte[] key(byte part, long volumeId) {
    return ByteBuffer.allocate(9).put(part).putLong(volumeId).array();
  }

  private static @Nullable JournalRecord read(Rows rows, byte[] key) {
    byte[] row = rows.get(Table.JOURNAL, key);
    return row == null ? null : parse(row);
  }

  private static JournalRecord parse(byte[] row) {
    try {
      return JournalRecord.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the row of a journal cannot be read", e);
    }
  }
}
