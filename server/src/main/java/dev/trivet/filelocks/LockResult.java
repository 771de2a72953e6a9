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
record LockResult(
    LocksResponse.Status status,
    @Nullable LockRange conflict,
    List<Long> obstacles,
    boolean isQueued) {
  static final LockResult DONE = of(LocksResponse.Status.DECIDED);

  static LockResult of(LocksResponse.Status status) {
    return new LockResult(status, null, List.of(), false);
  }

  static LockResult recovering(List<Long> unreported) {
    return new LockResult(LocksResponse.Status.RECOVERING, null, unreported, false);
  }

  /** Without holders, the request has given way to an earlier waiter. */
  static LockResult conflict(LockRange range, List<Long> holders, boolean isQueued) {
    return new LockResult(LocksResponse.Status.DECIDED, range, holders, isQueued);
  }
}
