package dev.trivet.api.monitor;

import static dev.trivet.api.ApiCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.monitor.GetEventsRequest;
import dev.trivet.proto.monitor.GetHistoryRequest;
import dev.trivet.proto.monitor.MonitorGrpc;
import dev.trivet.proto.monitor.NodeHistory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
@Tag("system")
final class ClusterEventsTest {
  @Test
  void alarmsElectionsAndLostMembersAreReportedEvenWithoutAQuorum() throws Exception {
    try (ApiCluster cluster = new ApiCluster()) {
      ApiNode first = cluster.leader();
      ApiNode observer = cluster.follower(0);
      ApiNode other = cluster.follower(1);
      var _ =
          cluster.whenLed(() ->
              MaintenanceGrpc.newBlockingStub(first.channel)
                  .alarm(
                      AlarmRequest.newBuilder()
                          .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                          .setAlarm(AlarmType.CORRUPT)
                          .setMemberID(other.self.id())
                          .build()));
      awaitEvent(observer, "the CORRUPT alarm of " + other.self.name() + " was raised");
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(MonitoredNode.audit(observer.channel))
                  .anyMatch(line -> line.contains("action=Maintenance/Alarm result=OK")));

      cluster.stop(first);
      await().atMost(PATIENCE).until(() -> observer.isLeader() || other.isLeader());
      awaitEvent(observer, "is the leader in term " + cluster.leader().replica.leadership().term());
      awaitEvent(observer, first.self.name() + " does not respond");
      cluster.stop(other);

      awaitEvent(observer, other.self.name() + " does not respond");
      await()
          .atMost(PATIENCE)
          .until(() -> Scrape.of(observer.self.clientAddress()).sum("trivet_has_leader") == 0);
      assertThatThrownBy(() ->
              KVGrpc.newBlockingStub(observer.channel)
                  .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build()))
          .hasMessageContaining("no leader");
      awaitEvent(observer, "there is no leader");
      Scrape scrape = Scrape.of(observer.self.clientAddress());
      assertThat(scrape.text())
          .contains("trivet_member_up{member=\"" + other.self.name() + "\"} 0");
      assertThat(scrape.sum("trivet_alarms", "alarm=CORRUPT")).isEqualTo(1);
      assertThat(scrape.sum("trivet_request_errors_total", "api=kv")).isEqualTo(1);
      assertThat(scrape.sum("etcd_server_proposals_failed_total")).isEqualTo(1);
      assertThat(scrape.sum("etcd_server_leader_changes_seen_total")).isGreaterThanOrEqualTo(2);
      assertThat(
              MonitorGrpc.newBlockingStub(observer.channel)
                  .getHistory(GetHistoryRequest.getDefaultInstance())
                  .getNodesList())
          .extracting(NodeHistory::getNode)
          .containsExactly(observer.self.name());
    }
  }

  private static void awaitEvent(ApiNode node, String text) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(
                    MonitorGrpc.newBlockingStub(node.channel)
                        .getEvents(GetEventsRequest.getDefaultInstance())
                        .getEventsList())
                .anyMatch(event -> event.getText().endsWith(text)));
  }
}
