package dev.trivet.state.volumes;

import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.SessionLease;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.leases.DueTable;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * The times of a session: when it lapses, and when it ends by itself.
 *
 * <p>Log time also passes while the cluster is paused or overloaded and no mount can renew. So a
 * lease lapses only after the leader has committed {@link #CHECKS} checks, spread over its length,
 * without a renewal between them. A pause of any length uses up only one.
 *
 * <p>Invariant: a lease never lapses before the end of any time that its mount was granted.
 */
final class SessionLeases {
  /** How long a lapsed session waits for its mount. */
  private static final long LAPSED_MILLIS = 600_000;

  /** The same for a mount that is locked out, which may have to wait for a person. */
  private static final long LOCKED_OUT_MILLIS = 24 * 3_600_000L;

  /**
   * How long other mounts wait for one that is locked out. Kubernetes updates a secret's files
   * within this time.
   */
  private static final long GRACE_MILLIS = 120_000;

  /** How long a bypassed session waits for a new process. It holds unlinked files meanwhile. */
  private static final long BYPASSED_MILLIS = 30_000;

  /** A mount renews after the first of these parts of its lease. Each other ends with a check. */
  private static final int PARTS = 5;

  private static final int CHECKS = PARTS - 1;

  private SessionLeases() {}

  static boolean isLapsed(SessionRecord session) {
    return session.getLease().getLapsedMillis() != 0;
  }

  /** The time of the session's row in the expiry index. */
  static long dueMillis(SessionRecord session) {
    return session.hasLease() ? session.getLease().getDueMillis() : session.getExpiresMillis();
  }

  /** Stores a session that was just opened. */
  static SessionRecord open(EntryContext context, SessionRecord session, OpenSession command) {
    return renew(context, session, command.hasLease() ? command.getLease() : null);
  }

  /** Stores the session with a new lease, or with its full TTL if there are no terms. */
  static SessionRecord renew(
      EntryContext context, SessionRecord session, @Nullable LeaseTerms terms) {
    if (terms == null) {
      long expires = context.timeMillis() + session.getTtlMillis();
      return write(context, session, session.toBuilder().clearLease().setExpiresMillis(expires));
    }
    long millis = Math.max(leaseMillis(context, session, terms), grantedMillis(context, session));
    return start(
        context,
        session,
        SessionLease.newBuilder()
            .setMillis(Math.clamp(millis, SessionCommands.MIN_TTL_MILLIS, session.getTtlMillis()))
            .setIsResumable(terms.getIsResumable())
            .setResumption(Math.max(terms.getResumption(), session.getLease().getResumption())));
  }

  /**
   * A spare checks the holder's server before it takes over, so a lease that runs out by mistake
   * costs only a pause. A handover, which asks for the whole TTL, gets it.
   */
  private static long leaseMillis(EntryContext context, SessionRecord session, LeaseTerms terms) {
    return terms.getMillis() < session.getTtlMillis() && hasSpares(context, session)
        ? terms.getMillis() / 5 * 3
        : terms.getMillis();
  }

  private static boolean hasSpares(EntryContext context, SessionRecord session) {
    VolumeRecord volume =
        session.getIsShared() ? null : VolumeQueries.volume(context.rows(), session.getVolumeId());
    return volume != null && volume.getSpares();
  }

  /** The time that the mount may still rely on, if it gets no response to this renewal. */
  private static long grantedMillis(EntryContext context, SessionRecord session) {
    if (session.getExpiresMillis() == 0 || SessionCommands.hasTakenLeadership(context)) {
      return session.getExpiresMillis() - context.timeMillis();
    }
    // The new leader's clock may be ahead of the one that set the expiry.
    return session.hasLease() ? session.getLease().getMillis() : session.getTtlMillis();
  }

  /** Restarts the session's time after an election or a stall. A lapsed session stays lapsed. */
  static void restart(EntryContext context, SessionRecord session) {
    SessionLease.Builder lease = session.getLease().toBuilder();
    if (!session.hasLease()) {
      renew(context, session, null);
    } else if (isLapsed(session)) {
      awaitReturn(context, session, lease);
    } else {
      // After a long outage, mounts must connect and log in again, at nodes that may be cold.
      // Spares wait for them anyway, while their servers respond.
      boolean wasLong =
          session.getExpiresMillis() <= context.timeMillis() && !hasSpares(context, session);
      start(context, session, wasLong ? lease.setMillis(session.getTtlMillis()) : lease);
    }
  }

  /** Counts a check that has found the lease not renewed. The last one lets it lapse. */
  static SessionRecord check(EntryContext context, SessionRecord session) {
    SessionLease.Builder lease = session.getLease().toBuilder();
    if (lease.getMissedChecks() == 0 && FencingRules.isLockedOut(context, session)) {
      lease.setIsLockedOut(true).setIsInGrace(true);
    }
    lease.setMissedChecks(lease.getMissedChecks() + 1);
    if (lease.getMissedChecks() == CHECKS) {
      return awaitReturn(context, session, lease.setLapsedMillis(context.timeMillis()));
    }
    long part = lease.getMillis() / PARTS;
    // Every check is a little late, which must not add up.
    long delay = Math.max(0, context.timeMillis() - lease.getDueMillis() - part / 4);
    lease.setDueMillis(lease.getDueMillis() + part + delay);
    return write(
        context,
        session,
        session.toBuilder().setLease(lease).setExpiresMillis(session.getExpiresMillis() + delay));
  }

  /** Exposes a lapsed session to all competitors. */
  static SessionRecord endGrace(EntryContext context, SessionRecord session) {
    return awaitReturn(context, session, session.getLease().toBuilder().clearIsInGrace());
  }

  /** Fences the process of a lapsed session, and keeps the session for its successor. */
  static void bypass(EntryContext context, SessionRecord session) {
    awaitReturn(context, session, session.getLease().toBuilder().setIsBypassed(true));
  }

  private static SessionRecord start(
      EntryContext context, SessionRecord session, SessionLease.Builder lease) {
    long expires = context.timeMillis() + lease.getMillis();
    lease.clearMissedChecks().setDueMillis(expires - (CHECKS - 1) * (lease.getMillis() / PARTS));
    return write(context, session, session.toBuilder().setLease(lease).setExpiresMillis(expires));
  }

  private static SessionRecord awaitReturn(
      EntryContext context, SessionRecord session, SessionLease.Builder lease) {
    lease.setDueMillis(context.timeMillis() + waitMillis(lease));
    return write(context, session, session.toBuilder().setLease(lease));
  }

  private static long waitMillis(SessionLease.Builder lease) {
    if (lease.getIsBypassed()) {
      return BYPASSED_MILLIS;
    }
    if (lease.getIsInGrace()) {
      return GRACE_MILLIS;
    }
    return lease.getIsLockedOut() ? LOCKED_OUT_MILLIS : LAPSED_MILLIS;
  }

  private static SessionRecord write(
      EntryContext context, SessionRecord before, SessionRecord.Builder changed) {
    SessionRecord session = changed.build();
    long id = session.getSessionId();
    DueTable.set(context, DueTable.Kind.SESSION, id, dueMillis(before), dueMillis(session));
    context.rows().put(Table.SESSION, VolumeRows.number(id), session.toByteArray());
    if (session.getIsShared() && (isLapsed(before) || isLapsed(session))) {
      MountTable mounts = new MountTable(context, session.getVolumeId());
      mounts.setLapsed(id, isLapsed(session), session.getLease().getIsBypassed());
      mounts.save();
    }
    return session;
  }
}
