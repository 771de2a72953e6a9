package dev.trivet.chaos.environment;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;

/** What a node has done for the volumes' journals since its process started. */
public record JournalCounters(long appends, long replayedEntries) {
  private static final int TIMEOUT_MILLIS = 30_000;

  /** Reads the metrics page of a node without TLS. A counter that the node lacks is 0. */
  public static JournalCounters at(String endpoint) throws IOException {
    URLConnection connection =
        URI.create("http://" + endpoint + "/metrics").toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setRequestProperty("Connection", "close");
    try (InputStream body = connection.getInputStream()) {
      String page = new String(body.readAllBytes(), UTF_8);
      return new JournalCounters(
          sum(page, "trivet_journal_appends_total"),
          sum(page, "trivet_journal_replayed_entries_total"));
    }
  }

  private static long sum(String page, String metric) {
    return page.lines()
        .filter(line -> line.startsWith(metric + " ") || line.startsWith(metric + "{"))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }
}
