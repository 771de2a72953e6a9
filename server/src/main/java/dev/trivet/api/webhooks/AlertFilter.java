package dev.trivet.api.webhooks;

import com.google.common.collect.Sets;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.webhooks.ReportedProblem;
import dev.trivet.proto.webhooks.ReportedProblems;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which changes of the verdict are worth a message.
 *
 * <p>Each problem has a score between 0 and the delay. It rises with the time that the problem is
 * present, and falls at half that rate while it is absent. A problem is reported at the top, and
 * its end at 0. So a short problem causes no message, and one that comes and goes causes one.
 *
 * <p>A verdict without a quorum hides all other problems, so their scores do not change meanwhile.
 * Confined to one thread.
 */
final class AlertFilter {
  /** Further findings of one kind raise no alert. */
  private static final int MAX_OF_A_KIND = 5;

  /** A message that is due, and what the receiver knows once it has arrived. */
  record Alert(AlertMessages.Change change, ReportedProblems reported) {}

  /** In milliseconds. Has the problems that are reported or have a score above 0. */
  private final Map<ReportedProblem, Long> scores = new HashMap<>();

  /** Takes a verdict and the time since the last one. Returns null if no message is due. */
  @Nullable Alert observe(
      Verdict verdict, ReportedProblems lastReport, long elapsedMillis, long delayMillis) {
    Set<ReportedProblem> reported = new LinkedHashSet<>(lastReport.getProblemsList());
    Set<ReportedProblem> present = problemsOf(verdict);
    // This node has just started, or another one has reported the problem.
    reported.forEach(problem -> scores.putIfAbsent(problem, delayMillis));
    present.forEach(problem -> scores.putIfAbsent(problem, 0L));
    // One verdict never decides, however long this process was paused before it.
    long rise = Math.min(elapsedMillis, delayMillis / 2);
    long fall = verdict.getHasQuorum() ? rise / 2 : 0;
    scores.replaceAll((problem, score) ->
        Math.clamp(score + (present.contains(problem) ? rise : -fall), 0, delayMillis));
    scores.keySet().removeIf(problem -> score(problem) == 0 && !reported.contains(problem));

    Set<ReportedProblem> added = Sets.difference(present, reported);
    Set<ReportedProblem> absent = Sets.difference(reported, present);
    Set<ReportedProblem> fading = Sets.filter(absent, problem -> score(problem) > 0);
    // A message shows the present verdict, so none may announce a lower level too early.
    boolean hasNewProblem =
        added.stream().anyMatch(problem -> score(problem) == delayMillis)
            && level(present) >= level(fading);
    boolean hasRecovered =
        !absent.isEmpty() && fading.isEmpty() && added.isEmpty() && verdict.getHasQuorum();
    if (!hasNewProblem && !hasRecovered) {
      return null;
    }
    return new Alert(
        hasRecovered || level(present) < level(reported)
            ? AlertMessages.Change.BETTER
            : AlertMessages.Change.WORSE,
        ReportedProblems.newBuilder().addAllProblems(Sets.union(present, fading)).build());
  }

  private long score(ReportedProblem problem) {
    return scores.getOrDefault(problem, 0L);
  }

  private static int level(Set<ReportedProblem> problems) {
    return problems.stream().mapToInt(ReportedProblem::getLevelValue).max().orElse(0);
  }

  /** A finding includes its milder forms, so that the way back to health is no new problem. */
  private static Set<ReportedProblem> problemsOf(Verdict verdict) {
    Set<ReportedProblem> problems = new LinkedHashSet<>();
    for (Finding finding : verdict.getFindingsList()) {
      Finding.Kind kind =
          finding.getKind() == Finding.Kind.NO_LEADER ? Finding.Kind.NO_QUORUM : finding.getKind();
      ReportedProblem problem =
          ReportedProblem.newBuilder().setKind(kind).setLevel(finding.getLevel()).build();
      add(problems, problem, finding.getSubject());
      Finding.Kind milder =
          switch (kind) {
            case MEMBER_DOWN -> Finding.Kind.MEMBER_BEHIND;
            case QUOTA_FULL -> Finding.Kind.QUOTA_LOW;
            case NO_SPACE -> Finding.Kind.DISK_LOW;
            default -> kind;
          };
      if (milder != kind || finding.getLevel() == Verdict.Level.CRITICAL) {
        add(
            problems,
            problem.toBuilder().setKind(milder).setLevel(Verdict.Level.WARNING).build(),
            finding.getSubject());
      }
    }
    return problems;
  }

  /** The subject raises an alert for a member that is down when another has just returned. */
  private static void add(Set<ReportedProblem> problems, ReportedProblem problem, String subject) {
    int alike =
        (int)
            problems.stream()
                .filter(other ->
                    other.getKind() == problem.getKind() && other.getLevel() == problem.getLevel())
                .count();
    if (alike < MAX_OF_A_KIND) {
      int ordinal = subject.isEmpty() ? alike : subject.hashCode() | Integer.MIN_VALUE;
      problems.add(problem.toBuilder().setOrdinal(ordinal).build());
    }
  }
}
