package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.JobExtents;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Imports and restores in a cluster whose layout rejects the extents of earlier epochs. */
@Timeout(300)
@Tag("system")
final class FencedUploadsIT {
  private final ApiCluster cluster = new ApiCluster();
  private final TrivetClient client =
      TestClients.connect(List.of(cluster.leader().self.clientAddress()));

  FencedUploadsIT() throws IOException {
    commit(FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    cluster.close();
  }

  @Test
  void anImportRepeatsAnUploadThatWasFencedBeforeItsCommit() {
    ByteString content = ByteString.copyFromUtf8("0123456789".repeat(20_000));
    var _ = client.volumes().create("data", 0, false);
    AtomicInteger uploads = new AtomicInteger();
    ClientInterceptor fencing =
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            if (method.equals(VolumesGrpc.getWriteExtentMethod())) {
              uploads.incrementAndGet();
            } else if (method.equals(VolumesGrpc.getMutateMethod()) && uploads.get() > 0) {
              createLayoutAndFence();
            }
            return next.newCall(method, options);
          }
        };

    try (FileSession session =
        FileSession.open(ClientInterceptors.intercept(client.channel(), fencing), "data", "test")) {
      CommandBatch batch = new CommandBatch(session);
      long inode = batch.newInode();
      Operation.Builder create = Operation.newBuilder();
      create
          .getMakeNodeBuilder()
          .setInode(inode)
          .setParent(FileSession.ROOT)
          .setName(ByteString.copyFromUtf8("file"))
          .setMode(0100644);
      batch.add(create);
      batch.write(inode, 0, content);
      batch.flush();

      assertThat(uploads).hasValueGreaterThan(1);
      assertThat(session.read(inode, 0, content.size())).isEqualTo(content);
    }
  }

  @Test
  void aRestoreCanReferToAnExtentThatItsBackupLacks() {
    createLayoutAndFence();
    var backups = BackupsGrpc.newBlockingStub(client.channel());
    RestoreStep.Builder begin = RestoreStep.newBuilder();
    begin.getBeginBuilder().setKind(Section.Kind.VOLUME).setName("restored");
    long job = cluster.whenLed(() -> backups.restore(begin.build())).getId();
    ByteString source = new ExtentId(1, 2).toByteString();
    RestoreStep.Builder lost = RestoreStep.newBuilder().setJob(job);
    lost.getAddExtentBuilder().setSourceId(source).getExtentBuilder().setSizeBytes(1000);

    var _ = cluster.whenLed(() -> backups.restore(lost.build()));

    JobExtents needed = JobExtents.newBuilder().setJob(job).addSourceIds(source).build();
    assertThat(cluster.whenLed(() -> backups.findMissing(needed)).getSourceIdsList()).isEmpty();
  }

  /** Idempotent. */
  private void createLayoutAndFence() {
    Command.Builder create = Command.newBuilder();
    for (ApiNode node : cluster.nodes) {
      create
          .getLayoutBuilder()
          .getCreateBuilder()
          .addMembersBuilder()
          .setName(node.self.name())
          .setMemberId(node.self.id());
    }
    commit(create.build());
    commit(Command.newBuilder().setLayout(LayoutCommand.newBuilder().setFenceEpoch(1)).build());
  }

  /** Returns once all nodes have applied the command. */
  private void commit(Command command) {
    await()
        .ignoreException(CompletionException.class)
        .untilAsserted(() -> {
          assertThat(cluster.leader().replica.propose(command).join().outcome().hasRefusal())
              .isFalse();
          cluster.nodes.forEach(node -> node.replica.readBarrier().join());
        });
  }
}
