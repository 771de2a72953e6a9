package dev.trivet.swarm;

import dev.trivet.swarm.internal.Steps;
import java.time.Duration;
import java.util.function.Consumer;

/** Where an operation reports its steps, how long it waits, and whether it is a dry run. */
public final class Progress {
  private final Steps steps;

  /**
   * Starts the clock that every line shows.
   *
   * @param timeout the limit of each wait
   */
  public Progress(Consumer<String> lines, Duration timeout, boolean isDryRun) {
    this.steps = new Steps(lines, timeout, isDryRun);
  }

  Steps steps() {
    return steps;
  }
}
