package dev.trivet.frames;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.client.TrivetClient;
import dev.trivet.files.data.DataPath;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.layout.CreateLayout;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A mount's data path against four nodes, each of which lacks a quarter of the partitions. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("system")
final class HolderReadsIT {
  private static final int EXTENTS = 48;
  private static final int EXTENT_BYTES = 1000;
  private static final long SESSION = 1;

  private final byte[] content = new byte[EXTENTS * EXTENT_BYTES];

  @Test
  void aReadIsSplitAmongTheHoldersAndSurvivesTheLossOfOne() throws Exception {
    try (ApiCluster cluster = new ApiCluster(Collections.nCopies(4, TokenKind.SIMPLE));
        TrivetClient client = TestClients.connect(List.of(cluster.leader().self.clientAddress()));
        HttpClient http = HttpClient.newHttpClient()) {
      spread(cluster);
      DataPath data = new DataPath(client.channel(), SESSION, () -> true);
      long inode = writeFile(client, data);

      List<ApiNode> serving =
          await()
              .until(
                  () -> {
                    check(data, inode);
                    return cluster.nodes.stream()
                        .filter(node -> hasServedExtents(http, node))
                        .toList();
                  },
                  nodes -> nodes.size() > 1);
      check(data, inode);

      cluster.stop(serving.stream().filter(node -> !node.isLeader()).findAny().orElseThrow());
      await()
          .ignoreException(StatusRuntimeException.class)
          .until(() -> {
            check(data, inode);
            return true;
          });
    }
  }

  private static void spread(ApiCluster cluster) {
    commit(cluster, List.of(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)));
    List<UpdateMember> members =
        cluster.nodes.stream()
            .map(node ->
                UpdateMember.newBuilder()
                    .setName(node.self.name())
                    .setMemberId(node.self.id())
                    .build())
            .toList();
    change(
        cluster,
        LayoutCommand.newBuilder()
            .setCreate(CreateLayout.newBuilder().addAllMembers(members.subList(0, 3))));
    change(cluster, LayoutCommand.newBuilder().setUpdateMember(members.get(3)));
    LayoutCommand.Builder begin = LayoutCommand.newBuilder();
    List<Command> finishes = new ArrayList<>();
    for (int partition = 0; partition < 192; partition++) {
      begin
          .getBeginMovesBuilder()
          .addMovesBuilder()
          .setPartition(partition)
          .setOutgoing("n" + partition / 64)
          .setIncoming("n3");
      Command.Builder finish = Command.newBuilder();
      finish
          .getLayoutBuilder()
          .getFinishMoveBuilder()
          .setPartition(partition)
          .setEpoch(2)
          .setMemberId(members.get(3).getMemberId());
      finishes.add(finish.build());
    }
    change(cluster, begin);
    change(cluster, LayoutCommand.newBuilder().setFenceEpoch(2));
    commit(cluster, finishes);
    for (ApiNode node : cluster.nodes) {
      await()
          .until(() ->
              LongStream.range(0, 256)
                      .mapToObj(partition -> new ExtentId(partition << 56, 0))
                      .filter(node.extents.share())
                      .count()
                  == 192);
    }
  }

  private static void change(ApiCluster cluster, LayoutCommand.Builder command) {
    commit(cluster, List.of(Command.newBuilder().setLayout(command).build()));
  }

  /** Retries after a change of leader. */
  private static void commit(ApiCluster cluster, List<Command> commands) {
    await()
        .ignoreException(CompletionException.class)
        .untilAsserted(() ->
            commands.stream()
                .map(cluster.leader().replica::propose)
                .toList()
                .forEach(CompletableFuture::join));
  }

  private long writeFile(TrivetClient client, DataPath data) throws Exception {
    new SplittableRandom(1).nextBytes(content);
    var stub = VolumesGrpc.newBlockingStub(client.channel());
    var _ = client.volumes().create(CreateVolumeRequest.newBuilder().setName("data").build());
    data.renewed(
        stub.openSession(
                OpenSessionRequest.newBuilder()
                    .setVolume("data")
                    .setSessionId(SESSION)
                    .setTtlMillis(600_000)
                    .build())
            .getLogIndex());
    MutateRequest.Builder request = MutateRequest.newBuilder().setSessionId(SESSION);
    request
        .addOperationsBuilder()
        .getMakeNodeBuilder()
        .setParent(1)
        .setName(ByteString.copyFromUtf8("file"))
        .setMode(0100644);
    long inode = stub.mutate(request.build()).getResults(0).getAttributes().getInode();
    request.clearOperations();
    for (int at = 0; at < content.length; at += EXTENT_BYTES) {
      WriteExtentResponse upload = data.upload(List.of(ByteBuffer.wrap(content, at, EXTENT_BYTES)));
      request
          .setUploadBeganMillis(upload.getUploadBeganMillis())
          .addOperationsBuilder()
          .getWriteBuilder()
          .setInode(inode)
          .addSlicesBuilder()
          .setOffset(at)
          .setLength(EXTENT_BYTES)
          .getExtentBuilder()
          .setExtentId(upload.getExtent().getId());
    }
    data.mutated(request.build(), stub.mutate(request.build()).getLogIndex());
    return inode;
  }

  private void check(DataPath data, long inode) {
    ByteBuffer target = ByteBuffer.allocateDirect(content.length - 20);
    data.read(inode, 10, target);
    assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(content, 10, content.length - 20));
  }

  private static boolean hasServedExtents(HttpClient http, ApiNode node) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + node.self.clientAddress() + "/metrics"))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .join()
        .body()
        .lines()
        .anyMatch(line -> line.matches(".*read_extents.*} [1-9].*"));
  }
}
