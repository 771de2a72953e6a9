package dev.trivet.cli.usage;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.cli.ActivityReport;
import dev.trivet.proto.cli.ActivityReport.Row;
import java.io.Console;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code trivet top}. */
@Command(
    name = "top",
    description = "Show the busiest volumes and buckets. On a terminal, refresh until Ctrl-C.",
    footer = {
      "Rates are the means of the last 15 seconds. -o value prints the names.",
      "Example: trivet top"
    })
public final class TopCommand extends ClientAction {
  private static final Duration WINDOW = Duration.ofSeconds(15);

  /** The nodes take a sample this often. */
  private static final Duration REFRESH = Duration.ofSeconds(5);

  private static final int SCREEN_ROWS = 20;
  private static final String CLEAR_SCREEN = "\033[H\033[2J";

  @Option(names = "--once", description = "Print one table, also on a terminal.")
  private boolean isOnce;

  @Override
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again if there is no terminal.
  protected void run() throws InterruptedException {
    Console console = System.console();
    boolean isOnTerminal = console != null && console.isTerminal();
    boolean refreshes = isOnTerminal && !isOnce && !output.isJson() && !output.isValue();
    TrivetClient client = client();
    while (true) {
      long nowMillis = client.cluster().status().getClockMillis();
      ActivityReport report =
          ActivityRows.of(
              client.cluster().historyAfter(nowMillis - WINDOW.toMillis()),
              client.volumes().list());
      output.show(
          () -> report,
          () -> report.getRowsList().stream().map(Row::getName).toList(),
          () -> print(report, refreshes ? CLEAR_SCREEN : ""));
      if (!refreshes) {
        return;
      }
      Thread.sleep(REFRESH);
    }
  }

  private void print(ActivityReport report, String prefix) {
    output.line(
        "%s%s in the last %d seconds"
            .formatted(
                prefix,
                report.getRowsCount() == 0 ? "No volume or bucket was used" : "The busiest",
                WINDOW.toSeconds()));
    Table table =
        new Table("KIND", "NAME", "REQUESTS/S", "ERRORS/S", "READ/S", "WRITTEN/S", "USED BY");
    for (Row row : report.getRowsList().stream().limit(SCREEN_ROWS).toList()) {
      table.row(
          row.getKind(),
          row.getName(),
          String.format(Locale.ROOT, "%.1f", row.getRequestsPerSecond()),
          String.format(Locale.ROOT, "%.1f", row.getErrorsPerSecond()),
          ByteSize.format((long) row.getReadBytesPerSecond()),
          ByteSize.format((long) row.getWrittenBytesPerSecond()),
          // Another user may have chosen the text, so it must not control the terminal.
          row.getUsedByCount() == 0
              ? "-"
              : String.join(", ", row.getUsedByList()).replaceAll("\\p{Cc}", "?"));
    }
    table.print(output);
  }
}
