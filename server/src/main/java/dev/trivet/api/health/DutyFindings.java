package dev.trivet.api.health;

import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.console.Finding;
import java.util.ArrayList;
import java.util.List;

/** The verdict's findings about overdue duties: one for each member that reports any. */
final class DutyFindings {
  /** A stalled disk makes most of a node's duties overdue. */
  private static final int MAX_NAMED = 3;

  private DutyFindings() {}

  static List<Finding> of(List<MemberStatus> members) {
    return members.stream()
        .filter(member -> !overdue(member).isEmpty())
        .map(DutyFindings::finding)
        .toList();
  }

  private static List<DutyStatus> overdue(MemberStatus member) {
    return member.getDutiesList().stream().filter(DutyStatus::getIsOverdue).toList();
  }

  private static Finding finding(MemberStatus member) {
    List<DutyStatus> overdue = overdue(member);
    List<String> parts = new ArrayList<>();
    overdue.stream().limit(MAX_NAMED).map(DutyFindings::describe).forEach(parts::add);
    if (overdue.size() > MAX_NAMED) {
      parts.add(overdue.size() - MAX_NAMED + " more");
    }
    String name = member.getName();
    return Findings.warning(
        Finding.Kind.DUTY_OVERDUE,
        "Background work on %s is overdue: %s".formatted(name, Findings.join(parts)),
        "see 'trivet cluster status --duties', check the log and the disk of %s, and restart it if that lasts"
            .formatted(name));
  }

  private static String describe(DutyStatus duty) {
    return duty.getName()
        + switch (duty.getState()) {
          case STALLED -> " has stalled";
          case CRASHED -> " has crashed";
          case FAILING -> " keeps failing (" + duty.getLastError() + ")";
          case IDLE, RUNNING, STATE_UNSPECIFIED, UNRECOGNIZED -> "";
        };
  }
}
