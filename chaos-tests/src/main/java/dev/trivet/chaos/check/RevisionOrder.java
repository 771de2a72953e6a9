package dev.trivet.chaos.check;

import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.list.Step;
import dev.trivet.chaos.history.list.Transaction;
import dev.trivet.chaos.history.list.TransactionResponse;
import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Checks that the revisions in responses agree with real time, across all keys and nodes.
 *
 * <p>It finds what per-key checks miss: two keys that are each right, but not at the same time; a
 * node that mixes stale and current data in a response; a revision that was assigned twice.
 */
public final class RevisionOrder {
  /**
   * The content of one response.
   *
   * @param operation that got the response
   * @param revision of the store in it; 0 if it has none
   * @param isChange whether the call created this revision
   * @param readings the keys that it reported
   */
  public record Told(
      Operation<?, ?> operation, long revision, boolean isChange, List<Reading> readings) {
    /** Copies the readings. */
    public Told {
      readings = List.copyOf(readings);
    }
  }

  /**
   * A key as it was seen or put.
   *
   * @param modRevision of the change that put the value
   */
  public record Reading(String key, long modRevision, String value) {}

  private static final String MONOTONIC =
      "what begins after an answer sees the revision of that answer or a later one";
  private static final String UNIQUE = "a revision is one change";
  private static final String PAST = "a value is not newer than the store it was read from";
  private static final String STABLE = "a revision of a key has one value for ever";

  private record Version(String key, long modRevision) {}

  private record Holder(String value, Operation<?, ?> operation) {}

  private RevisionOrder() {}

  /** The responses of a history of keys. */
  public static List<Told> ofRegisters(List<Operation<RegisterCall, RegisterResponse>> operations) {
    List<Told> all = new ArrayList<>();
    for (Operation<RegisterCall, RegisterResponse> operation : operations) {
      if (operation.result()
          instanceof Result.Answered<RegisterResponse>(RegisterResponse response)) {
        all.add(ofRegister(operation, response));
      }
    }
    return all;
  }

  /** The responses of a history of transactions. */
  public static List<Told> ofTransactions(
      List<Operation<Transaction, TransactionResponse>> operations) {
    List<Told> all = new ArrayList<>();
    for (Operation<Transaction, TransactionResponse> operation : operations) {
      if (operation.result() instanceof Result.Answered<TransactionResponse>(var response)) {
        boolean isChange =
            operation.call().steps().stream().anyMatch(Step.Append.class::isInstance);
        all.add(new Told(operation, response.revision(), isChange, List.of()));
      }
    }
    return all;
  }

  private static Told ofRegister(Operation<?, ?> operation, RegisterResponse response) {
    RegisterCall call = (RegisterCall) operation.call();
    long revision = response.revision();
    return switch (response) {
      case RegisterResponse.Value(String value, long modRevision, long _) ->
          new Told(
              operation, revision, false, List.of(new Reading(call.key(), modRevision, value)));
      case RegisterResponse.Absent _ -> new Told(operation, revision, false, List.of());
      case RegisterResponse.Deleted(boolean wasThere, long _) ->
          new Told(operation, revision, wasThere, List.of());
      case RegisterResponse.Done _ -> new Told(operation, revision, true, put(call, revision));
      case RegisterResponse.Swapped(boolean swapped, long _) ->
          new Told(operation, revision, swapped, swapped ? put(call, revision) : List.of());
    };
  }

  private static List<Reading> put(RegisterCall call, long revision) {
    return switch (call) {
      case RegisterCall.Put(String key, String value) -> List.of(new Reading(key, revision, value));
      case RegisterCall.Create(String key, String value) ->
          List.of(new Reading(key, revision, value));
      case RegisterCall.CompareAndSet(String key, String _, String value) ->
          List.of(new Reading(key, revision, value));
      case RegisterCall.Get _, RegisterCall.Delete _ -> List.of();
    };
  }

  /** Checks all responses of one store, from any workloads. */
  public static Judgement check(List<Told> responses) {
    Findings findings = new Findings("order of revisions");
    List<Told> told = responses.stream().filter(response -> response.revision() != 0).toList();
    checkRealTime(told, findings);
    checkUnique(told, findings);
    checkReadings(told, findings);
    return findings.judgement(told.size() + " answers with a revision");
  }

  private static void checkRealTime(List<Told> told, Findings findings) {
    List<Told> byEnd = sorted(told, Operation::endNanos);
    int ended = 0;
    Told highest = null;
    for (Told response : sorted(told, Operation::beginNanos)) {
      while (byEnd.get(ended).operation().endNanos() < response.operation().beginNanos()) {
        Told earlier = byEnd.get(ended++);
        if (highest == null || earlier.revision() > highest.revision()) {
          highest = earlier;
        }
      }
      if (highest != null && isBehind(response, highest.revision())) {
        findings.add(
            MONOTONIC,
            "%s has revision %d, but before it began, revision %d was told in %s"
                .formatted(
                    Words.of(response.operation()),
                    response.revision(),
                    highest.revision(),
                    Words.of(highest.operation())),
            highest.operation(),
            response.operation());
      }
    }
  }

  /** A change needs a new revision, which no earlier response can have reported. */
  private static boolean isBehind(Told response, long revision) {
    return response.isChange() ? response.revision() <= revision : response.revision() < revision;
  }

  private static void checkUnique(List<Told> told, Findings findings) {
    Map<Long, Operation<?, ?>> changes = new HashMap<>();
    for (Told response : told) {
      if (response.isChange()) {
        Operation<?, ?> other = changes.putIfAbsent(response.revision(), response.operation());
        if (other != null) {
          findings.add(
              UNIQUE,
              "revision %d was made by %s and by %s"
                  .formatted(response.revision(), Words.of(other), Words.of(response.operation())),
              other,
              response.operation());
        }
      }
    }
  }

  private static void checkReadings(List<Told> told, Findings findings) {
    Map<Version, Holder> values = new HashMap<>();
    for (Told response : told) {
      for (Reading reading : response.readings()) {
        if (reading.modRevision() > response.revision()) {
          findings.add(
              PAST,
              "%s was read at revision %d, though it was put at %d"
                  .formatted(reading.key(), response.revision(), reading.modRevision()),
              response.operation());
        }
        if (reading.modRevision() != 0) {
          Holder first =
              values.computeIfAbsent(
                  new Version(reading.key(), reading.modRevision()),
                  _ -> new Holder(reading.value(), response.operation()));
          if (!first.value().equals(reading.value())) {
            findings.add(
                STABLE,
                "%s has the values '%s' and '%s' at revision %d"
                    .formatted(
                        reading.key(), first.value(), reading.value(), reading.modRevision()),
                first.operation(),
                response.operation());
          }
        }
      }
    }
  }

  private static List<Told> sorted(List<Told> told, ToLongFunction<Operation<?, ?>> time) {
    return told.stream()
        .sorted(Comparator.comparingLong(response -> time.applyAsLong(response.operation())))
        .toList();
  }
}
