package dev.trivet.chaos.check;

import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.lease.LeaseCall;
import dev.trivet.chaos.history.lease.LeaseResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that leases expired neither too early nor too late.
 *
 * <p>An acknowledged renewal that began at {@code t} happened at {@code t} or later, so the lease
 * cannot expire before {@code t + ttl}. This holds whether the read or the renewal came first,
 * because a lease that was renewed had not expired. All times are on the observer's monotonic
 * clock.
 */
public final class LeaseTimes {
  private static final String NOT_EARLY = "a lease does not expire before its time";
  private static final String NOT_NEVER = "a lease that nobody renews expires";
  private static final String NOT_AGAIN = "what went with its lease does not come back";
  private static final String REVOKED = "what belongs to a revoked lease is gone";

  private LeaseTimes() {}

  /**
   * Checks all leases of a history.
   *
   * @param faultsEndNanos when the last fault was undone, on the clock of the operations
   * @param allowance how late an expiry may be, counted from its time or from the end of faults,
   *     whichever is later. A renewal whose result is unknown is taken to have happened when its
   *     client gave up; one that the system makes even later has to fit into the allowance too
   */
  public static Judgement check(
      List<Operation<LeaseCall, LeaseResult>> operations, long faultsEndNanos, Duration allowance) {
    Findings findings = new Findings("times of leases");
    List<OneLease> leases = leases(operations, faultsEndNanos, allowance, findings);
    leases.forEach(OneLease::check);
    return findings.judgement(leases.size() + " leases, " + operations.size() + " calls");
  }

  /**
   * When the last lease has to be gone: a key that is found later has outlived it. On the clock of
   * the operations; the parameters are those of {@link #check}.
   */
  public static long allOverNanos(
      List<Operation<LeaseCall, LeaseResult>> operations, long faultsEndNanos, Duration allowance) {
    return leases(operations, faultsEndNanos, allowance, new Findings("")).stream()
        .mapToLong(OneLease::latestNanos)
        .max()
        .orElse(faultsEndNanos);
  }

  private static List<OneLease> leases(
      List<Operation<LeaseCall, LeaseResult>> operations,
      long faultsEndNanos,
      Duration allowance,
      Findings findings) {
    Map<Long, List<Operation<LeaseCall, LeaseResult>>> byLease = new TreeMap<>();
    for (Operation<LeaseCall, LeaseResult> operation : operations) {
      if (!(operation.result() instanceof Result.Refused<LeaseResult>)) {
        byLease.computeIfAbsent(operation.call().lease(), _ -> new ArrayList<>()).add(operation);
      }
    }
    return byLease.values().stream()
        .map(own -> new OneLease(own, faultsEndNanos, allowance, findings))
        .toList();
  }

  /** The calls about one lease. */
  private record OneLease(
      List<Operation<LeaseCall, LeaseResult>> calls,
      long faultsEndNanos,
      Duration allowance,
      Findings findings) {

    void check() {
      for (Operation<LeaseCall, LeaseResult> call : calls) {
        if (call.result() instanceof Result.Answered<LeaseResult>(LeaseResult response)) {
          switch (response) {
            case LeaseResult.Gone _ -> checkGone(call);
            case LeaseResult.There _ -> checkThere(call);
            case LeaseResult.Ended _ -> checkEnded(call);
            case LeaseResult.Alive _, LeaseResult.Attached _ -> {}
          }
        }
      }
    }

    private void checkGone(Operation<LeaseCall, LeaseResult> look) {
      if (call(look) instanceof LeaseCall.Look(long _, String key)
          && calls.stream()
              .anyMatch(other ->
                  call(other) instanceof LeaseCall.Attach(long _, String attached)
                      && attached.equals(key)
                      && response(other, LeaseResult.Attached.class)
                      && other.endNanos() < look.beginNanos())) {
        checkNotEarly(look, "'" + key + "' is gone");
      }
    }

    private void checkEnded(Operation<LeaseCall, LeaseResult> call) {
      if (!(call(call) instanceof LeaseCall.Revoke)) {
        checkNotEarly(call, "the lease is not there");
      }
    }

    private void checkNotEarly(Operation<LeaseCall, LeaseResult> call, String what) {
      for (Operation<LeaseCall, LeaseResult> other : calls) {
        // A revoke without a response may still have taken effect.
        if (call(other) instanceof LeaseCall.Revoke && other.beginNanos() <= call.endNanos()) {
          return;
        }
      }
      for (Operation<LeaseCall, LeaseResult> other : calls) {
        if (other.result() instanceof Result.Answered<LeaseResult>(LeaseResult response)
            && response instanceof LeaseResult.Alive(Duration ttl)
            && (call(other) instanceof LeaseCall.Renew || other.endNanos() < call.beginNanos())
            && call.endNanos() < other.beginNanos() + ttl.toNanos()) {
          findings.add(
              NOT_EARLY,
              "%s %s after a renewal for %s had begun"
                  .formatted(what, Duration.ofNanos(call.endNanos() - other.beginNanos()), ttl),
              other,
              call);
          return;
        }
      }
    }

    private void checkThere(Operation<LeaseCall, LeaseResult> look) {
      long latest = latestNanos();
      if (look.beginNanos() > latest) {
        findings.add(
            NOT_NEVER,
            "the key is there %s after the lease had to expire"
                .formatted(Duration.ofNanos(look.beginNanos() - latest).plus(allowance)),
            look);
      }
      for (Operation<LeaseCall, LeaseResult> other : calls) {
        if (other.endNanos() >= look.beginNanos()) {
          continue;
        }
        if (call(other) instanceof LeaseCall.Revoke && response(other, LeaseResult.Ended.class)) {
          findings.add(REVOKED, "the key is there", other, look);
        }
        if (response(other, LeaseResult.Gone.class)
            && call(other).equals(call(look))
            && wasAttachedBefore(other)) {
          findings.add(NOT_AGAIN, "the key was gone, and is there", other, look);
        }
      }
    }

    /** When it has to be gone. */
    private long latestNanos() {
      return Math.max(faultsEndNanos, lastExpiryNanos()) + allowance.toNanos();
    }

    private boolean wasAttachedBefore(Operation<LeaseCall, LeaseResult> look) {
      return calls.stream()
          .anyMatch(other ->
              response(other, LeaseResult.Attached.class) && other.endNanos() < look.beginNanos());
    }

    /** The end of the longest time to live that any renewal can have given. */
    private long lastExpiryNanos() {
      Duration longest = Duration.ZERO;
      long lastEnd = Long.MIN_VALUE;
      for (Operation<LeaseCall, LeaseResult> other : calls) {
        boolean isRenewal =
            call(other) instanceof LeaseCall.Renew || call(other) instanceof LeaseCall.Grant;
        if (isRenewal && !response(other, LeaseResult.Ended.class)) {
          lastEnd = Math.max(lastEnd, other.endNanos());
        }
        if (other.result() instanceof Result.Answered<LeaseResult>(LeaseResult response)
            && response instanceof LeaseResult.Alive(Duration ttl)
            && ttl.compareTo(longest) > 0) {
          longest = ttl;
        }
      }
      return lastEnd == Long.MIN_VALUE ? Long.MIN_VALUE : lastEnd + longest.toNanos();
    }

    private static LeaseCall call(Operation<LeaseCall, LeaseResult> operation) {
      return operation.call();
    }

    private static boolean response(
        Operation<LeaseCall, LeaseResult> operation, Class<? extends LeaseResult> kind) {
      return operation.result() instanceof Result.Answered<LeaseResult>(LeaseResult response)
          && kind.isInstance(response);
    }
  }
}
