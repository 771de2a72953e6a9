package dev.trivet.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("system")
final class AlertRulesIT {
  @Test
  void promtoolAcceptsTheConfigurationAndPassesTheRuleTests() throws Exception {
    String promtool = ForeignProgram.PROMTOOL.require().toString();

    assertThat(Programs.run("", promtool, "check", "config", file("prometheus.yml").toString()))
        .contains(matches("alerts.yml", "alert: (\\w+)").size() + " rules found");
    assertThat(Programs.run("", promtool, "test", "rules", file("alerts-test.yml").toString()))
        .contains("SUCCESS");
  }

  @Test
  void everyAlertIsTestedAndNamedInTheSectionThatItLinksTo() throws IOException {
    List<String> alerts = matches("alerts.yml", "alert: (\\w+)");
    List<String> anchors = matches("alerts.yml", "runbook: docs/how-to/troubleshooting.md#(.+)");
    Map<String, String> sections = new HashMap<>();
    for (String section :
        Files.readString(Path.of("../docs/how-to/troubleshooting.md")).split("\n## ", -1)) {
      String title = section.substring(0, section.indexOf('\n'));
      sections.put(title.toLowerCase(Locale.ROOT).replace(' ', '-'), section);
    }

    assertThat(matches("alerts-test.yml", "alertname=\"(\\w+)")).hasSameElementsAs(alerts);
    assertThat(anchors).hasSameSizeAs(alerts);
    for (int i = 0; i < alerts.size(); i++) {
      assertThat(sections.get(anchors.get(i))).as(anchors.get(i)).contains(alerts.get(i));
    }
  }

  private static Path file(String name) {
    return Programs.DEPLOY.resolve(name);
  }

  private static List<String> matches(String name, String regex) throws IOException {
    List<String> found =
        Pattern.compile(regex)
            .matcher(Files.readString(file(name)))
            .results()
            .map(match -> match.group(1))
            .toList();
    assertThat(found).as("matches of %s in %s", regex, name).isNotEmpty();
    return found;
  }
}
