package dev.trivet.cli.admin;

import dev.trivet.backup.LostData;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "scrub",
    description = "Check the metadata, reference counts and extents on every node.")
public final class ScrubCommand {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final String WAIT = "Wait until no member is scrubbing.";

  @Command(
      name = "start",
      description = "Start a scrub on every member. Damaged copies are repaired.",
      footer = {
        "With --wait, the output and exit code are those of 'trivet scrub status'.",
        "Example: trivet scrub start --wait"
      })
  void start(
      @Mixin Connection connection,
      @Mixin Output output,
      @Option(
              names = "--read-rate",
              paramLabel = "BYTES",
              defaultValue = "32m",
              description = "Bytes that each node reads per second (default: ${DEFAULT-VALUE}).")
          String rate,
      @Option(names = "--wait", description = WAIT) boolean waits)
      throws InterruptedException {
    long bytesPerSecond = Quantities.rate("--read-rate", rate, output::hint);
    TrivetClient client = connection.client();
    ScrubStatus status = client.scrubs().start(bytesPerSecond);
    report(waits ? awaitEnd(client) : status, output);
  }

  @Command(
      name = "status",
      description = "Print the progress or verdict of the last scrub, and the affected files.",
      footer = {
        "-o value prints the verdict. Exits with 7 if it is INCOMPLETE, DEGRADED or DAMAGED.",
        "Example: trivet scrub status"
      })
  void status(
      @Mixin Connection connection,
      @Mixin Output output,
      @Option(names = "--wait", description = WAIT) boolean waits)
      throws InterruptedException {
    TrivetClient client = connection.client();
    report(waits ? awaitEnd(client) : client.scrubs().status(), output);
  }

  private static ScrubStatus awaitEnd(TrivetClient client) throws InterruptedException {
    ScrubStatus status = client.scrubs().status();
    while (status.getVerdict() == ScrubStatus.Verdict.RUNNING) {
      Thread.sleep(POLL);
      status = client.scrubs().status();
    }
    return status;
  }

  private static void report(ScrubStatus status, Output output) {
    output.show(
        () -> status, () -> List.of(status.getVerdict().name()), () -> print(status, output));
    String failure =
        switch (status.getVerdict()) {
          case NEVER_RUN, RUNNING, CLEAN -> "";
          case INCOMPLETE -> "not every member has finished a scrub";
          case DEGRADED -> "a member lacks extents that it could not fetch";
          case DAMAGED -> "data is lost or metadata is inconsistent";
          case VERDICT_UNSPECIFIED, UNRECOGNIZED -> "this version does not know the verdict";
        };
    if (!failure.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(failure);
    }
  }

  private static void print(ScrubStatus status, Output output) {
    Table table =
        new Table(
            "MEMBER", "STATE", "STARTED", "EXTENTS", "REPAIRED", "MISSING", "LOST", "PROBLEMS");
    for (ScrubReport member : status.getMembersList()) {
      long started = member.getStartedMillis();
      table.row(
          member.getMember(),
          member.getState(),
          started == 0 ? "-" : Output.time(started),
          member.getState() == ScrubReport.State.RUNNING
              ? member.getCheckedExtents() + "/" + member.getTotalExtents()
              : member.getCheckedExtents(),
          member.getRepairedExtents(),
          member.getMissingExtents(),
          member.getLostExtents(),
          member.getProblemCount());
    }
    table.print(output);
    long affected = 0;
    for (ScrubReport member : status.getMembersList()) {
      if (!member.getError().isEmpty()) {
        output.line(member.getMember() + ": " + member.getError());
      }
      member
          .getProblemsList()
          .forEach(problem -> output.line(member.getMember() + ": " + LostData.printable(problem)));
      affected = Math.max(affected, member.getAffectedTotal());
    }
    printAffected(status.getAffectedList(), affected, output::line);
    output.line("verdict: " + status.getVerdict());
  }

  /**
   * Prints one line for each file or blob.
   *
   * @param total how many there are, including those that are not listed
   */
  public static void printAffected(List<AffectedData> affected, long total, Consumer<String> out) {
    for (AffectedData data : affected) {
      out.accept(
          "%s %s %s"
              .formatted(
                  data.getIsLost() ? "lost" : "degraded",
                  data.getKind().name().toLowerCase(Locale.ROOT),
                  LostData.printable(data.getName())));
    }
    if (total > affected.size()) {
      out.accept("and " + (total - affected.size()) + " more");
    }
  }
}
