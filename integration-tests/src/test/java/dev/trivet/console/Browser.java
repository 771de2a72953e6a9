package dev.trivet.console;

import static org.awaitility.Awaitility.await;

import com.sun.security.auth.module.UnixSystem;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.openqa.selenium.ImmutableCapabilities;
import org.openqa.selenium.remote.RemoteWebDriver;

/** A headless Chromium that can reach only 127.0.0.1, and its ChromeDriver. */
final class Browser implements AutoCloseable {
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  private final Process chromedriver;
  private final RemoteWebDriver driver;
  private final URI address;
  private final Path downloads;

  private Browser(Process chromedriver, RemoteWebDriver driver, URI address, Path downloads) {
    this.address = address;
    this.chromedriver = chromedriver;
    this.driver = driver;
    this.downloads = downloads;
  }

  /** The directory is its home. It offers the client certificate that it finds there, if any. */
  static Browser start(Path directory) throws IOException {
    Path chromium = ForeignProgram.CHROMIUM.require();
    Path downloads = Files.createDirectories(directory.resolve("downloads"));
    URI address = URI.create("http://" + FreePorts.address());
    Path log = directory.resolve("chromedriver.log");
    ProcessBuilder program =
        new ProcessBuilder(
            ForeignProgram.CHROMEDRIVER.require().toString(), "--port=" + address.getPort());
    program.environment().put("HOME", directory.toString());
    Process chromedriver = program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      await()
          .atMost(START_LIMIT)
          .until(() -> Files.readString(log).contains("started successfully"));
      Map<String, Object> options =
          Map.of(
              "binary", chromium.toString(),
              "args", arguments(directory.resolve("profile")),
              "prefs",
                  Map.of(
                      "download.default_directory",
                      downloads.toString(),
                      "profile.content_settings.exceptions.auto_select_certificate",
                      Map.of("*,*", Map.of("setting", Map.of("filters", List.of(Map.of()))))));
      ImmutableCapabilities capabilities =
          new ImmutableCapabilities(
              "browserName",
              "chrome",
              // The nodes' certificates are signed by an authority that the test has made.
              "acceptInsecureCerts",
              true,
              "goog:chromeOptions",
              options,
              "goog:loggingPrefs",
              Map.of("browser", "SEVERE"));
      return new Browser(
          chromedriver,
          new RemoteWebDriver(address.toURL(), capabilities, false),
          address,
          downloads);
    } catch (RuntimeException e) {
      destroy(chromedriver);
      throw e;
    }
  }

  private static List<String> arguments(Path profile) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--headless",
                "--window-size=1280,900",
                "--user-data-dir=" + profile,
                "--disable-gpu",
                "--force-prefers-reduced-motion",
                "--disable-dev-shm-usage",
                "--disable-quic",
                "--no-first-run",
                "--no-proxy-server",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
    if (new UnixSystem().getUid() == 0) {
      arguments.add("--no-sandbox"); // Chromium does not start as root without it.
    }
    return arguments;
  }

  RemoteWebDriver driver() {
    return driver;
  }

  /** Sets the size of the page. A window cannot be made as narrow as a phone. */
  void setViewport(int width, int height) throws IOException, InterruptedException {
    String command =
        """
        {"cmd": "Emulation.setDeviceMetricsOverride",
         "params": {"width": %d, "height": %d, "deviceScaleFactor": 1, "mobile": false}}\
        """
            .formatted(width, height);
    HttpRequest request =
        HttpRequest.newBuilder(
                address.resolve("/session/" + driver.getSessionId() + "/goog/cdp/execute"))
            .POST(BodyPublishers.ofString(command))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException("failed to resize the page: " + response.body());
      }
    }
  }

  Path downloads() {
    return downloads;
  }

  @Override
  public void close() {
    try {
      driver.quit();
    } finally {
      destroy(chromedriver);
    }
  }

  private static void destroy(Process process) {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    var _ = process.destroyForcibly().onExit().join();
  }
}
