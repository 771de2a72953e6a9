package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.DescribeSession;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.JournalInvariant;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.leases.DueTable;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sessions, which record the mounts of a volume. One with a lease lapses when that runs out, and
 * ends when a competitor needs the volume. One without ends after its TTL. See {@link
 * SessionLeases}.
 *
 * <p>Invariants: a volume has one exclusive session, or only shared ones, which its {@link
 * MountTable} lists; its row names the oldest; each session has one row in the expiry index, unless
 * it is ending: then it only waits for its journal to be closed.
 */
public final class SessionCommands {
  public static final long MIN_TTL_MILLIS = 1_000;
  public static final long MAX_TTL_MILLIS = 24 * 3_600_000L;

  private static final int MAX_HOLDER_CHARS = 256;
  private static final int MAX_WORKLOADS = 16;
  private static final int MAX_WORKLOAD_NAME_CHARS = 128;

  /** Fits names of the greatest length in any script, but no unknown fields of any size. */
  private static final int MAX_DESCRIPTION_BYTES = 16 << 10;

  private SessionCommands() {}

  /**
   * The outcome is the session. A retry with the same id returns the same session.
   *
   * @param user the only user that may use the session; empty for any
   * @param mayWrite if not true of the volume, the session is read-only
   */
  public static Outcome openSession(
      EntryContext context, OpenSession command, String user, Predicate<VolumeRecord> mayWrite) {
    Outcome malformed = rejectForm(command);
    if (malformed != null) {
      return malformed;
    }
    Outcome intercepted = SnapshotSessions.intercept(context, command, user);
    if (intercepted != null) {
      return intercepted;
    }
    VolumeRecord volume = VolumeQueries.volume(context.rows(), command.getVolume());
    if (volume == null) {
      return EntryContext.reject(
          ErrorCode.VOLUME_NOT_FOUND, "no such volume: " + command.getVolume());
    }
    SessionRecord known = VolumeQueries.session(context.rows(), command.getSessionId());
    if (known != null && known.getVolumeId() != volume.getId()) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "the session's id is in use by one of volume " + known.getVolume());
    }
    if (known != null && known.getLease().getIsBypassed()) {
      Outcome waiting = endAll(context, List.of(known));
      return waiting == null ? openSession(context, command, user, mayWrite) : waiting;
    }
    if (known != null && !isOver(context, known)) {
      return outcome(known);
    }
    boolean isWriter = mayWrite.test(volume);
    boolean isShared = command.getCanShare() && volume.getShared();

    SessionRecord session =
        SessionRecord.newBuilder()
            .setSessionId(command.getSessionId())
            .setVolumeId(volume.getId())
            .setVolume(volume.getName())
            .setHolder(command.getHolder())
            .setTtlMillis(command.getTtlMillis())
            .setUser(user)
            .setIsReadOnly(!isWriter)
            .setIsShared(isShared)
            .build();
    Outcome inUse =
        isShared ? rejectSharing(context, volume, session) : rejectInUse(context, volume, session);
    if (inUse != null) {
      return inUse;
    }
    if (isShared) {
      changeMounts(
          context,
          volume.getId(),
          mounts -> {
            mounts.add(command.getSessionId());
            mounts.setCanDelegate(session, command.getCanDelegate());
            mounts.lockEpochs().joined(command.getSessionId(), command.getCanReportLocks());
            mounts.row().setIsDelegated(volume.getSharing() == Sharing.SHARING_DELEGATED);
          });
    } else {
      setSession(context, volume.getId(), command.getSessionId());
    }
    return granted(context, SessionLeases.open(context, session, command));
  }

  public static Outcome renewSession(EntryContext context, RenewSession command) {
    try {
      long id = command.getSessionId();
      SessionRecord session = requireRenewable(context, command);
      if (session.getIsShared()) {
        MountTable mounts = new MountTable(context, session.getVolumeId());
        mounts.acknowledge(id, command.getAcknowledged());
        if (!(session.hasLease() ? mounts.admitLeaseRenewal(id) : mounts.admitRenewal(id))) {
          return EntryContext.reject(
              ErrorCode.TOO_MANY_REQUESTS, "the mount must first acknowledge the volume's changes");
        }
        if (!mounts.delegations(id).admitRenewal()) {
          return EntryContext.reject(
              ErrorCode.TOO_MANY_REQUESTS, "the mount must first return its recalled inodes");
        }
        mounts.setCanDelegate(session, command.getCanDelegate());
        mounts.lockEpochs().renewed(id, command.getCanReportLocks());
        mounts.save();
      }
      return granted(
          context,
          SessionLeases.renew(
              context,
              MountFlushes.confirmed(session, command.getFlushed()),
              command.hasLease() ? command.getLease() : null));
    } catch (TrivetException rejection) {
      return Mutations.reject(rejection);
    }
  }

  /** Only a new process may renew a bypassed session: the caches of the old one are outdated. */
  private static SessionRecord requireRenewable(EntryContext context, RenewSession command) {
    SessionRecord session = VolumeQueries.session(context.rows(), command.getSessionId());
    if (session != null
        && !session.getIsEnding()
        && session.getLease().getIsBypassed()
        && command.getLease().getResumption() > session.getLease().getResumption()) {
      return session;
    }
    return requireLive(context, command.getSessionId());
  }

  private static Outcome granted(EntryContext context, SessionRecord session) {
    if (session.getIsShared()) {
      SharedCompetitors.unblock(context, session);
    }
    return outcome(session);
  }

  /** Replaces the session's workloads. Its expiry stays. */
  public static Outcome describeSession(EntryContext context, DescribeSession command) {
    try {
      requireValid(command);
      SessionRecord session =
          requireLive(context, command.getSessionId()).toBuilder()
              .clearWorkloads()
              .addAllWorkloads(command.getWorkloadsList())
              .build();
      context
          .rows()
          .put(Table.SESSION, VolumeRows.number(session.getSessionId()), session.toByteArray());
      return VolumeCommands.DONE;
    } catch (TrivetException rejection) {
      return Mutations.reject(rejection);
    }
  }

  private static void requireValid(DescribeSession command) {
    if (command.getWorkloadsCount() > MAX_WORKLOADS
        || command.getSerializedSize() > MAX_DESCRIPTION_BYTES
        || command.getWorkloadsList().stream()
            .anyMatch(each ->
                each.getService().length() > MAX_WORKLOAD_NAME_CHARS
                    || each.getContainer().length() > MAX_WORKLOAD_NAME_CHARS)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a session has at most "
              + MAX_WORKLOADS
              + " workloads, with names of at most "
              + MAX_WORKLOAD_NAME_CHARS
              + " characters");
    }
  }

  /** Closing a session that has already ended succeeds. */
  public static Outcome closeSession(EntryContext context, CloseSession command) {
    SessionRecord session = VolumeQueries.session(context.rows(), command.getSessionId());
    Outcome waiting = session == null ? null : endAll(context, List.of(session));
    return waiting == null ? VolumeCommands.DONE : waiting;
  }

  /** Checks the lease of a session whose time in the expiry index has come, or ends the session. */
  public static void handleDue(EntryContext context, long sessionId) {
    SessionRecord session = VolumeQueries.session(context.rows(), sessionId);
    if (session == null || SessionLeases.dueMillis(session) > context.timeMillis()) {
      // The lapse of another mount in the same command has ended or bypassed it.
      return;
    }
    boolean wasLapsed = SessionLeases.isLapsed(session);
    if (!session.hasLease() || (wasLapsed && !session.getLease().getIsInGrace())) {
      end(context, session);
      return;
    }
    SessionRecord checked =
        wasLapsed
            ? SessionLeases.endGrace(context, session)
            : SessionLeases.check(context, session);
    if (SessionLeases.isLapsed(checked) && session.getIsShared()) {
      SharedCompetitors.afterLapse(context, session);
    }
  }

  /** Ends a session that exists. */
  public static void expire(EntryContext context, long sessionId) {
    SessionRecord session = VolumeQueries.session(context.rows(), sessionId);
    if (session == null) {
      throw new IllegalStateException("session " + sessionId + " is due and does not exist");
    }
    end(context, session);
  }

  /** Restarts the time of every session. Their number is limited for each volume. */
  public static void extendAll(EntryContext context) {
    try (Cursor cursor = context.rows().scan(Table.SESSION, new byte[0], null)) {
      while (cursor.next()) {
        SessionRecord session =
            VolumeRows.parse(Table.SESSION, cursor.value(), SessionRecord.parser());
        if (!session.getIsEnding()) {
          SessionLeases.restart(context, session);
        }
      }
    }
  }

  /**
   * Fencing: throws {@code SESSION_EXPIRED} unless the session holds its volume and has time left.
   */
  static SessionRecord requireLive(EntryContext context, long sessionId) {
    SessionRecord session = VolumeQueries.requireSession(context.rows(), sessionId);
    if (isOver(context, session)) {
      throw ErrorCode.SESSION_EXPIRED.exception(
          "the session ended "
              + (context.timeMillis() - session.getExpiresMillis())
              + " ms ago: this mount is fenced");
    }
    return session;
  }

  /**
   * Null if the volume is not mounted any more. An expired or lapsed session is ended. So is a
   * read-only one when a writer needs the volume: read access must not be enough to keep its owner
   * out.
   */
  static @Nullable Outcome rejectInUse(
      EntryContext context, VolumeRecord volume, boolean isWriter) {
    return rejectInUse(
        context, volume, SessionRecord.newBuilder().setIsReadOnly(!isWriter).build());
  }

  private static @Nullable Outcome rejectInUse(
      EntryContext context, VolumeRecord volume, SessionRecord competitor) {
    List<SessionRecord> sessions = VolumeQueries.mounts(context.rows(), volume);
    for (SessionRecord session : sessions) {
      if (!isOver(context, session)
          && !isReplaceable(context, session, competitor)
          && !outranks(competitor, session)) {
        return inUse(context, volume, session);
      }
    }
    Outcome waiting = endAll(context, sessions);
    JournalInvariant.OTHERS_WAIT_FOR_CLOSE.require(
        waiting != null || Journals.allUnclosed(context.rows(), volume.getId()).isEmpty(),
        "a volume is free while its journal is not closed");
    return waiting;
  }

  /**
   * Null if another shared session can be added. Expired sessions are ended, and lapsed ones if it
   * needs their place.
   */
  private static @Nullable Outcome rejectSharing(
      EntryContext context, VolumeRecord volume, SessionRecord competitor) {
    List<SessionRecord> sessions = VolumeQueries.mounts(context.rows(), volume);
    if (sessions.isEmpty() || !sessions.getFirst().getIsShared()) {
      return rejectInUse(context, volume, competitor);
    }
    boolean isFull = sessions.size() == MountTable.MAX_MOUNTS;
    List<SessionRecord> ending =
        sessions.stream()
            .filter(each ->
                isOver(context, each) || (isFull && isReplaceable(context, each, competitor)))
            .toList();
    if (isFull && ending.isEmpty() && FencingRules.areEnabled(context)) {
      // Readers must not keep a writer out by taking every place.
      ending =
          sessions.reversed().stream().filter(each -> outranks(competitor, each)).limit(1).toList();
    }
    if (sessions.size() - ending.size() == MountTable.MAX_MOUNTS) {
      return EntryContext.reject(
          ErrorCode.VOLUME_IN_USE,
          "volume " + volume.getName() + " has " + sessions.size() + " mounts, which is the limit");
    }
    return endAll(context, ending);
  }

  private static boolean isReplaceable(
      EntryContext context, SessionRecord session, SessionRecord competitor) {
    return SessionLeases.isLapsed(session) && FencingRules.mayReplace(context, competitor, session);
  }

  private static boolean outranks(SessionRecord competitor, SessionRecord session) {
    return !competitor.getIsReadOnly() && session.getIsReadOnly();
  }

  private static Outcome inUse(EntryContext context, VolumeRecord volume, SessionRecord session) {
    if (SessionLeases.isLapsed(session)) {
      return EntryContext.reject(
          ErrorCode.VOLUME_IN_USE,
          "volume "
              + volume.getName()
              + " is mounted by "
              + session.getHolder()
              + ", which does not respond; only a user with write access can replace it");
    }
    long leftMillis = session.getExpiresMillis() - context.timeMillis();
    return EntryContext.reject(
        ErrorCode.VOLUME_IN_USE,
        "volume "
            + volume.getName()
            + " is mounted by "
            + session.getHolder()
            + ", whose session ends in "
            + (session.hasLease() ? Math.max(0, leftMillis) : leftMillis)
            + " ms unless renewed");
  }

  /**
   * No session expires before the term has taken leadership, which extends all sessions: while
   * there was no leader, mounts could not renew.
   */
  private static boolean isOver(EntryContext context, SessionRecord session) {
    return session.getIsEnding()
        || (!session.hasLease()
            && session.getExpiresMillis() <= context.timeMillis()
            && hasTakenLeadership(context));
  }

  static boolean hasTakenLeadership(EntryContext context) {
    return context.get(Counter.LEADERSHIP_TERM) == context.position().term();
  }

  /** Null unless one of the sessions still waits for its journal. */
  private static @Nullable Outcome endAll(EntryContext context, List<SessionRecord> sessions) {
    Outcome waiting = null;
    for (SessionRecord session : sessions) {
      if (!end(context, session)) {
        waiting = Mutations.reject(Journals.waiting(session.getVolume()));
      }
    }
    return waiting;
  }

  /** Returns false if the session is only fenced for now. The close of its journal then ends it. */
  private static boolean end(EntryContext context, SessionRecord session) {
    long id = session.getSessionId();
    DueTable.remove(context, DueTable.Kind.SESSION, id, SessionLeases.dueMillis(session));
    if (!Journals.release(context, session)) {
      context
          .rows()
          .put(
              Table.SESSION,
              VolumeRows.number(id),
              session.toBuilder().setIsEnding(true).build().toByteArray());
      SharedCompetitors.whileEnding(context, session);
      return false;
    }
    context.rows().delete(Table.SESSION, VolumeRows.number(id));
    context.rows().delete(Table.SESSION_ANSWER, VolumeRows.number(id));

    if (session.getSnapshotGeneration() != 0) {
      SnapshotSessions.ended(context, session);
      return true;
    }
    if (session.getIsShared()) {
      changeMounts(context, session.getVolumeId(), mounts -> mounts.remove(id));
    } else {
      setSession(context, session.getVolumeId(), 0);
    }
    // A standby does not sweep, and its sessions leave no files behind.
    if (context.get(Counter.STANDBY) == 0) {
      VolumeGarbageCollector.session(context, session.getVolumeId(), id);
    }
    return true;
  }

  private static void changeMounts(
      EntryContext context, long volumeId, Consumer<MountTable> change) {
    MountTable mounts = new MountTable(context, volumeId);
    change.accept(mounts);
    mounts.save();
    setSession(context, volumeId, mounts.sessionIds().stream().findFirst().orElse(0L));
  }

  private static void setSession(EntryContext context, long volumeId, long sessionId) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), volumeId);
    if (volume == null) {
      throw new IllegalStateException("a session is of no volume: " + volumeId);
    }
    VolumeRecord changed = volume.toBuilder().setSessionId(sessionId).build();
    context.rows().put(Table.VOLUME, VolumeRows.number(volumeId), changed.toByteArray());
  }

  private static @Nullable Outcome rejectForm(OpenSession command) {
    if (command.getSessionId() == 0) {
      return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "a session's id is not 0");
    }
    long ttl = command.getTtlMillis();
    if (ttl < MIN_TTL_MILLIS || ttl > MAX_TTL_MILLIS) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a session's time to live is "
              + MIN_TTL_MILLIS
              + " to "
              + MAX_TTL_MILLIS
              + " ms, got "
              + ttl);
    }
    if (command.getHolder().length() > MAX_HOLDER_CHARS) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a holder's name has at most "
              + MAX_HOLDER_CHARS
              + " characters, got "
              + command.getHolder().length());
    }
    return null;
  }

  private static Outcome outcome(SessionRecord session) {
    return Outcome.newBuilder().setSession(session).build();
  }
}
