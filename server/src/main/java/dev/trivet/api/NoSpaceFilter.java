package dev.trivet.api;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.state.entry.EntryContext;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/**
 * Keeps rejected writes from filling the log of a full cluster. Apply rejects a write that needs
 * space, but by then it is in every node's log, and clients retry: a few hundred large values would
 * use up the reserve.
 *
 * <p>Such a write is therefore replaced by an empty put on a lease that cannot exist. It still goes
 * through the log, because a retried request must get its original response.
 */
final class NoSpaceFilter {
  private static final ByteString ANY_KEY = ByteString.copyFrom(new byte[1]);

  /** Why the put fails once there is space again, or where the caller may not write that key. */
  private static final Set<String> OF_THE_PUT =
      Set.of(ErrorCode.LEASE_NOT_FOUND.name(), ErrorCode.PERMISSION_DENIED.name());

  private final CommandLog log;
  private final BooleanSupplier isFull;

  /**
   * @param isFull whether a member has raised the alarm for lack of space
   */
  NoSpaceFilter(CommandLog log, BooleanSupplier isFull) {
    this.log = log;
    this.isFull = isFull;
  }

  CompletableFuture<Committed> propose(Command command) {
    if (!isFull.getAsBoolean() || !SpaceAlarms.takesSpace(command)) {
      return log.propose(command);
    }
    PutRequest hopeless =
        PutRequest.newBuilder()
            .setKey(ANY_KEY)
            // Not zero, which is no lease at all.
            .setLease(ThreadLocalRandom.current().nextLong() | 1)
            .build();
    return log.propose(command.toBuilder().setPut(hopeless).build())
        .thenApply(NoSpaceFilter::outcomeOf);
  }

  private static Committed outcomeOf(Committed put) {
    return OF_THE_PUT.contains(put.outcome().getRefusal().getCode())
        ? new Committed(put.index(), EntryContext.reject(ErrorCode.NO_SPACE))
        : put;
  }
}
