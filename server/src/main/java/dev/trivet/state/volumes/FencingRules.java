package dev.trivet.state.volumes;

import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;

/**
 * Which competitors may end a lapsed session. Below {@link FeatureLevel#LARGE_DATA}, all may.
 *
 * <p>Read access ends only the same user's read-only sessions. And after a change of credentials,
 * the mounts of a shared volume return one by one, so the first must not fence the others.
 */
public final class FencingRules {
  /** A renewal that was authorized before a change may be applied this much later. */
  private static final long IN_FLIGHT_MILLIS = 1_000;

  private FencingRules() {}

  public static boolean areEnabled(EntryContext context) {
    return FeatureLevel.in(context.rows()) >= FeatureLevel.LARGE_DATA;
  }

  /** Records the time of an accepted command if it can take a mount's access away. */
  public static void noteAccessChange(EntryContext context, Command command) {
    boolean mayLockOut =
        switch (command.getKindCase()) {
          case AUTH_ENABLE,
              CHANGE_PASSWORD,
              DELETE_USER,
              DELETE_ROLE,
              REVOKE_ROLE,
              REVOKE_STORAGE,
              GRANT_STORAGE ->
              true;
          case UPDATE_VOLUME -> command.getUpdateVolume().hasOwner();
          default -> false;
        };
    if (mayLockOut && areEnabled(context) && context.get(Counter.AUTH_ENABLED) != 0) {
      context.set(Counter.ACCESS_CHANGED_MILLIS, context.timeMillis());
    }
  }

  /** Whether access has changed since the last renewal of a session that now misses its first. */
  public static boolean isLockedOut(EntryContext context, SessionRecord session) {
    long changed = context.get(Counter.ACCESS_CHANGED_MILLIS);
    long renewed = session.getExpiresMillis() - session.getLease().getMillis();
    return changed != 0 && changed >= renewed - IN_FLIGHT_MILLIS;
  }

  /** Whether a new mount may take the place of a lapsed one. */
  public static boolean mayReplace(
      EntryContext context, SessionRecord competitor, SessionRecord lapsed) {
    return !competitor.getIsReadOnly()
        || (lapsed.getIsReadOnly() && lapsed.getUser().equals(competitor.getUser()))
        || !areEnabled(context);
  }

  /** Whether a mount's change or lock may fence a lapsed mount of the same shared volume. */
  public static boolean mayFence(
      EntryContext context, SessionRecord competitor, SessionRecord lapsed) {
    return mayReplace(context, competitor, lapsed) && !lapsed.getLease().getIsInGrace();
  }
}
