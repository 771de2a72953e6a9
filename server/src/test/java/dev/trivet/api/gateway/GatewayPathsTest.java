package dev.trivet.api.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.ElectionGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LockGrpc;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.WatchGrpc;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Empty services, behind an interceptor that rejects each call with its method's name. */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class GatewayPathsTest {
  private static final List<BindableService> SERVICES =
      List.of(
          new KVGrpc.KVImplBase() {},
          new WatchGrpc.WatchImplBase() {},
          new LeaseGrpc.LeaseImplBase() {},
          new ClusterGrpc.ClusterImplBase() {},
          new MaintenanceGrpc.MaintenanceImplBase() {},
          new AuthGrpc.AuthImplBase() {},
          new LockGrpc.LockImplBase() {},
          new ElectionGrpc.ElectionImplBase() {});
  private static final List<ServerInterceptor> NAMING = List.of(new Naming());

  private final ClientPort port =
      new ClientPort(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          new PortServices(
              SERVICES,
              NAMING,
              JsonGateway.handlers(),
              JsonGateway.conversations(SERVICES, NAMING)));
  private final HttpClient http = HttpClient.newHttpClient();

  private static final class Naming implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      call.close(
          Status.ABORTED.withDescription(call.getMethodDescriptor().getFullMethodName()),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  @BeforeAll
  void start() throws IOException {
    port.start();
  }

  @AfterAll
  void stop() {
    http.close();
    port.close();
  }

  /**
   * Source: the google.api.http annotations in etcd's rpc.proto, v3lock.proto, v3election.proto.
   */
  @ParameterizedTest
  @CsvSource({
    "/v3/kv/range, etcdserverpb.KV/Range",
    "/v3/kv/put, etcdserverpb.KV/Put",
    "/v3/kv/deleterange, etcdserverpb.KV/DeleteRange",
    "/v3/kv/txn, etcdserverpb.KV/Txn",
    "/v3/kv/compaction, etcdserverpb.KV/Compact",
    "/v3/watch, etcdserverpb.Watch/Watch",
    "/v3/lease/grant, etcdserverpb.Lease/LeaseGrant",
    "/v3/lease/revoke, etcdserverpb.Lease/LeaseRevoke",
    "/v3/kv/lease/revoke, etcdserverpb.Lease/LeaseRevoke",
    "/v3/lease/keepalive, etcdserverpb.Lease/LeaseKeepAlive",
    "/v3/lease/timetolive, etcdserverpb.Lease/LeaseTimeToLive",
    "/v3/kv/lease/timetolive, etcdserverpb.Lease/LeaseTimeToLive",
    "/v3/lease/leases, etcdserverpb.Lease/LeaseLeases",
    "/v3/kv/lease/leases, etcdserverpb.Lease/LeaseLeases",
    "/v3/cluster/member/add, etcdserverpb.Cluster/MemberAdd",
    "/v3/cluster/member/remove, etcdserverpb.Cluster/MemberRemove",
    "/v3/cluster/member/update, etcdserverpb.Cluster/MemberUpdate",
    "/v3/cluster/member/list, etcdserverpb.Cluster/MemberList",
    "/v3/cluster/member/promote, etcdserverpb.Cluster/MemberPromote",
    "/v3/maintenance/alarm, etcdserverpb.Maintenance/Alarm",
    "/v3/maintenance/status, etcdserverpb.Maintenance/Status",
    "/v3/maintenance/defragment, etcdserverpb.Maintenance/Defragment",
    "/v3/maintenance/hash, etcdserverpb.Maintenance/Hash",
    "/v3/maintenance/hashkv, etcdserverpb.Maintenance/HashKV",
    "/v3/maintenance/snapshot, etcdserverpb.Maintenance/Snapshot",
    "/v3/maintenance/transfer-leadership, etcdserverpb.Maintenance/MoveLeader",
    "/v3/maintenance/downgrade, etcdserverpb.Maintenance/Downgrade",
    "/v3/auth/enable, etcdserverpb.Auth/AuthEnable",
    "/v3/auth/disable, etcdserverpb.Auth/AuthDisable",
    "/v3/auth/status, etcdserverpb.Auth/AuthStatus",
    "/v3/auth/authenticate, etcdserverpb.Auth/Authenticate",
    "/v3/auth/user/add, etcdserverpb.Auth/UserAdd",
    "/v3/auth/user/get, etcdserverpb.Auth/UserGet",
    "/v3/auth/user/list, etcdserverpb.Auth/UserList",
    "/v3/auth/user/delete, etcdserverpb.Auth/UserDelete",
    "/v3/auth/user/changepw, etcdserverpb.Auth/UserChangePassword",
    "/v3/auth/user/grant, etcdserverpb.Auth/UserGrantRole",
    "/v3/auth/user/revoke, etcdserverpb.Auth/UserRevokeRole",
    "/v3/auth/role/add, etcdserverpb.Auth/RoleAdd",
    "/v3/auth/role/get, etcdserverpb.Auth/RoleGet",
    "/v3/auth/role/list, etcdserverpb.Auth/RoleList",
    "/v3/auth/role/delete, etcdserverpb.Auth/RoleDelete",
    "/v3/auth/role/grant, etcdserverpb.Auth/RoleGrantPermission",
    "/v3/auth/role/revoke, etcdserverpb.Auth/RoleRevokePermission",
    "/v3/lock/lock, v3lockpb.Lock/Lock",
    "/v3/lock/unlock, v3lockpb.Lock/Unlock",
    "/v3/election/campaign, v3electionpb.Election/Campaign",
    "/v3/election/proclaim, v3electionpb.Election/Proclaim",
    "/v3/election/leader, v3electionpb.Election/Leader",
    "/v3/election/observe, v3electionpb.Election/Observe",
    "/v3/election/resign, v3electionpb.Election/Resign",
  })
  void everyPathOfEtcdsGatewayLeadsToItsMethod(String path, String method) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.port() + path))
            .POST(BodyPublishers.ofString("{}"))
            .build();

    String answer = http.send(request, BodyHandlers.ofString()).body();

    assertThat(answer).contains("\"message\":\"" + method + "\"");
  }

  @Test
  void aConnectionIsReusableAfterAResponseThatPrecedesTheEndOfTheBody() throws Exception {
    String head = "POST /v3/lease/keepalive HTTP/1.1\r\nHost: node\r\nContent-Length: 2\r\n\r\n";
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      socket.setSoTimeout(10_000);
      for (int request = 0; request < 3; request++) {
        socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
        StringBuilder answer = new StringBuilder();
        while (!answer.toString().contains("\"message\":\"etcdserverpb.Lease/LeaseKeepAlive\"")) {
          int next = socket.getInputStream().read();
          assertThat(next).as("closed after request %d: %s", request, answer).isNotNegative();
          answer.append((char) next);
        }
        socket.getOutputStream().write("{}".getBytes(StandardCharsets.US_ASCII));
      }
    }
  }
}
