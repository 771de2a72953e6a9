package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.LastMutation;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the numbered mutations of a session in order, and stores their outcomes for retries.
 *
 * <p>A mutation that <em>follows</em> another is applied only directly after that has succeeded. So
 * a mount may send it before it has the other's response, and may discard it after a rejection.
 */
final class MutationOrder {
  /** A mount has fewer mutations in flight. */
  private static final int STORED_OUTCOMES = 4;

  private final EntryContext context;
  private final MutateVolume command;
  private final byte[] key;
  private final @Nullable LastMutation last;

  MutationOrder(EntryContext context, MutateVolume command) {
    this.context = context;
    this.command = command;
    this.key = VolumeRows.number(command.getSessionId());
    this.last = VolumeRows.find(context.rows(), Table.SESSION_ANSWER, key, LastMutation.parser());
  }

  /** The outcome of a mutation that must not be applied now; null if it is its turn. */
  @Nullable Outcome outOfTurn() {
    if (last != null && Long.compareUnsigned(command.getSequence(), last.getSequence()) <= 0) {
      return chain(last).stream()
          .filter(each -> each.getSequence() == command.getSequence())
          .findFirst()
          .map(LastMutation::getOutcome)
          .orElseGet(() -> tooLate(last));
    }
    if (command.getFollows() == 0) {
      return null;
    }
    String previous = "mutation " + Long.toUnsignedString(command.getFollows());
    if (last == null || Long.compareUnsigned(last.getSequence(), command.getFollows()) < 0) {
      return EntryContext.reject(ErrorCode.TOO_MANY_REQUESTS, previous + " is not applied yet");
    }
    return last.getSequence() == command.getFollows() && !last.getOutcome().hasRefusal()
        ? null
        : EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT, previous + " was rejected, or is not the session's last");
  }

  private Outcome tooLate(LastMutation last) {
    return EntryContext.reject(
        ErrorCode.INVALID_ARGUMENT,
        "mutation "
            + Long.toUnsignedString(command.getSequence())
            + " comes too late: the session's last is "
            + Long.toUnsignedString(last.getSequence()));
  }

  void store(Outcome outcome) {
    if (outcome.getRefusal().getCode().equals(ErrorCode.TOO_MANY_REQUESTS.name())) {
      // The mount retries with the same number.
      return;
    }
    LastMutation.Builder now =
        LastMutation.newBuilder().setSequence(command.getSequence()).setOutcome(outcome);
    if (last != null && command.getFollows() != 0) {
      List<LastMutation> earlier = chain(last);
      now.addAllEarlier(
          earlier.subList(Math.max(0, earlier.size() + 1 - STORED_OUTCOMES), earlier.size()));
    }
    context.rows().put(Table.SESSION_ANSWER, key, now.build().toByteArray());
  }

  /** Oldest first. */
  private static List<LastMutation> chain(LastMutation last) {
    List<LastMutation> all = new ArrayList<>(last.getEarlierList());
    all.add(last.toBuilder().clearEarlier().build());
    return all;
  }
}
