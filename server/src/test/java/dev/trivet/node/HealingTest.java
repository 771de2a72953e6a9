package dev.trivet.node;

import static dev.trivet.node.StoredSamples.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.SettingsGrpc;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.ScrubGrpc;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Five nodes, of which one has no room for moves, and one is lost with its alarms raised. */
@Timeout(600)
@Tag("system")
final class HealingTest {
  private static final List<String> BLOBS =
      IntStream.range(0, 60).mapToObj(i -> "blob-" + i).toList();

  @TempDir Path directory = Path.of("");
  private final Map<String, SpaceLimits> limits = new HashMap<>();

  @Test
  void theMembersWithRoomTakeOverAndTheLostOneBlocksNothing() throws Exception {
    try (InProcessCluster cluster =
        new InProcessCluster(
            directory,
            3,
            options -> options.with(limits.getOrDefault(options.name(), SpaceLimits.DEFAULT)))) {
      Channel channel = cluster.channel("n1");
      StoredSamples samples = new StoredSamples(channel);
      samples.createBucket();
      BLOBS.forEach(samples::putBlob);
      // Extents stop at nine eighths of the reserve, and keys only at the reserve.
      limits.put("n5", new SpaceLimits(0, directory.toFile().getUsableSpace() / 9 * 8));
      add(cluster, "n4");
      add(cluster, "n5");
      patiently().until(() -> layout(channel), layout -> layout.getMovesLeft() == 0);
      assertThat(layout(channel).getMembers(3).getHeldBytes()).isPositive();

      cluster.stop("n4");
      raiseAlarms(channel, layout(channel).getMembers(3).getMember().getMemberId());
      var keys = KVGrpc.newBlockingStub(channel);
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
      assertThatThrownBy(() -> keys.put(put)).hasMessageContaining("corrupt cluster");
      var _ =
          SettingsGrpc.newBlockingStub(channel)
              .changeSettings(ClusterSettings.newBuilder().setHealAfterMillis(3000).build());

      patiently()
          .until(
              () -> layout(channel),
              layout -> layout.getMembers(3).getPartitions() == 0 && layout.getMovesLeft() == 0);
      patiently().until(() -> keys.put(put).hasHeader());
      var scrub = ScrubGrpc.newBlockingStub(channel);
      var _ = scrub.startScrub(StartScrubRequest.getDefaultInstance());
      ScrubStatus checked =
          patiently()
              .until(
                  () -> scrub.getScrub(GetScrubRequest.getDefaultInstance()),
                  status -> status.getVerdict() == ScrubStatus.Verdict.CLEAN);
      assertThat(checked.getMembersList().stream().mapToLong(ScrubReport::getCheckedExtents).sum())
          .isEqualTo(3L * BLOBS.size());
    }
  }

  private static void add(InProcessCluster cluster, String name) {
    cluster.start(name);
    AddStorageMemberRequest request = AddStorageMemberRequest.newBuilder().setName(name).build();
    var admin = AdminGrpc.newBlockingStub(cluster.channel("n1"));
    patiently().until(() -> admin.addStorageMember(request).getMembersCount() > 3);
  }

  private static void raiseAlarms(Channel channel, long member) {
    for (AlarmType type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                      .setMemberID(member)
                      .setAlarm(type)
                      .build());
    }
  }

  private static LayoutStatus layout(Channel channel) {
    return AdminGrpc.newBlockingStub(channel)
        .status(ClusterStatusRequest.getDefaultInstance())
        .getLayout();
  }
}
