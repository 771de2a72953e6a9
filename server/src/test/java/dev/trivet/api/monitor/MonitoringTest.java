package dev.trivet.api.monitor;

import static dev.trivet.api.ApiCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.TestUsers;
import dev.trivet.common.StorageRoles;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.ListBlobsRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import dev.trivet.proto.monitor.Activity;
import dev.trivet.proto.monitor.GetDiagnosticsRequest;
import dev.trivet.proto.monitor.GetHistoryRequest;
import dev.trivet.proto.monitor.MonitorGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("system")
final class MonitoringTest {
  @AutoClose private final MonitoredNode node = new MonitoredNode();

  MonitoringTest() throws IOException {}

  @Test
  void callsAreCountedByApiMethodAndCodeOverGrpcAndJson() throws Exception {
    KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(node.anonymous());
    var _ = keys.put(PutRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1000])).build());
    assertThatThrownBy(() -> keys.put(PutRequest.getDefaultInstance()))
        .hasMessageContaining("key is not provided");
    assertThat(node.post("/v3/kv/put", "", "{\"key\":\"YQ==\"}")).isEqualTo(200);

    Scrape scrape = node.scrape();
    assertThat(scrape.sum("trivet_requests_total", "api=kv")).isEqualTo(3);
    assertThat(scrape.sum("trivet_request_duration_seconds_count", "api=kv")).isEqualTo(3);
    assertThat(scrape.sum("trivet_request_errors_total")).isZero();
    assertThat(scrape.sum("trivet_received_bytes_total", "api=kv")).isEqualTo(1003 + 3);
    String handled = "grpc_server_handled_total";
    assertThat(scrape.sum(handled, "grpc_method=Put", "grpc_code=OK")).isEqualTo(2);
    assertThat(scrape.sum(handled, "grpc_method=Put", "grpc_code=InvalidArgument")).isEqualTo(1);
  }

  @Test
  void aCancelledWatchIsCountedOnceAndNotTimed() {
    ClientCall<WatchRequest, WatchResponse> call =
        node.anonymous().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    await().atMost(PATIENCE).until(() -> node.scrape().sum("grpc_server_started_total") == 1);

    call.cancel("done", null);

    await().atMost(PATIENCE).until(() -> node.scrape().sum("grpc_server_handled_total") > 0);
    Scrape scrape = node.scrape();
    assertThat(scrape.sum("grpc_server_handled_total", "grpc_code=Canceled")).isEqualTo(1);
    assertThat(scrape.sum("trivet_requests_total", "api=watch")).isEqualTo(1);
    assertThat(scrape.sum("trivet_request_duration_seconds_count")).isZero();
  }

  @Test
  void namesAreLimitedAndHiddenOnceAuthenticationIsOn() {
    for (int i = 0; i < 101; i++) {
      create(node.anonymous(), "vol-" + i, i == 100 ? 1 << 20 : 0);
    }
    use(node.anonymous(), "vol-7");
    assertThatThrownBy(() ->
            BlobsGrpc.newBlockingStub(node.anonymous())
                .listBlobs(ListBlobsRequest.newBuilder().setBucket("invented").build()))
        .hasMessageContaining("NOT_FOUND");

    Scrape open = node.scrape();
    assertThat(open.sum("trivet_volume_inodes")).isEqualTo(100);
    assertThat(open.text()).doesNotContain("vol-100", "invented");
    assertThat(open.sum("trivet_volume_requests_total", "volume=vol-7")).isEqualTo(1);
    assertThat(open.sum("trivet_volume_mounted", "volume=vol-7")).isEqualTo(1);

    node.enableAuthentication();

    Scrape guarded = node.scrape();
    assertThat(guarded.text()).doesNotContain("vol-", "alice");
    assertThat(guarded.sum("trivet_volumes")).isEqualTo(101);
    assertThat(guarded.sum("trivet_quota_max_used_ratio", "kind=volume")).isEqualTo(1.0 / 2048);
  }

  @Test
  void theHistoryShowsUsersOnlyTheirOwnVolumes() {
    node.enableAuthentication();
    Channel root = node.as("root");
    Channel alice = node.as("alice");
    TestUsers.grant(root, "alice", StorageRoles.VOLUME_CREATOR);
    create(root, "roots", 0);
    create(alice, "alices", 0);
    use(root, "roots");
    use(alice, "alices");

    await().atMost(PATIENCE).until(() -> volumesIn(root).equals(Set.of("roots", "alices")));
    assertThat(volumesIn(alice)).containsExactly("alices");
    assertThatThrownBy(() -> volumesIn(node.anonymous()))
        .hasMessageContaining("user name is empty");
    assertThatThrownBy(() ->
            MonitorGrpc.newBlockingStub(alice)
                .getDiagnostics(GetDiagnosticsRequest.getDefaultInstance()))
        .hasMessageContaining("permission denied");
  }

  private static Set<String> volumesIn(Channel channel) {
    return MonitorGrpc.newBlockingStub(channel)
        .getHistory(GetHistoryRequest.getDefaultInstance())
        .getNodes(0)
        .getSamplesList()
        .stream()
        .flatMap(sample -> sample.getVolumesList().stream())
        .filter(activity -> activity.getRequestsPerSecond() > 0 && activity.getP99Seconds() > 0)
        .map(Activity::getName)
        .collect(Collectors.toSet());
  }

  private static void create(Channel channel, String volume, long quotaBytes) {
    var _ =
        VolumesGrpc.newBlockingStub(channel)
            .createVolume(
                CreateVolumeRequest.newBuilder().setName(volume).setQuotaBytes(quotaBytes).build());
  }

  private static void use(Channel channel, String volume) {
    VolumesGrpc.VolumesBlockingStub volumes = VolumesGrpc.newBlockingStub(channel);
    long session =
        volumes
            .openSession(
                OpenSessionRequest.newBuilder()
                    .setVolume(volume)
                    .setHolder("test")
                    .setTtlMillis(60_000)
                    .build())
            .getSession()
            .getSessionId();
    var _ =
        volumes.getAttributes(
            GetAttributesRequest.newBuilder().setSessionId(session).setInode(1).build());
  }
}
