package dev.trivet.chaos.check;

import java.util.List;

/**
 * What one checker found.
 *
 * <p>Invariant: broken if and only if there are findings, unless undecided.
 *
 * @param checker the checker's name
 * @param outcome the result
 * @param findings the first of them, in the order they were found
 * @param note how much was checked, or why it is undecided
 */
public record Judgement(String checker, Outcome outcome, List<Finding> findings, String note) {
  /** Checks the invariant and copies the findings. */
  public Judgement {
    findings = List.copyOf(findings);
    if (outcome != Outcome.UNDECIDED && (outcome == Outcome.BROKEN) == findings.isEmpty()) {
      throw new IllegalArgumentException(outcome + " with " + findings.size() + " findings");
    }
  }

  /** Whether the guarantee was shown to hold. */
  public boolean passed() {
    return outcome == Outcome.KEPT;
  }
}
