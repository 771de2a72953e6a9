package dev.trivet.cli.usage;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.cli.SpaceReport;
import dev.trivet.proto.cli.SpaceReport.Row;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code trivet df}. */
@Command(
    name = "df",
    description = "Show the free space and what fills the disks, the largest first.",
    footer = {
      "Sizes are those of one copy. Data that clones or copies share counts for each of them.",
      "SNAPSHOTS is what only snapshots hold, and DEAD what was overwritten and is not freed yet.",
      "Both follow a change after a minute or more. -o value prints the available bytes.",
      "Example: trivet df"
    })
public final class DfCommand extends ClientAction {
  private static final int SCREEN_ROWS = 18;

  @Option(names = "--all", description = "List every row, also beyond one screen.")
  private boolean listsAll;

  @Override
  protected void run() {
    SpaceReport report = measure(client());
    output.show(
        () -> report,
        () -> List.of(Long.toString(report.getAvailableBytes())),
        () -> print(report));
  }

  private SpaceReport measure(TrivetClient client) {
    ClusterSpace space = client.cluster().status().getSpace();
    List<Row> rows = new ArrayList<>();
    client.volumes().list().forEach(volume -> rows.add(SpaceRows.of(volume)));
    client.volumes().trash().forEach(volume -> rows.add(SpaceRows.of(volume)));
    client.blobs().buckets().forEach(bucket -> rows.add(SpaceRows.of(bucket)));
    try {
      rows.addAll(SpaceRows.of(client.cluster().diagnostics().getNodesList()));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.PERMISSION_DENIED) {
        throw e;
      }
      output.hint("This lists only what you may read. The roles root and viewer see everything.");
    }
    rows.sort(Comparator.comparingLong(Row::getTotalBytes).reversed());
    return SpaceReport.newBuilder()
        .setAvailableBytes(space.getAvailableBytes())
        .setDiskBytes(space.getTotalBytes())
        .setUsedBytes(SpaceRows.sum("", rows).getTotalBytes())
        .addAllRows(rows)
        .build();
  }

  private void print(SpaceReport report) {
    output.line(
        "%s available of %s; the rows below take %s"
            .formatted(
                ByteSize.format(report.getAvailableBytes()),
                ByteSize.format(report.getDiskBytes()),
                ByteSize.format(report.getUsedBytes())));
    List<Row> rows = new ArrayList<>(report.getRowsList());
    if (!listsAll && rows.size() > SCREEN_ROWS + 1) {
      List<Row> rest = rows.subList(SCREEN_ROWS, rows.size());
      Row others = SpaceRows.sum(rest.size() + " more (--all)", rest);
      rest.clear();
      rows.add(others);
    }
    Table table =
        new Table(
            "KIND",
            "NAME",
            "TOTAL",
            "CURRENT",
            "SNAPSHOTS",
            "VERSIONS",
            "UPLOADS",
            "DEAD",
            "QUOTA");
    for (Row row : rows) {
      table.row(
          row.getKind(),
          switch (row.getKind()) {
            case "store" -> "(keys, metadata)";
            case "log" -> "(log, journals)";
            default -> row.getName();
          },
          ByteSize.format(row.getTotalBytes()),
          cell(row.getCurrentBytes()),
          cell(row.getSnapshotBytes()),
          cell(row.getOldVersionBytes()),
          cell(row.getUploadBytes()),
          cell(row.getDeadBytes()),
          cell(row.getQuotaBytes()));
    }
    table.print(output);
  }

  private static String cell(long bytes) {
    return bytes == 0 ? "-" : ByteSize.format(bytes);
  }
}
