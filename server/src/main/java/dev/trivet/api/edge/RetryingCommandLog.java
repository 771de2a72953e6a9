package dev.trivet.api.edge;

import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.ForwardingLog;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A command log whose proposals and barriers wait for the next leader; see {@link LeaderWait}. */
public final class RetryingCommandLog extends ForwardingLog {
  private final Function<Command, CompletableFuture<Committed>> proposal;
  private final LeaderWait leaderWait;

  /**
   * @param proposal how a command is proposed to the log
   */
  public RetryingCommandLog(
      CommandLog log,
      Function<Command, CompletableFuture<Committed>> proposal,
      LeaderWait leaderWait) {
    super(log);
    this.proposal = proposal;
    this.leaderWait = leaderWait;
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    return leaderWait.write(command.getSerializedSize(), () -> proposal.apply(command));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return leaderWait.read(target::readBarrier);
  }
}
