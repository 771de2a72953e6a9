package dev.trivet.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.trivet.client.TrivetClient;
import dev.trivet.console.ServiceWithSpares;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.CommandRun;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.RunUpdate;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One cluster goes from healthy to without a quorum, so the tests run in order. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("exclusive")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // Set before all tests.
@Tag("long")
final class PrometheusIT {
  private static final Pattern METRIC =
      Pattern.compile("\\b(trivet|etcd|grpc_server|jvm|process)_\\w+");
  private static final String PASSWORD = "the-password-of-root";

  private @Nullable MonitoredCluster started;
  private @Nullable Prometheus scraper;
  private MonitoredCluster cluster;
  private Prometheus prometheus;
  private Path directory;
  private Path mounted;

  @BeforeAll
  @Timeout(600)
  void start(@TempDir Path temporary) throws Exception {
    Assumptions.assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    var _ = ForeignProgram.PROMETHEUS.require();
    directory = temporary;
    cluster = new MonitoredCluster(directory);
    started = cluster;
    cluster.start();
    prometheus =
        new Prometheus(
            directory.resolve("prometheus"), cluster.nodes.endpoints(), cluster.driverAddress);
    scraper = prometheus;
    cluster.succeed("volume", "create", "data", "--quota=1g");
    cluster.succeed("blob", "mb", "photos");
    cluster.succeed("scrub", "start", "--wait");
    recordABackup();
    try (TrivetClient client = TestClients.connect(cluster.nodes.endpoints())) {
      ServiceWithSpares.report(client, directory);
    }
    mounted = cluster.mountWithDriver("data");
  }

  private void recordABackup() {
    try (TrivetClient client = TestClients.connect(cluster.nodes.endpoints())) {
      for (RunUpdate.Step step : List.of(RunUpdate.Step.RENEW, RunUpdate.Step.END)) {
        var _ =
            BackupsGrpc.newBlockingStub(client.channel())
                .withWaitForReady()
                .withDeadlineAfter(Duration.ofMinutes(1))
                .updateRun(RunUpdate.newBuilder().setRun(1).setStep(step).build());
      }
    }
  }

  @AfterAll
  void stop() throws IOException {
    if (scraper != null) {
      scraper.close();
    }
    if (started != null) {
      started.stop();
    }
  }

  @Test
  @Order(1)
  void everyDashboardQueryReturnsDataAndNoAlertFires() throws Exception {
    Set<String> empty = new TreeSet<>(dashboardQueries());
    // The next tests make it return data.
    assertThat(empty.removeIf(query -> query.startsWith("count by (alertname)"))).isTrue();

    patiently()
        .untilAsserted(() -> {
          useEveryApi();
          for (String query : List.copyOf(empty)) {
            if (prometheus.hasData(query)) {
              empty.remove(query);
            }
          }
          assertThat(empty).isEmpty();
        });
    awaitFiring();
  }

  private static List<String> dashboardQueries() throws IOException {
    return JsonParser.parseString(Files.readString(Programs.DEPLOY.resolve("dashboard.json")))
        .getAsJsonObject()
        .getAsJsonArray("panels")
        .asList()
        .stream()
        .map(JsonElement::getAsJsonObject)
        .filter(panel -> panel.has("targets"))
        .flatMap(panel -> panel.getAsJsonArray("targets").asList().stream())
        .map(target -> target.getAsJsonObject().get("expr").getAsString())
        .map(query -> query.replace("$__rate_interval", "1m"))
        .toList();
  }

  private void useEveryApi() throws IOException, InterruptedException {
    cluster.succeed("put", "key", "value");
    cluster.succeed("blob", "ls", "photos/");
    Files.write(
        mounted.resolve("file"),
        new byte[1000],
        StandardOpenOption.CREATE,
        StandardOpenOption.SYNC);
    for (String s3 : cluster.nodes.s3Endpoints()) {
      assertThat(Programs.get(s3, "/photos/private").statusCode()).isEqualTo(403);
    }
  }

  @Test
  @Order(2)
  void theReferenceListsExactlyTheExportedMetricsAndTheRulesUseNoOthers() throws Exception {
    MetricsReference reference = new MetricsReference();
    for (String address :
        Iterables.concat(cluster.nodes.endpoints(), List.of(cluster.driverAddress))) {
      String page = Programs.get(address, "/metrics").body();
      Programs.run(page, ForeignProgram.PROMTOOL.require().toString(), "check", "metrics");
      reference.add(page);
    }
    Path file = Path.of("../docs/reference/metrics.md");
    if (Boolean.getBoolean("trivet.docs.write")) {
      Files.writeString(file, reference.render());
    }

    assertThat(file)
        .as("add -Dtrivet.docs.write=true to regenerate it")
        .hasContent(reference.render());
    assertThat(metricsIn(Programs.DEPLOY.resolve("alerts.yml"))).isSubsetOf(reference.names());
  }

  private static List<String> metricsIn(Path file) throws IOException {
    return METRIC
        .matcher(Files.readString(file))
        .results()
        .map(match -> match.group().replaceFirst("_seconds_bucket$", "_seconds"))
        .toList();
  }

