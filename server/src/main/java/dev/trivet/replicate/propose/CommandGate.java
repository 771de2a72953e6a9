package dev.trivet.replicate.propose;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.Committed;
import dev.trivet.state.cluster.FeatureLevel;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Keeps commands out of the log that some member could not apply, or would apply differently.
 *
 * <p>The node that receives a request checks it, because the leader may be an older build that does
 * not know its level. The leader checks again, because the sender may be a newer build.
 * Thread-safe.
 */
public final class CommandGate {
  private final IntSupplier appliedLevel;
  private final int initialLevel;

  /**
   * @param initialLevel the level with which the cluster was bootstrapped; 0 if not known
   */
  public CommandGate(IntSupplier appliedLevel, int initialLevel) {
    this.appliedLevel = appliedLevel;
    this.initialLevel = initialLevel;
  }

  /** The cluster's level is at least this. */
  public int level() {
    return Math.max(appliedLevel.getAsInt(), initialLevel);
  }

  /**
   * Passes a command on if it is acceptable. This node may lag behind an upgrade that was just
   * finalized, so it passes a read barrier before it rejects a command for its level.
   */
  public CompletableFuture<Committed> admit(
      Command command,
      Supplier<CompletableFuture<Long>> barrier,
      Function<Command, CompletableFuture<Committed>> next) {
    return allows(command)
        ? check(command, next)
        : RaftFailures.unwrapped(barrier.get().thenCompose(_ -> check(command, next)));
  }

  /**
   * For the leader of a new cluster, before each proposal: until the initial level is applied, the
   * command that raises it goes first. No request is thus ever applied at a lower level.
   */
  public void raiseToInitialLevel(Function<Command, CompletableFuture<Committed>> append) {
    if (appliedLevel.getAsInt() < initialLevel) {
      var _ = append.apply(FeatureLevel.raiseTo(initialLevel));
    }
  }

  private CompletableFuture<Committed> check(
      Command command, Function<Command, CompletableFuture<Committed>> next) {
    Command known;
    try {
      known = KnownCommands.clean(command);
    } catch (TrivetException rejection) {
      return CompletableFuture.failedFuture(rejection);
    }
    return allows(known)
        ? next.apply(known)
        : CompletableFuture.failedFuture(
            FeatureLevel.tooLow(FeatureLevel.requiredBy(known), level()));
  }

  private boolean allows(Command command) {
    int level = level();
    return level >= FeatureLevel.HIGHEST || FeatureLevel.requiredBy(command) <= level;
  }
}
