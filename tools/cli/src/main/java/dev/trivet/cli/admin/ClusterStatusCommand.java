package dev.trivet.cli.admin;

import dev.trivet.cli.backup.Intervals;
import dev.trivet.cli.backup.StandbyCommand;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ClusterHealth;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.BackupVerification;
import dev.trivet.proto.console.Verdict;
import io.grpc.Deadline;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = "Print each member's role and progress, and the verdict on the cluster.",
    footer = {
      "-o value prints the leader's name.",
      "Exits with 0 if any node responds. With --wait-healthy, exits with 0 once there is a",
      "leader and every member is reachable, has caught up and has its extents, or with 7",
      "on timeout.",
      "Example: trivet cluster status --wait-healthy 60"
    })
final class ClusterStatusCommand extends ClientAction {
  private static final long PAUSE_MILLIS = 200;

  @Option(
      names = {"--wait-whole", "--wait-healthy"},
      paramLabel = "SECONDS",
      converter = Seconds.Whole.class,
      description = "Wait up to this long for the cluster to be healthy.")
  private long waitSeconds;

  @Option(
      names = "--duties",
      description = "List every member's background duties, not only those with a problem.")
  private boolean listsDuties;

  @Override
  protected void run() throws InterruptedException {
    if (waitSeconds < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--wait-healthy is " + waitSeconds + " s; it must be at least 0");
    }
    TrivetClient client = client();
    if (waitSeconds == 0) {
      print(client.cluster().status());
    } else {
      awaitHealthy(client);
    }
  }

  private void awaitHealthy(TrivetClient client) throws InterruptedException {
    Deadline deadline = Deadline.after(waitSeconds, TimeUnit.SECONDS);
    long sinceIndex = 0;
    while (true) {
      List<String> lacks;
      try {
        ClusterStatusResponse status = client.cluster().status();
        sinceIndex = sinceIndex == 0 ? status.getCommittedIndex() : sinceIndex;
        lacks = ClusterHealth.problems(status, sinceIndex);
        if (lacks.isEmpty()) {
          print(status);
          return;
        }
        if (deadline.isExpired()) {
          print(status);
        }
      } catch (TrivetException e) {
        if (!e.code().isTransient() && e.code().effect() != Effect.BLOCKED) {
          throw e;
        }
        lacks = List.of(String.valueOf(e.getMessage()));
      }
      if (deadline.isExpired()) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the cluster is not healthy after " + waitSeconds + " s: " + String.join("; ", lacks));
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  private void print(ClusterStatusResponse status) {
    output.show(() -> status, () -> List.of(status.getLeader()), () -> printTable(status));
  }

  private void printTable(ClusterStatusResponse status) {
    output.line(
        "cluster %s, leader %s, term %d, committed %d, revision %d, feature level %d (reported by %s)"
            .formatted(
                status.getClusterId(),
                status.getLeader().isEmpty() ? "unknown" : status.getLeader(),
                status.getTerm(),
                status.getCommittedIndex(),
                status.getRevision(),
                status.getFeatureLevel(),
                status.getAnsweringMember()));
    printMembers(status.getMembersList(), output);
    if (status.hasLayout()) {
      LayoutTable.print(status, output);
    }
    for (BackupStatus schedule : ScheduleNames.allIn(status.getBackup())) {
      boolean isOnly = status.getBackup().getFurtherCount() == 0;
      if (!isOnly) {
        output.line(
            "backup schedule %s: %s"
                .formatted(ScheduleNames.of(schedule), schedule.getSchedule().getLocation()));
      }
      printBackup(schedule, line -> output.line(isOnly ? line : "  " + line));
    }
    if (status.getBackup().getRunning() > 0) {
      output.line("backups in progress: " + status.getBackup().getRunning());
    }
    if (status.hasStandby()) {
      StandbyCommand.describe(status.getStandby()).forEach(output::line);
    }
    if (listsDuties) {
      DutyTable.printAll(status, output);
    } else {
      DutyTable.printProblems(status, output);
    }
    printVerdict(status);
  }

  private void printVerdict(ClusterStatusResponse status) {

    Verdict verdict = status.getVerdict();
    output.line("verdict: " + verdict.getLevel() + ": " + verdict.getSummary());
    verdict.getDetailsList().forEach(detail -> output.line("  " + detail));
  }

  private static void printBackup(BackupStatus backup, Consumer<String> lines) {
    BackupResult last = backup.getLast();
    if (!last.getError().isEmpty()) {
      String outcome = last.getBackupId().isEmpty() ? "FAILED" : last.getBackupId() + " INCOMPLETE";
      lines.accept("last backup " + outcome + " at " + endOf(last) + ": " + last.getError());
    }
    if (backup.hasLastSuccess()) {
      BackupResult success = backup.getLastSuccess();
      lines.accept(
          "last successful backup: " + success.getBackupId() + ", ended " + endOf(success));
    }
    if (backup.hasSchedule()) {
      lines.accept(
          "backups are expected every "
              + Intervals.format(backup.getSchedule().getIntervalMillis()));
    }
    if (backup.hasVerification()) {
      BackupVerification check = backup.getVerification();
      lines.accept(
          "last verification of %s at %s: %s"
              .formatted(
                  check.getLocation(),
                  Output.time(check.getEndedMillis()),
                  check.getError().isEmpty() ? "intact" : "FAILED: " + check.getError()));
    }
  }

  private static Instant endOf(BackupResult result) {
    return Output.time(result.getEndedMillis());
  }

  static void printMembers(List<MemberStatus> members, Output output) {
    Table table =
        new Table("MEMBER", "ROLE", "STATE", "APPLIED", "MISSING", "CLIENT", "VERSION", "LEVEL");
    for (MemberStatus member : members) {
      boolean isKnown = member.getIsReachable();
      table.row(
          member.getName(),
          member.getRole(),
          !isKnown ? "UNREACHABLE" : member.getIsLeader() ? "leader" : "up",
          isKnown ? member.getAppliedIndex() : "-",
          isKnown ? member.getMissingExtents() : "-",
          member.getClientAddress(),
          member.getVersion().isEmpty() ? "-" : member.getVersion(),
          isKnown ? member.getMaxFeatureLevel() : "-");
    }
    table.print(output);
  }
}
