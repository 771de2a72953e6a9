package dev.trivet.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/** A Prometheus on loopback with the shipped configuration and rules, but with short intervals. */
final class Prometheus implements AutoCloseable {
  private final String address = FreePorts.address();
  private final Process process;

  /** Scrapes three nodes, and one driver in place of the first server's. */
  Prometheus(Path directory, List<String> nodes, String driver) throws IOException {
    Files.createDirectories(directory);
    copy("prometheus.yml", directory, text -> text.replace(": 15s", ": 2s"));
    copy("alerts.yml", directory, Prometheus::withTestDelays);
    copy("targets.yml", directory, text -> withTargets(text, nodes, driver));
    process =
        new ProcessBuilder(
                ForeignProgram.PROMETHEUS.require().toString(),
                "--config.file=" + directory.resolve("prometheus.yml"),
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=" + address)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
  }

  private static void copy(String name, Path directory, UnaryOperator<String> edit)
      throws IOException {
    Files.writeString(
        directory.resolve(name), edit.apply(Files.readString(Programs.DEPLOY.resolve(name))));
  }

  /** Urgent alerts fire at once. The others, which a slow test machine could trigger, never do. */
  private static String withTestDelays(String rules) {
    return rules.replaceAll("for: (30s|1m)\n", "for: 2s\n").replaceAll("for: \\d+m\n", "for: 1d\n");
  }

  private static String withTargets(String template, List<String> nodes, String driver) {
    String text =
        template.replace("{{env \"NODE_SCHEME\"}}", "http").replace(host(1) + ":2382", driver);
    for (int i = 1; i <= nodes.size(); i++) {
      text = text.replace(host(i) + ":2379", nodes.get(i - 1));
    }
    return text.replaceAll(".*\\{\\{.*:2382'\n", "");
  }

  private static String host(int number) {
    return "{{env \"HOST_" + number + "\"}}";
  }

  /** Whether an instant query returns at least one number. */
  boolean hasData(String query) throws IOException, InterruptedException {
    return query(query).stream()
        .anyMatch(series -> !series.getAsJsonArray("value").get(1).getAsString().equals("NaN"));
  }

  /** The name of each alert that is firing, followed by its instance if it has one. */
  List<String> firing() throws IOException, InterruptedException {
    return query("ALERTS{alertstate=\"firing\"}").stream()
        .map(series -> series.getAsJsonObject("metric"))
        .map(labels ->
            labels.get("alertname").getAsString()
                + (labels.has("instance") ? " " + labels.get("instance").getAsString() : ""))
        .toList();
  }

  private List<JsonObject> query(String query) throws IOException, InterruptedException {
    HttpResponse<String> response =
        Programs.get(address, "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JsonParser.parseString(response.body())
        .getAsJsonObject()
        .getAsJsonObject("data")
        .getAsJsonArray("result")
        .asList()
        .stream()
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
