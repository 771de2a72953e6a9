package dev.trivet.filelocks;

import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.LockRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a volume's locks say to a request.
 *
 * @param conflict a held or awaited range that has prevented an update
 * @param obstacles the sessions that hold conflicting ranges, or have not reported their locks
 */
record Ruling(
    LocksResponse.Status status,
    @Nullable LockRange conflict,
    List<Long> obstacles,
    boolean isQueued) {
  static final Ruling DONE = of(LocksResponse.Status.DECIDED);

  static Ruling of(LocksResponse.Status status) {
    return new Ruling(status, null, List.of(), false);
  }

  static Ruling recovering(List<Long> unreported) {
    return new Ruling(LocksResponse.Status.RECOVERING, null, unreported, false);
  }

  /** Without holders, the request has given way to an earlier waiter. */
  static Ruling conflict(LockRange range, List<Long> holders, boolean isQueued) {
    return new Ruling(LocksResponse.Status.DECIDED, range, holders, isQueued);
  }
}
