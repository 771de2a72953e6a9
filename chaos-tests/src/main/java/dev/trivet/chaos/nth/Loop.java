package dev.trivet.chaos.nth;

import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Shim;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Repeats a scenario's work, each time with a different call failing, until that call is no longer
 * reached. After each failure the node is restarted, and all acknowledged data must be there.
 */
final class Loop {
  /** A failed node exits at once, or at its next self-check, which runs every 3 s. */
  private static final Duration END_LIMIT = Duration.ofMinutes(2);

  /** The last message of a node that exits by itself. */
  private static final Pattern LAST_WORD = Pattern.compile("^trivet: |Z ERROR | ERROR ");

  /** Follows the message of a command that failed, as {@code serve} does at its start. */
  private static final String ADVICE = "next: ";

  private static final int MAX_WORD = 220;

  private final ScenarioNodes crowd;
  private final Scenario scenario;
  private final Shim.Kind kind;

  Loop(ScenarioNodes crowd, Scenario scenario, Shim.Kind kind) {
    this.crowd = crowd;
    this.scenario = scenario;
    this.kind = kind;
  }

  /** What a node did when one of its calls failed. */
  enum Outcome {
    /** It continued, and clients saw no error. */
    UNMOVED,
    /** It continued, and a client got an error. */
    ANSWERED,
    /** It exited and reported why. */
    ENDED
  }

  /**
   * One failure.
   *
   * @param nth which call failed
   * @param word the last error of the node or a client; empty if there is none
   */
  record Round(long nth, Outcome outcome, String word) {}

  /**
   * The result of a loop.
   *
   * @param calls that the fault-free run made; 0 if there was no such run
   * @param broken the violated guarantees, each with the number of the call; the loop ends at the
   *     first
   */
  record Result(
      Scenario scenario, String operation, List<Round> rounds, long calls, List<String> broken) {
    Result {
      rounds = List.copyOf(rounds);
      broken = List.copyOf(broken);
    }

    long count(Outcome outcome) {
      return rounds.stream().filter(round -> round.outcome() == outcome).count();
    }

    /** Whether it ended because the call was not reached, and not by a limit. */
    boolean isUntouched() {
      return calls > 0;
    }
  }

  /**
   * @param operation its name, for the result
   * @param steps which calls are to fail
   */
  Result run(String operation, Steps steps) throws IOException, InterruptedException {
    List<Round> rounds = new ArrayList<>();
    List<String> broken = new ArrayList<>();
    Progress progress = new Progress(steps);
    while (!progress.isOver() && broken.isEmpty()) {
      long nth = progress.nth();
      try {
        once(progress, rounds, broken);
      } catch (IllegalStateException | TrivetException e) {
        broken.add("call " + nth + ": " + e.getMessage());
      }
    }
    return new Result(scenario, operation, rounds, progress.calls(), broken);
  }

  private void once(Progress progress, List<Round> rounds, List<String> broken)
      throws IOException, InterruptedException {
    long nth = progress.nth();
    LocalNode victim = crowd.victim();
    scenario.rewind(crowd);
    long begin = victim.logBytes();
    victim.shim().failOne(kind, nth);
    Scenario.Work work;
    Shim.Counted counted;
    try {
      work = scenario.work(crowd);
    } finally {
      counted = victim.shim().counted();
      victim.shim().heal();
    }
    if (counted.bitten() > 0) {
      Round round = judge(nth, work.told(), begin);
      rounds.add(round);
      System.err.println("  " + round);
    }
    // What a fault-free run wrote must be there, too.
    restart(counted.bitten() > 0);
    for (LocalNode node : crowd.nodes()) {
      try (TrivetClient client = ScenarioNodes.client(List.of(node))) {
        crowd
            .written()
            .missing(client)
            .forEach(lost -> broken.add("call %d, at %s: %s".formatted(nth, node.name(), lost)));
      }
    }
    crowd.checkFiles().forEach(violation -> broken.add("call " + nth + ": " + violation));
    if (crowd.hashes().size() != 1) {
      broken.add("call " + nth + ": the nodes' hashes differ: " + crowd.hashes());
    }
    if (counted.bitten() > 0) {
      progress.failed();
    } else {
      progress.untouched(work.isDone(), counted.calls());
    }
  }

  /** Waits until the node has exited, or is shown to be healthy. */
  private Round judge(long nth, Written.Told told, long begin)
      throws IOException, InterruptedException {
    LocalNode victim = crowd.victim();
    boolean isWell = false;
    long end = System.nanoTime() + END_LIMIT.toNanos();
    while (victim.isRunning() && !isWell && System.nanoTime() < end) {
      isWell = victim.isReady() && isWritable();
    }
    List<String> said = victim.said(begin);
    if (said.stream().anyMatch(line -> line.startsWith("# A fatal error"))) {
      throw new IllegalStateException("the virtual machine broke down");
    }
    if (isWell) {
      return new Round(
          nth, told.failed() > 0 ? Outcome.ANSWERED : Outcome.UNMOVED, cut(told.lastFailure()));
    }
    if (victim.isRunning()) {
      throw new IllegalStateException(
          victim.name() + " neither serves nor ends: " + cut(lastWord(said)));
    }
    String word = lastWord(said);
    if (word.isEmpty()) {
      throw new IllegalStateException(victim.name() + " ended without a word");
    }
    return new Round(nth, Outcome.ENDED, cut(word));
  }

  private boolean isWritable() {
    try (TrivetClient client = ScenarioNodes.hastyClient(crowd.nodes())) {
      return crowd.written().put(client).failed() == 0;
    }
  }

  private void restart(boolean isWanted) throws IOException, InterruptedException {
    LocalNode victim = crowd.victim();
    if (isWanted && victim.isRunning()) {
      victim.kill();
    }
    long begin = victim.logBytes();
    if (!victim.isRunning()) {
      victim.start();
    }
    boolean isDone = scenario.arrives(crowd);
    if (!victim.isRunning()) {
      throw new IllegalStateException(
          "without a failure it does not start: " + cut(lastWord(victim.said(begin))));
    }
    if (!isDone) {
      throw new IllegalStateException("without a failure it does not serve");
    }
  }

  private static String lastWord(List<String> said) {
    int advice = -1;
    for (int i = 1; i < said.size(); i++) {
      advice = said.get(i).startsWith(ADVICE) ? i : advice;
    }
    if (advice > 0) {
      return said.get(advice - 1);
    }
    return said.stream()
        .filter(line -> LAST_WORD.matcher(line).find())
        .reduce((first, last) -> first.startsWith("trivet: ") ? first : last)
        .orElse("");
  }

  private static String cut(String word) {
    return word.length() <= MAX_WORD ? word : word.substring(0, MAX_WORD) + "...";
  }
}
