package dev.trivet.api.volumes;

import dev.trivet.proto.journal.JournalVoters;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.ForwardingLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.journals.Journals;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The command log for requests about volumes. It names the voters in a request to open a journal,
 * and repeats a command that waits for a journal to be closed, so that clients rarely have to.
 */
public final class JournalAwareLog extends ForwardingLog {
  /** Together shorter than a client's attempt. */
  private static final int MAX_REPEATS = 40;

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  private final Membership membership;

  public JournalAwareLog(CommandLog log, Membership membership) {
    super(log);
    this.membership = membership;
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    // A mutation may be large, and its mount repeats it.
    return command.hasMutateVolume()
        ? target.propose(withVoters(command))
        : propose(command, MAX_REPEATS);
  }

  private CompletableFuture<Committed> propose(Command command, int repeats) {
    return target
        .propose(command)
        .thenCompose(committed ->
            repeats > 0 && Journals.isWaiting(committed.outcome())
                ? CompletableFuture.runAsync(() -> {}, LATER)
                    .thenCompose(_ -> propose(command, repeats - 1))
                : CompletableFuture.completedFuture(committed));
  }

  private Command withVoters(Command command) {
    if (!command.getMutateVolume().getCheckpoint().getOpen()) {
      return command;
    }
    Command.Builder completed = command.toBuilder();
    // In this order, the voters are at least as new as the index.
    JournalVoters.Builder voters =
        completed.getMutateVolumeBuilder().getVotersBuilder().setLogIndex(target.appliedIndex());
    membership
        .voters()
        .forEach(voter -> voters.addIds(voter.id()).addAddresses(voter.clientAddress()));
    return completed.build();
  }
}
