package dev.trivet.api.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Table;
import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
final class HealthPagesTest {
  private static final String READY = "ok\n";
  private static final String HEALTHY = "{\"health\":\"true\",\"reason\":\"\"}";

  private final HttpClient http = HttpClient.newHttpClient();
  private final ApiCluster cluster;

  HealthPagesTest(ApiCluster cluster) {
    this.cluster = cluster;
  }

  @Test
  void everyNodeOfAWholeClusterIsLiveReadyAndHealthy() throws Exception {
    String node = cluster.follower(0).self.clientAddress();

    assertThat(get(node, "/livez").statusCode()).isEqualTo(200);
    awaitPage(node, "/readyz", 200, READY);
    awaitPage(node, "/health", 200, HEALTHY);
    assertThat(get(node, "/version").body())
        // Patroni takes these two apart and reads numbers.
        .containsPattern("\"etcdserver\":\"3\\.5\\.[0-9]+\"")
        .contains("\"etcdcluster\":\"3.5.0\"", "\"trivet\":\"");
  }

  @Test
  void aNodeThatLacksAnExtentIsReadyOnlyWithoutTheDataCheck() {
    ApiNode node = cluster.follower(0);
    String address = node.self.clientAddress();
    byte[] extent = new byte[ExtentId.BYTES];
    node.store.putLocal(Table.MISSING, extent, new byte[] {1});
    try {
      awaitPage(address, "/readyz?data=true", 503, "not ready: still copying data\n");
      awaitPage(address, "/readyz", 200, READY);
    } finally {
      node.store.deleteLocal(Table.MISSING, extent);
    }
    // Other tests may have left followers without an extent.
    awaitPage(cluster.leader().self.clientAddress(), "/readyz?data=true", 200, READY);
  }

  @Test
  void theGrpcHealthCheckReportsServing() {
    HealthCheckRequest request = HealthCheckRequest.getDefaultInstance();
    Channel node = cluster.follower(0).channel;
    Inbox<HealthCheckResponse> watch = new Inbox<>();

    HealthCheckResponse told = HealthGrpc.newBlockingStub(node).check(request);
    HealthGrpc.newStub(node).watch(request, watch);

    assertThat(told.getStatus()).isEqualTo(ServingStatus.SERVING);
    assertThat(watch.awaitCount(1).getFirst().getStatus()).isEqualTo(ServingStatus.SERVING);
  }

  @Test
  void everyFigureIsInPrometheussFormat() throws Exception {
    HttpResponse<String> page = get(cluster.leader().self.clientAddress(), "/metrics");

    assertThat(page.headers().firstValue("content-type").orElse(""))
        .startsWith("text/plain; version=0.0.4");
    assertThat(page.body().lines())
        .contains("trivet_is_leader 1", "trivet_has_leader 1", "trivet_missing_extents 0")
        .contains("trivet_damaged_extents 0")
        .anyMatch(line -> line.matches("process_resident_memory_bytes [1-9][0-9]{6,}"))
        .anyMatch(line -> line.matches("trivet_log_applied_index [1-9][0-9]*"));
  }

  /** Dashboards and alerts depend on them. */
  @Test
  void theMetricsOfTheFirstReleaseKeepTheirNames() throws Exception {
    HttpResponse<String> page = get(cluster.leader().self.clientAddress(), "/metrics");

    assertThat(page.body().lines().filter(line -> !line.startsWith("#")))
        .extracting(line -> line.substring(0, line.indexOf(' ')))
        .contains(
            "trivet_log_applied_index",
            "trivet_log_committed_index",
            "trivet_term",
            "trivet_is_leader",
            "trivet_has_leader",
            "trivet_watches",
            "trivet_missing_extents",
            "trivet_damaged_extents",
            "trivet_store_bytes",
            "trivet_store_live_bytes",
            "jvm_heap_used_bytes",
            "jvm_heap_max_bytes",
            "process_resident_memory_bytes",
            "process_start_time_seconds",
            "process_uptime_seconds");
  }

  @ParameterizedTest
  @EnumSource(names = {"NOSPACE", "CORRUPT"})
  void aClusterWithAnAlarmIsUnhealthyUnlessTheAlarmIsExcluded(AlarmType alarm) throws Exception {
    String node = cluster.leader().self.clientAddress();
    set(alarm, AlarmRequest.AlarmAction.ACTIVATE);
    try {
      HttpResponse<String> refused = get(node, "/health");
      assertThat(refused.statusCode()).isEqualTo(503);
      assertThat(refused.body())
          .isEqualTo("{\"health\":\"false\",\"reason\":\"ALARM " + alarm + "\"}");
      awaitPage(node, "/health?exclude=" + alarm, 200, HEALTHY);
      if (alarm == AlarmType.CORRUPT) {
        awaitPage(node, "/readyz", 503, "not ready: etcdserver: corrupt cluster\n");
      } else {
        awaitPage(node, "/readyz", 200, READY);
      }
    } finally {
      set(alarm, AlarmRequest.AlarmAction.DEACTIVATE);
    }
    awaitPage(node, "/health", 200, HEALTHY);
    awaitPage(node, "/readyz", 200, READY);
  }

  /** These pages give a read one second, which a node on a busy disk may exceed. */
  private void awaitPage(String node, String path, int status, String body) {
    await()
        .atMost(ApiCluster.PATIENCE)
        .untilAsserted(() ->
            assertThat(get(node, path))
                .extracting(HttpResponse::statusCode, HttpResponse::body)
                .containsExactly(status, body));
  }

  private void set(AlarmType alarm, AlarmRequest.AlarmAction action) {
    var _ =
        MaintenanceGrpc.newBlockingStub(cluster.leader().channel)
            .alarm(
                AlarmRequest.newBuilder()
                    .setAlarm(alarm)
                    .setAction(action)
                    .setMemberID(4711)
                    .build());
  }

  private HttpResponse<String> get(String node, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://" + node + path)).build(),
        BodyHandlers.ofString());
  }
}
