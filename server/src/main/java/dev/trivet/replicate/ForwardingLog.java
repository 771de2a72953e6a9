package dev.trivet.replicate;

import java.util.concurrent.CompletableFuture;

/** A command log that changes how commands are proposed to another, and passes on the rest. */
public abstract class ForwardingLog implements CommandLog {
  protected final CommandLog target;

  protected ForwardingLog(CommandLog target) {
    this.target = target;
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return target.readBarrier();
  }

  @Override
  public CompletableFuture<Long> confirmLeadership() {
    return target.confirmLeadership();
  }

  @Override
  public Leadership leadership() {
    return target.leadership();
  }

  @Override
  public long committedIndex() {
    return target.committedIndex();
  }

  @Override
  public long appliedIndex() {
    return target.appliedIndex();
  }
}