  @Test
  @Order(3)
  void theDriverCountsTheBytesThatProgramsWrite() throws Exception {
    long before = driverValue("trivet_mount_written_bytes_total{volume=\"data\"} ");

    Files.write(mounted.resolve("counted"), new byte[5000]);

    patiently()
        .until(() ->
            driverValue("trivet_mount_written_bytes_total{volume=\"data\"} ") == before + 5000);
    assertThat(driverValue("trivet_driver_mounts ")).isOne();
    assertThat(Programs.get(cluster.driverAddress, "/other").statusCode()).isEqualTo(404);
    CommandRun taken =
        cluster.run("mount", "data", "/nowhere", "--metrics=" + cluster.driverAddress);
    assertThat(taken.code()).isEqualTo(2);
    assertThat(taken.err()).contains("cannot serve metrics at " + cluster.driverAddress);
    cluster.stopDriver();
  }

  private long driverValue(String series) throws IOException, InterruptedException {
    return Programs.get(cluster.driverAddress, "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(series))
        .mapToLong(line -> Long.parseLong(line.substring(series.length())))
        .findFirst()
        .orElseThrow();
  }

  @Test
  @Order(4)
  void fillingADiskFiresItsAlertUntilSpaceIsFreed() throws Exception {
    NodeProcess node = cluster.nodes.nodes().get(1);
    Path filler = node.directory().resolve("filler");
    long bytes = node.directory().toFile().getUsableSpace() - (400 << 20);

    Programs.run("", "fallocate", "-l", Long.toString(bytes), filler.toString());
    awaitFiring("TrivetDiskFull " + node.endpoint(), "TrivetVerdictCritical");

    Files.delete(filler);
    awaitFiring();
  }

  @Test
  @Order(5)
  void theBundleHasEveryNodeAndNoSecret() throws Exception {
    Path password = Files.writeString(directory.resolve("password"), PASSWORD);
    cluster.succeed("user", "add", "root", "--new-password-file=" + password);
    cluster.succeed("user", "grant-role", "root", "root");
    cluster.succeed("auth", "enable");

    Map<String, String> files = bundle("healthy.zip", 60);

    assertThat(files)
        .containsKeys("checks.txt", "settings.json", "history.json")
        .doesNotContainKey("errors.txt");
    assertThat(files.get("status.json")).contains("\"leader\"");
    for (String node : List.of("node-n1/", "node-n2/", "node-n3/")) {
      assertThat(files.get(node + "metrics.txt")).contains("trivet_volume_inodes{volume=\"data\"}");
      assertThat(files.get(node + "settings.txt")).contains("secret = (set)");
      assertThat(files.get(node + "events.txt")).contains("is the leader in term");
    }
    assertThat(String.join("", files.values()))
        .doesNotContain(PASSWORD, MonitoredCluster.SECRET, "PRIVATE KEY");
    Path written = directory.resolve("healthy.zip");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(written)))
        .isEqualTo("rw-------");
    assertThat(cluster.run("doctor", "--bundle=" + written).err()).contains("exists");
  }

  @Test
  @Order(6)
  void auditEntriesAreLoggedAtEveryLogLevel() throws IOException {
    String entry = "from=127.0.0.1 via=grpc action=Auth/UserAdd result=OK name=\"root\"";
    StringBuilder logs = new StringBuilder();
    for (NodeProcess node : cluster.nodes.nodes()) {
      logs.append(Files.readString(node.logFile()));
    }

    assertThat(logs).contains(entry).doesNotContain(PASSWORD);
    assertThat(cluster.succeed("cluster", "events", "--audit", "--user=root", passwordOption()))
        .contains(entry);
  }

  @Test
  @Order(7)
  void killingOneNodeAndThenAnotherFiresTheirAlerts() throws Exception {
    List<NodeProcess> nodes = cluster.nodes.nodes();

    nodes.get(0).kill();
    awaitFiring("TrivetNodeDown " + nodes.get(0).endpoint());
    for (String query : dashboardQueries()) {
      assertThat(!query.contains("ALERTS") || prometheus.hasData(query)).as(query).isTrue();
    }

    nodes.get(1).kill();
    awaitFiring(
        "TrivetNodeDown " + nodes.get(0).endpoint(),
        "TrivetNodeDown " + nodes.get(1).endpoint(),
        "TrivetNoLeader");
  }

  @Test
  @Order(8)
  void withoutAQuorumTheBundleStillHasTheSurvivorsMetrics() throws Exception {
    Map<String, String> files = bundle("broken.zip", 1);

    String survivor = cluster.nodes.nodes().get(2).endpoint().replace(':', '_');
    assertThat(files.get("node-" + survivor + "/metrics.txt")).contains("trivet_is_leader 0");
    assertThat(files.get("errors.txt")).contains("status: ");
  }

  private String passwordOption() {
    return "--password-file=" + directory.resolve("password");
  }

  private Map<String, String> bundle(String name, int timeoutSeconds) throws IOException {
    Path file = directory.resolve(name);
    CommandRun run =
        cluster.run(
            "doctor",
            "--bundle=" + file,
            "--timeout=" + timeoutSeconds,
            "--user=root",
            passwordOption());
    assertThat(run.err()).contains("wrote " + file);
    Map<String, String> files = new TreeMap<>();
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
      }
    }
    return files;
  }

  /** Waits until these alerts are firing, and no others. */
  private void awaitFiring(String... alerts) {
    patiently()
        .untilAsserted(() -> assertThat(prometheus.firing()).containsExactlyInAnyOrder(alerts));
  }

  private static ConditionFactory patiently() {
    return await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptionsInstanceOf(ConnectException.class);
  }
}
