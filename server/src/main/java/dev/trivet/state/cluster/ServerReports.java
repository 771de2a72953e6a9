package dev.trivet.state.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.services.Baseline;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.SwarmServer;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The last report of the agent on each server of a swarm. Needs feature level 8. */
public final class ServerReports {
  // The limits are part of the log's format. An agent repeats its report every five minutes.
  private static final long TTL_MILLIS = 20 * 60_000L;
  private static final int MAX_SERVERS = 100;
  private static final int MAX_BYTES = 256 << 10;
  private static final int MAX_ID_CHARS = 64;

  private static final char REPORT = 'r';
  private static final byte[] BASELINE = {'b'};

  private ServerReports() {}

  /** Those that have not expired, by the id of their server. */
  public static List<ServerReport> recent(Rows rows, long nowMillis) {
    return all(rows).stream().filter(report -> !isExpired(report, nowMillis)).toList();
  }

  /** Null before the first report. */
  public static @Nullable Baseline baseline(Rows rows) {
    byte[] row = rows.get(Table.SERVER_REPORT, BASELINE);
    return row == null ? null : parse(Baseline.parser(), row);
  }

  /** Null if the report is within the limits. */
  public static @Nullable String fault(ServerReport report) {
    int idChars = report.getServerId().length();
    return idChars == 0 || idChars > MAX_ID_CHARS || report.getSerializedSize() > MAX_BYTES
        ? "a server's report needs an id of up to 64 characters, and has at most 256 KiB"
        : null;
  }

  public static Outcome apply(EntryContext context, ServerReport report) {
    String fault = fault(report);
    if (fault != null) {
      return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, fault);
    }
    if (context.rows().get(Table.SERVER_REPORT, key(report)) == null && !makeRoom(context)) {
      return EntryContext.reject(
          ErrorCode.TOO_MANY_REQUESTS, MAX_SERVERS + " servers report, which is the most");
    }
    ServerReport stored = report.toBuilder().setReportedMillis(context.timeMillis()).build();
    context.rows().put(Table.SERVER_REPORT, key(report), stored.toByteArray());
    updateBaseline(context, report);
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  /** Removes the expired reports, and returns whether one more fits. */
  private static boolean makeRoom(EntryContext context) {
    int kept = 0;
    for (ServerReport report : all(context.rows())) {
      if (isExpired(report, context.timeMillis())) {
        context.rows().delete(Table.SERVER_REPORT, key(report));
      } else {
        kept++;
      }
    }
    return kept < MAX_SERVERS;
  }

  /** The agent's start counts, because a service may be deployed before its first report. */
  private static void updateBaseline(EntryContext context, ServerReport report) {
    Baseline known = baseline(context.rows());
    Baseline.Builder baseline =
        known == null
            ? Baseline.newBuilder()
                .setSinceMillis(Math.min(report.getAgentStartedMillis(), context.timeMillis()))
            : known.toBuilder();
    if (report.getSwarm().getServersList().stream().filter(SwarmServer::getIsManager).count()
        >= 3) {
      baseline.setHadThreeManagers(true);
    }
    context.rows().put(Table.SERVER_REPORT, BASELINE, baseline.build().toByteArray());
  }

  private static boolean isExpired(ServerReport report, long nowMillis) {
    return nowMillis - report.getReportedMillis() > TTL_MILLIS;
  }

  private static List<ServerReport> all(Rows rows) {
    List<ServerReport> reports = new ArrayList<>();
    try (Cursor cursor =
        rows.scan(Table.SERVER_REPORT, new byte[] {REPORT}, new byte[] {REPORT + 1})) {
      while (cursor.next()) {
        reports.add(parse(ServerReport.parser(), cursor.value()));
      }
    }
    return reports;
  }

  private static byte[] key(ServerReport report) {
    return (REPORT + report.getServerId()).getBytes(UTF_8);
  }

  static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the row of a server's report cannot be read", e);
    }
  }
}
