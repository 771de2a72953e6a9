package dev.trivet.cli.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.monitor.NodeDiagnostics;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A zip file with what is needed to diagnose a cluster. A part that cannot be fetched is named in
 * {@code errors.txt}, because a bundle is most useful when the cluster is broken.
 *
 * <p>It holds no passwords, tokens, keys, stored data or audit entries.
 */
public final class SupportBundle {
  private static final Duration SCRAPE_TIMEOUT = Duration.ofSeconds(10);

  private final Map<String, String> files = new TreeMap<>();
  private final List<String> errors = new ArrayList<>();

  public SupportBundle(List<Check> checks) {
    files.put("checks.txt", lines(checks.stream().map(SupportBundle::describe).toList()));
  }

  private static String describe(Check check) {
    String next = check.next().isEmpty() ? "" : "; next: " + check.next();
    return check.grade() + " " + check.subject() + ": " + check.found() + next;
  }

  /**
   * Adds what the cluster reports.
   *
   * @return whether that included the metrics of its members
   */
  public boolean addCluster(TrivetClient client) {
    if (!attempt("status", () -> addJson("status.json", client.cluster().status()))) {
      // The other calls would fail too, each after its timeout.
      return false;
    }
    attempt("settings", () -> addJson("settings.json", client.settings().get()));
    attempt("history", () -> addJson("history.json", client.cluster().history()));
    return attempt(
        "diagnostics", () -> client.cluster().diagnostics().getNodesList().forEach(this::addNode));
  }

  private void addNode(NodeDiagnostics node) {
    String directory = directoryOf(node.getNode());
    files.put(directory + "metrics.txt", node.getMetrics());
    files.put(
        directory + "settings.txt",
        lines(
            new TreeMap<>(node.getSettingsMap())
                .entrySet().stream()
                    .map(each -> each.getKey() + " = " + each.getValue())
                    .toList()));
    files.put(
        directory + "events.txt",
        lines(
            node.getEventsList().reversed().stream()
                .map(event -> Instant.ofEpochMilli(event.getTimeMillis()) + " " + event.getText())
                .toList()));
  }

  /**
   * Adds the metrics of these endpoints. This needs no login, which is impossible without a quorum.
   *
   * @param tls null for plain HTTP
   */
  public void scrape(List<String> endpoints, @Nullable SSLContext tls) throws InterruptedException {
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(SCRAPE_TIMEOUT);
    try (HttpClient http = (tls == null ? builder : builder.sslContext(tls)).build()) {
      for (String endpoint : endpoints) {
        String url = (tls == null ? "http://" : "https://") + endpoint + "/metrics";
        try {
          HttpResponse<String> page =
              http.send(
                  HttpRequest.newBuilder(URI.create(url)).timeout(SCRAPE_TIMEOUT).build(),
                  HttpResponse.BodyHandlers.ofString());
          if (page.statusCode() == 200) {
            files.put(directoryOf(endpoint) + "metrics.txt", page.body());
          } else {
            errors.add(url + ": status " + page.statusCode());
          }
        } catch (IOException | IllegalArgumentException e) {
          errors.add(url + ": " + FileErrors.messageOf(e));
        }
      }
    }
  }

  /** The parts that could not be fetched, and why. */
  public List<String> errors() {
    return List.copyOf(errors);
  }

  /** Writes a new file that only its owner can read. It never replaces one. */
  public void write(Path file) throws IOException {
    if (!errors.isEmpty()) {
      files.put("errors.txt", lines(errors));
    }
    Files.createFile(
        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (Map.Entry<String, String> each : files.entrySet()) {
        zip.putNextEntry(new ZipEntry(each.getKey()));
        zip.write(each.getValue().getBytes(UTF_8));
      }
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw FileErrors.naming(file, e);
    }
  }

  private boolean attempt(String part, Runnable fetch) {
    try {
      fetch.run();
      return true;
    } catch (TrivetException e) {
      errors.add(part + ": " + e.getMessage());
      return false;
    }
  }

  private void addJson(String name, Message message) {
    try {
      files.put(name, JsonFormat.printer().preservingProtoFieldNames().print(message) + "\n");
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INTERNAL.exception("cannot print " + name, e);
    }
  }

  /** A name from the network must not choose where an entry is unpacked. */
  private static String directoryOf(String node) {
    return "node-" + node.replaceAll("[^A-Za-z0-9._-]", "_") + "/";
  }

  private static String lines(List<String> lines) {
    return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
  }
}
