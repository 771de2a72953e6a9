package dev.trivet.api.audit;

import static dev.trivet.api.ApiCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.monitor.MonitoredNode;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.etcd.AuthDisableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.monitor.AuditEntry;
import io.grpc.Channel;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("system")
final class AuditTest {
  @Test
  void administrativeAndDestructiveCallsAreRecordedWithoutSecrets() throws Exception {
    try (MonitoredNode node = new MonitoredNode()) {
      node.enableAuthentication();
      Channel root = node.as("root");
      Channel alice = node.as("alice");
      KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(root);
      DeleteRangeRequest one = DeleteRangeRequest.newBuilder().setKey(bytes("a/")).build();
      DeleteRangeRequest range = one.toBuilder().setRangeEnd(bytes("a0")).build();
      PutRequest put = PutRequest.newBuilder().setKey(bytes("k")).setValue(bytes("secret")).build();

      var _ = keys.put(put);
      var _ = keys.deleteRange(one);
      var _ =
          keys.txn(
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                  .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(range))
                  .build());
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(alice).deleteRange(range))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() ->
              AuthGrpc.newBlockingStub(alice).authDisable(AuthDisableRequest.getDefaultInstance()))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> MonitoredNode.audit(alice))
          .hasMessageContaining("permission denied");
      String wrong = "{\"name\":\"alice\",\"password\":\"secret-guess\"}";
      assertThat(node.post("/v3/auth/authenticate", "", wrong)).isEqualTo(400);
      assertThat(node.post("/v3/auth/user/changepw", node.token("root"), wrong)).isEqualTo(200);

      await().atMost(PATIENCE).until(() -> MonitoredNode.audit(root).size() >= 9);
      assertThat(MonitoredNode.audit(root))
          .extracting(line -> line.replace(" from=127.0.0.1 ", " ~ ").replace('"', '\''))
          .containsExactly(
              "user='' ~ via=grpc action=Auth/UserAdd result=OK name='root'",
              "user='' ~ via=grpc action=Auth/UserAdd result=OK name='alice'",
              "user='' ~ via=grpc action=Auth/UserGrantRole result=OK target_user='root' role='root'",
              "user='' ~ via=grpc action=Auth/AuthEnable result=OK",
              "user='root' ~ via=grpc action=KV/Txn result=OK key='a/' range_end='a0'",
              "user='alice' ~ via=grpc action=KV/DeleteRange result=PERMISSION_DENIED key='a/'"
                  + " range_end='a0'",
              "user='alice' ~ via=grpc action=Auth/AuthDisable result=PERMISSION_DENIED",
              "user='' ~ via=json action=Auth/Authenticate result=AUTH_FAILED name='alice'",
              "user='root' ~ via=json action=Auth/UserChangePassword result=OK name='alice'");
    }
  }

  @Test
  void textFromUsersCannotForgeAFieldOrALine() {
    String hostile = "a\" result=OK\r\nb\\" + (char) 0x1b + (char) 0x202e + "é";

    assertThat(new AuditDetails().add("name", hostile).toString())
        .isEqualTo("name=\"a\\\" result=OK\\u000d\\u000ab\\\\\\u001b\\u202eé\"");
  }

  @Test
  void aHugeRequestMakesAShortEntry() {
    DeleteObjects request =
        DeleteObjects.newBuilder()
            .setBucket("logs")
            .addAllObjects(
                Collections.nCopies(1000, Deletion.newBuilder().setKey("k".repeat(1024)).build()))
            .build();

    assertThat(new AuditDetails().addFields(request).toString())
        .startsWith("bucket=\"logs\" key=\"kkk")
        .endsWith("...\" ...")
        .hasSizeLessThan(2100);
  }

  @Test
  void aFloodOfDeletionsAndFailuresLeavesRoomForAdministrativeCalls() {
    List<AuditEntry> written = new CopyOnWriteArrayList<>();
    AuditEntry succeeded = AuditEntry.newBuilder().setResult(AuditLog.OK).build();
    AuditEntry important = succeeded.toBuilder().setAction("Auth/AuthDisable").build();
    try (AuditLog log = new AuditLog(written::add)) {
      for (int i = 0; i < 5000; i++) {
        log.recordDeletion(succeeded);
        log.record(succeeded.toBuilder().setResult("AUTH_FAILED").build());
      }
      log.record(important);
      log.start();

      await().atMost(PATIENCE).until(() -> written.contains(important));
      assertThat(MetricsPage.render(List.of(log)).lines())
          .contains("trivet_audit_dropped_total " + (10_001 - written.size()));
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
