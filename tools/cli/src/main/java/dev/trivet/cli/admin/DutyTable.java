package dev.trivet.cli.admin;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.MemberStatus;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** The members' background duties, for people. */
final class DutyTable {

  private DutyTable() {}

  /** Prints one line, and a row for each duty that has a problem. */
  static void printProblems(ClusterStatusResponse status, Output output) {
    List<DutyStatus> all =
        status.getMembersList().stream().flatMap(each -> each.getDutiesList().stream()).toList();
    if (all.isEmpty()) {
      return;
    }
    long problems = all.stream().filter(DutyTable::hasProblem).count();
    long members = status.getMembersList().stream().filter(m -> m.getDutiesCount() > 0).count();
    output.line(
        "duties: %d on %d of %d members, %s failing or stalled (--duties lists all)"
            .formatted(
                all.size(), members, status.getMembersCount(), problems == 0 ? "none" : problems));
    if (problems > 0) {
      printRows(status, DutyTable::hasProblem, output);
    }
  }

  static void printAll(ClusterStatusResponse status, Output output) {
    if (status.getMembersList().stream().anyMatch(member -> member.getDutiesCount() > 0)) {
      printRows(status, _ -> true, output);
    }
    for (MemberStatus member : status.getMembersList()) {
      if (member.getDutiesCount() == 0 && !member.getName().isEmpty()) {
        output.line("duties of " + member.getName() + ": unknown, because " + whyUnknown(member));
      }
    }
  }

  private static String whyUnknown(MemberStatus member) {
    if (member.getRole().equals("WAITING")) {
      return "it is not a member yet";
    }
    return member.getIsReachable() ? "it has reported none" : "it is unreachable";
  }

  private static boolean hasProblem(DutyStatus duty) {
    return duty.getIsOverdue() || duty.getConsecutiveFailures() > 0;
  }

  private static void printRows(
      ClusterStatusResponse status, Predicate<DutyStatus> isShown, Output output) {
    Table table = new Table("DUTY", "NODE", "STATE", "LAST SUCCESS", "FAILURES", "ERROR");
    for (MemberStatus member : status.getMembersList()) {
      for (DutyStatus duty : member.getDutiesList()) {
        if (isShown.test(duty)) {
          String state = duty.getState().name().toLowerCase(Locale.ROOT);
          table.row(
              duty.getName(),
              member.getName(),
              duty.getIsOverdue() ? state + ", OVERDUE" : state,
              duty.getLastSuccessMillis() == 0
                  ? "none yet"
                  : LayoutTable.time(duty.getLastSuccessAgeMillis() / 1000) + " ago",
              duty.getConsecutiveFailures(),
              duty.getConsecutiveFailures() == 0 ? "-" : duty.getLastError());
        }
      }
    }
    table.print(output);
  }
}
