package dev.trivet.chaos.report;

import java.util.ArrayList;
import java.util.List;

/** A page that plots the trends of an endurance run, with one chart for each quantity. */
public final class TrendReport {
  private static final List<String> STYLES = List.of("a", "b", "c", "d");

  private TrendReport() {}

  public static String html(
      List<Trend> trends,
      double lengthSeconds,
      List<Run.Inflicted> faults,
      List<String> violations) {
    StringBuilder page =
        new StringBuilder(
            """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"/><title>%1$s endurance</title><style>%2$s</style></head><body><main>
            <header class="%1$s"><p class="verdict">%1$s</p><div><h1>Endurance</h1>
            <p>Faults are shaded. From the second third of the run to the last, no median may get worse by more than %3$.0f%%. A process that was restarted is judged by its peaks.</p></div></header>
            """
                .formatted(
                    violations.isEmpty() ? "KEPT" : "BROKEN",
                    HtmlReport.style(),
                    100 * Trend.MAX_CHANGE));
    violations.forEach(
        text -> page.append("<p class=\"finding\">").append(Markup.text(text)).append("</p>"));
    for (String quantity : trends.stream().map(Trend::quantity).distinct().toList()) {
      List<Chart.Line> lines = new ArrayList<>();
      List<String> medians = new ArrayList<>();
      for (Trend trend : trends) {
        if (trend.quantity().equals(quantity)) {
          lines.add(
              new Chart.Line(
                  trend.subject(), STYLES.get(lines.size() % STYLES.size()), trend.points()));
          medians.add(
              "%s from %s to %s"
                  .formatted(
                      trend.label(),
                      Markup.number(trend.level(2, lengthSeconds)),
                      Markup.number(trend.level(3, lengthSeconds))));
        }
      }
      page.append(new Chart(quantity, lengthSeconds, faults, lines).svg());
      page.append("<p class=\"legend\">Medians: ")
          .append(Markup.text(String.join("; ", medians)))
          .append(".</p>\n");
    }
    return page.append("</main></body></html>\n").toString();
  }
}
