package dev.trivet.api.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmRequest.AlarmAction;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserChangePasswordRequest;
import dev.trivet.proto.etcd.CampaignRequest;
import dev.trivet.proto.etcd.ElectionGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseLeasesRequest;
import dev.trivet.proto.etcd.LockGrpc;
import dev.trivet.proto.etcd.LockRequest;
import dev.trivet.proto.etcd.LockResponse;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.etcd.RangeRequest;
import io.grpc.Channel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What users other than root may do in addition to reading and writing keys. */
@Timeout(120)
@ExtendWith(GuardedCluster.Shared.class)
@Tag("system")
final class OrdinaryUsersTest {
  private static final String NOBODY = "INVALID_ARGUMENT: etcdserver: user name is empty";

  private final GuardedCluster cluster;

  OrdinaryUsersTest(GuardedCluster cluster) {
    this.cluster = cluster;
  }

  @ParameterizedTest
  @EnumSource(names = {"ACTIVATE", "DEACTIVATE"})
  void onlyRootRaisesAndLowersAlarms(AlarmAction action) {
    String name = "alarms " + action;
    cluster.addUser(name);
    AlarmRequest request =
        AlarmRequest.newBuilder().setAction(action).setAlarm(AlarmType.NOSPACE).build();

    AdvisoriesTest.assertDenied(() ->
        MaintenanceGrpc.newBlockingStub(GuardedCluster.as(cluster.nodes.leader(), name))
            .alarm(request));
  }

  @Test
  void aLockNeedsReadingAndWritingUnderItsName() {
    LockRequest request = LockRequest.newBuilder().setName(bytes("locks/a")).build();

    assertThatThrownBy(() -> LockGrpc.newBlockingStub(anonymous()).lock(request))
        .hasMessage(NOBODY);
    AdvisoriesTest.assertDenied(
        () -> LockGrpc.newBlockingStub(userOf("lockless", "others/")).lock(request));
    assertThat(
            LockGrpc.newBlockingStub(userOf("locker", "locks/"))
                .lock(request)
                .getKey()
                .toStringUtf8())
        .startsWith("locks/a/");
  }

  @Test
  void aLockThatIsRejectedLeavesNoLeaseBehind() {
    LockRequest request = LockRequest.newBuilder().setName(bytes("locks/b")).build();
    Channel user = userOf("leaseless", "others/");
    int before = leases();

    AdvisoriesTest.assertDenied(() -> LockGrpc.newBlockingStub(user).lock(request));

    assertThat(leases()).isEqualTo(before);
  }

  private int leases() {
    return LeaseGrpc.newBlockingStub(GuardedCluster.as(cluster.nodes.leader(), "root"))
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesCount();
  }

  @Test
  void aCancelledLockWaiterLeavesNoKeyEvenIfItsTokenHasExpired() {
    LockRequest request = LockRequest.newBuilder().setName(bytes("locks/c")).build();
    var _ = LockGrpc.newBlockingStub(cluster.root).lock(request);
    Channel user = userOf("impatient", "locks/");
    long lease =
        LeaseGrpc.newBlockingStub(user)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
            .getID();
    ListenableFuture<LockResponse> waiting =
        LockGrpc.newFutureStub(user).lock(request.toBuilder().setLease(lease).build());
    awaitPlaces("locks/c", 2);

    var _ =
        AuthGrpc.newBlockingStub(cluster.root)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("impatient")
                    .setPassword("changed")
                    .build());
    waiting.cancel(true);

    awaitPlaces("locks/c", 1);
  }

  /** Waits until so many stand in the line for a lock. */
  private void awaitPlaces(String lock, int count) {
    RangeRequest places =
        RangeRequest.newBuilder().setKey(bytes(lock + "/")).setRangeEnd(bytes(lock + "0")).build();
    KVGrpc.KVBlockingStub root = KVGrpc.newBlockingStub(cluster.root);
    await().atMost(ApiCluster.PATIENCE).until(() -> root.range(places).getCount() == count);
  }

  @Test
  void aCampaignNeedsReadingAndWritingUnderItsName() {
    CampaignRequest request = CampaignRequest.newBuilder().setName(bytes("elections/a")).build();

    assertThatThrownBy(() -> ElectionGrpc.newBlockingStub(anonymous()).campaign(request))
        .hasMessage(NOBODY);
    AdvisoriesTest.assertDenied(
        () -> ElectionGrpc.newBlockingStub(userOf("voteless", "others/")).campaign(request));
    assertThat(
            ElectionGrpc.newBlockingStub(userOf("candidate", "elections/"))
                .campaign(request)
                .getLeader()
                .getKey()
                .toStringUtf8())
        .startsWith("elections/a/");
  }

  private Channel anonymous() {
    return cluster.nodes.leader().channel;
  }

  /** A new user who may read and write what begins with {@code folder}, which ends in a slash. */
  private Channel userOf(String name, String folder) {
    cluster.addUser(name);
    cluster.grant(name, Permission.Type.READWRITE, folder, folder.replace('/', '0'));
    return GuardedCluster.as(cluster.nodes.follower(0), name);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
