package dev.trivet.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.Inbox;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthStatusRequest;
import dev.trivet.proto.etcd.AuthUserListRequest;
import dev.trivet.proto.etcd.CampaignRequest;
import dev.trivet.proto.etcd.CampaignResponse;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.ElectionGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaderRequest;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseLeasesRequest;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LockGrpc;
import dev.trivet.proto.etcd.LockRequest;
import dev.trivet.proto.etcd.LockResponse;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.ProclaimRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.ResignRequest;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.SnapshotRequest;
import dev.trivet.proto.etcd.UnlockRequest;
import dev.trivet.proto.etcd.WatchCancelRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchProgressRequest;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Every response names its member and term, because clients leave a node whose term is lower than
 * another's.
 */
@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
final class HeadersTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("headers");

  private final ApiNode node;

  HeadersTest(ApiCluster cluster) {
    node = cluster.follower(0);
  }

  @Test
  void responsesAboutLeasesUsersAndMaintenanceReportClusterMemberAndTerm() {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(node.channel);
    AuthGrpc.AuthBlockingStub users = AuthGrpc.newBlockingStub(node.channel);
    MaintenanceGrpc.MaintenanceBlockingStub maintenance =
        MaintenanceGrpc.newBlockingStub(node.channel);
    LeaseGrantResponse lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(9).build());

    assertWhole(
        List.of(
            lease,
            leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()),
            leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease.getID()).build()),
            users.authStatus(AuthStatusRequest.getDefaultInstance()),
            users.userList(AuthUserListRequest.getDefaultInstance()),
            maintenance.alarm(AlarmRequest.getDefaultInstance()),
            ImmutableList.copyOf(maintenance.snapshot(SnapshotRequest.getDefaultInstance()))
                .getFirst()));
  }

  @Test
  void responsesAboutLocksAndElectionsReportClusterMemberAndTerm() {
    LockGrpc.LockBlockingStub locks = LockGrpc.newBlockingStub(node.channel);
    ElectionGrpc.ElectionBlockingStub elections = ElectionGrpc.newBlockingStub(node.channel);
    LockResponse lock = locks.lock(LockRequest.newBuilder().setName(NAME).build());
    // The lock's holder would be the leader of an election with the same name.
    ByteString office = ByteString.copyFromUtf8("headers-election");
    CampaignResponse won = elections.campaign(CampaignRequest.newBuilder().setName(office).build());

    assertWhole(
        List.of(
            lock,
            locks.unlock(UnlockRequest.newBuilder().setKey(lock.getKey()).build()),
            won,
            elections.leader(LeaderRequest.newBuilder().setName(office).build()),
            elections.proclaim(ProclaimRequest.newBuilder().setLeader(won.getLeader()).build()),
            elections.resign(ResignRequest.newBuilder().setLeader(won.getLeader()).build())));
  }

  @Test
  void messagesOfAWatchReportClusterMemberAndTerm() {
    KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(node.channel);
    long revision =
        keys.put(PutRequest.newBuilder().setKey(NAME).build()).getHeader().getRevision();
    Message compacted = keys.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    // The node has applied the compaction then.
    var _ = keys.range(RangeRequest.newBuilder().setKey(NAME).build());
    Inbox<WatchResponse> inbox = new Inbox<>();
    StreamObserver<WatchRequest> stream = WatchGrpc.newStub(node.channel).watch(inbox);

    stream.onNext(watch(0));
    stream.onNext(
        WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.newBuilder()).build());
    inbox.awaitCount(2);
    stream.onNext(
        WatchRequest.newBuilder().setCancelRequest(WatchCancelRequest.newBuilder()).build());
    stream.onNext(watch(1));
    List<WatchResponse> told = inbox.awaitCount(5);
    stream.onCompleted();

    assertThat(told.getLast().getCompactRevision()).isEqualTo(revision);
    assertWhole(List.of(compacted));
    assertWhole(told);
  }

  private static WatchRequest watch(long startRevision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(NAME).setStartRevision(startRevision))
        .build();
  }

  private void assertWhole(List<? extends Message> answers) {
    assertThat(answers)
        .allSatisfy(answer -> {
          ResponseHeader header =
              (ResponseHeader)
                  answer.getField(answer.getDescriptorForType().findFieldByName("header"));
          assertThat(header.getClusterId()).isEqualTo(0xc1);
          assertThat(header.getMemberId()).isEqualTo(node.self.id());
          assertThat(header.getRaftTerm()).isPositive();
        });
  }
}
