package dev.trivet.chaos.week;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.SetPresence;
import dev.trivet.chaos.history.History;
import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.set.SetCall;
import dev.trivet.chaos.history.set.SetResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The checks of what was recorded. */
final class Invariants {
  private static final int MAX_FINDINGS = 20;

  /**
   * Of two updates in a row, swarm may start a replica of the first just after one of the second.
   */
  private static final long OVERLAP_MILLIS = 10_000;

  private Invariants() {}

  /** It is undecided if nothing was recorded. */
  static Judgement judge(
      String checker, String promise, List<String> violations, int records, String note) {
    List<Finding> findings =
        violations.stream()
            .limit(MAX_FINDINGS)
            .map(what -> new Finding(promise, what, List.of()))
            .toList();
    Outcome unbroken = records == 0 ? Outcome.UNDECIDED : Outcome.KEPT;
    return new Judgement(checker, findings.isEmpty() ? unbroken : Outcome.BROKEN, findings, note);
  }

  /** A write that a restore was asked to discard counts as one whose result is unknown. */
  static List<Operation<SetCall, SetResponse>> history(
      String target,
      List<Records.Attempt> attempts,
      List<Restores.Discarded> discarded,
      List<Restores.Read> reads) {
    History<SetCall, SetResponse> history = new History<>();
    for (Records.Attempt attempt : attempts) {
      long end = Math.max(attempt.beginMillis(), attempt.acknowledgedMillis());
      boolean isDiscarded =
          discarded.stream()
              .anyMatch(
                  span -> span.fromMillis() <= end && attempt.beginMillis() <= span.toMillis());
      Result<SetResponse> result =
          attempt.acknowledgedMillis() == 0 || isDiscarded
              ? new Result.Unknown<>(isDiscarded ? "restored" : "no acknowledgement")
              : new Result.Answered<>(new SetResponse.Added());
      history.note(
          new Operation<>(
              0,
              target,
              new SetCall.Add(attempt.element()),
              nanos(attempt.beginMillis()),
              nanos(end),
              result));
    }
    for (Restores.Read read : reads) {
      history.note(
          new Operation<>(
              1,
              target,
              new SetCall.ReadAll(),
              nanos(read.beginMillis()),
              nanos(read.endMillis()),
              new Result.Answered<>(new SetResponse.Elements(read.elements()))));
    }
    return history.operations();
  }

  static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** It is undecided unless the data was read, and had an acknowledged write. */
  static Judgement presence(
      String target, List<Operation<SetCall, SetResponse>> history, boolean wasReadAtTheEnd) {
    Judgement judged = SetPresence.check(history);
    // A read lists thousands of elements.
    List<Finding> findings =
        judged.findings().stream()
            .map(finding -> new Finding(finding.promise(), finding.what(), List.of()))
            .toList();
    boolean hasWrite =
        history.stream()
            .anyMatch(operation ->
                operation.result().equals(new Result.Answered<>(new SetResponse.Added())));
    return new Judgement(
        "writes to " + target,
        judged.passed() && !(wasReadAtTheEnd && hasWrite) ? Outcome.UNDECIDED : judged.outcome(),
        findings,
        judged.note());
  }

  /** Once a container has written, none that wrote before it begins another write that succeeds. */
  static Judgement oneWriter(List<Records.Write> writes) {
    List<Records.Write> byEnd =
        writes.stream().sorted(Comparator.comparingLong(Records.Write::endMillis)).toList();
    Map<String, Records.Write> firsts = new LinkedHashMap<>();
    Map<String, String> violations = new LinkedHashMap<>();
    for (Records.Write write : byEnd) {
      Records.Write own = firsts.computeIfAbsent(write.container(), _ -> write);
      for (Records.Write other : firsts.values()) {
        if (other.app() == write.app()
            && own.endMillis() < other.endMillis()
            && other.endMillis() < write.beginMillis()) {
          violations.putIfAbsent(
              write.container(),
              "container %s wrote to %s at %s, after %s had"
                  .formatted(
                      write.container(),
                      write.app().volume(),
                      Instant.ofEpochMilli(write.beginMillis()),
                      other.container()));
        }
      }
    }
    return judge(
        "writers",
        "an exclusive volume has one writer",
        List.copyOf(violations.values()),
        writes.size(),
        writes.size() + " writes of " + firsts.size() + " containers");
  }

  /**
   * Every container of a volume finds the data that the first one had, and no other volume has it.
   *
   * @param known violations that were seen while the week ran
   */
  static Judgement ownData(List<Records.Origin> origins, List<String> known) {
    Map<String, String> byVolume = new HashMap<>();
    Map<String, String> byOrigin = new HashMap<>();
    List<String> violations = new ArrayList<>(known);
    for (Records.Origin found : origins) {
      if (!byVolume.computeIfAbsent(found.volume(), _ -> found.origin()).equals(found.origin())
          || !byOrigin
              .computeIfAbsent(found.origin(), _ -> found.volume())
              .equals(found.volume())) {
        violations.add(
            "container %s of %s ran on other data than the first one"
                .formatted(found.container(), found.volume()));
      }
    }
    return judge(
        "own data",
        "each container has its own data, and can save it",
        violations,
        origins.size(),
        origins.size() + " starts on " + byVolume.size() + " volumes");
  }

  static Judgement versions(List<Records.Start> starts, List<Operator.Rollback> rollbacks) {
    Map<App, Records.Start> newest = new EnumMap<>(App.class);
    List<String> violations = new ArrayList<>();
    for (Records.Start start :
        starts.stream().sorted(Comparator.comparingLong(Records.Start::millis)).toList()) {
      Records.Start highest =
          newest.merge(
              start.app(), start, (known, next) -> next.version() > known.version() ? next : known);
      boolean wasAsked =
          rollbacks.stream()
              .anyMatch(rollback ->
                  rollback.app() == start.app()
                      && rollback.millis() <= start.millis()
                      && highest.version() <= rollback.newest());
      boolean overlaps =
          !start.app().isDatabase() && start.millis() - highest.millis() < OVERLAP_MILLIS;
      if (start.version() < highest.version() && !wasAsked && !overlaps) {
        violations.add(
            "version %d of %s started at %s, after version %d"
                .formatted(
                    start.version(),
                    start.app().service(),
                    Instant.ofEpochMilli(start.millis()),
                    highest.version()));
      }
    }
    return judge(
        "versions",
        "no older version starts without a rollback",
        violations,
        starts.size(),
        starts.size() + " starts");
  }

  static Judgement replacements(List<Observer.End> ends, Causes causes) {
    List<String> violations =
        ends.stream()
            .filter(end -> !causes.explains(end))
            .map(end ->
                "container %s of %s on n%d had ended by %s"
                    .formatted(
                        end.container().id(),
                        end.container().service(),
                        end.container().server(),
                        Instant.ofEpochMilli(end.missedMillis())))
            .toList();
    return judge(
        "replacements",
        "no container ends without a cause",
        violations,
        ends.size(),
        ends.size() + " ended containers");
  }
}
