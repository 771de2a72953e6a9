package dev.trivet.api.admin;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The extents that a membership change would leave short of copies. Used by one thread. */
final class Shortage {
  private final CopyRule rule;
  private final ExtentCensus census;
  private final List<ExtentId> ids = new ArrayList<>();
  private long shortCount;
  private long lostCount;
  private boolean isPartial;

  Shortage(CopyRule rule, ExtentCensus census) {
    this.rule = rule;
    this.census = census;
  }

  /** Asks the members about these extents and records those that the rule rejects. Blocks. */
  void examine(List<ExtentId> page) {
    if (page.isEmpty()) {
      return;
    }
    List<Set<Member>> holders = census.holders(page);
    Set<Member> silent = census.silent();
    for (int i = 0; i < page.size(); i++) {
      CopyRule.Effect effect = rule.effect(holders.get(i), silent);
      if (effect == CopyRule.Effect.SAFE) {
        continue;
      }
      if (effect == CopyRule.Effect.LOST) {
        lostCount++;
      } else {
        shortCount++;
      }
      if (ids.size() < ExtentCensus.MAX_IDS) {
        ids.add(page.get(i));
      }
    }
  }

  /** Records that not all extents were examined, so the counts are lower bounds. */
  void markPartial() {
    isPartial = true;
  }

  boolean isEmpty() {
    return ids.isEmpty();
  }

  /** Whether there are more extents than {@link #ids} lists. */
  boolean isOverflowing() {
    return shortCount + lostCount > ids.size();
  }

  List<ExtentId> ids() {
    return List.copyOf(ids);
  }

  /** One line for each finding; empty when the change is safe. */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    if (lostCount > 0) {
      lines.add(rule.describeLost(extents(lostCount)));
    }
    if (shortCount > 0) {
      lines.add(rule.describeShort(extents(shortCount)));
    }
    List<String> silent = census.silent().stream().map(Member::name).sorted().toList();
    if (!lines.isEmpty() && !silent.isEmpty()) {
      lines.add("no response from " + String.join(", ", silent));
    }
    return lines;
  }

  /** Without a responding majority the change cannot be forced either, so that error wins. */
  TrivetException rejection() {
    long silentVoters = rule.voters().stream().filter(census.silent()::contains).count();
    ErrorCode code =
        2 * silentVoters >= rule.voters().size() ? ErrorCode.UNREACHABLE : ErrorCode.COPIES_MISSING;
    return code.exception(ErrorCode.COPIES_MISSING.text() + ": " + String.join("; ", describe()));
  }

  private String extents(long count) {
    return (isPartial ? "at least " : "") + count + (count == 1 ? " extent" : " extents");
  }
}
