package dev.trivet.replicate.server;

import static java.util.Objects.requireNonNull;

import dev.trivet.peer.Member;
import dev.trivet.proto.log.Batch;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.log.EntryFormat;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/** One real node, the first of three founders. The test plays the other two. */
final class PlayedPeers implements AutoCloseable {
  static final Duration NO_ELECTION = Duration.ofHours(1);
  static final long NOTHING = RaftLog.INVALID_LOG_INDEX;

  final Cluster cluster;
  final List<Member> founders;
  private final Path directory;
  private final Duration electionMax;
  private @Nullable Node node;

  PlayedPeers(Path directory, Duration electionMax) throws IOException {
    this.directory = directory;
    this.electionMax = electionMax;
    this.cluster = new Cluster(directory, Cluster.PACE);
    this.founders = cluster.members(3);
    cluster.founders.addAll(founders);
    start();
  }

  Node node() {
    return requireNonNull(node);
  }

  RaftLog log() {
    return node().division().getRaftLog();
  }

  /** The directory of the segments. */
  Path current() throws IOException {
    return RaftFiles.logs(cluster.folderOf(founders.getFirst())).getFirst();
  }

  void start() throws IOException {
    node =
        new Node(
            cluster.folderOf(founders.getFirst()),
            founders.getFirst(),
            founders,
            Cluster.PACE,
            electionMax);
    cluster.nodes.add(node);
  }

  void stop() throws IOException {
    cluster.stop(node());
  }

  void restart() throws IOException {
    stop();
    start();
  }

  /** The two played founders take turns. */
  Member leaderOf(long term) {
    return founders.get(1 + (int) (term % 2));
  }

  /** Sends entries on a stream of their own, and waits for the response. */
  AppendEntriesReplyProto append(
      long term, @Nullable TermIndex previous, long commit, LogEntryProto... entries)
      throws Exception {
    return Cluster.get(send(term, previous, commit, entries));
  }

  CompletableFuture<AppendEntriesReplyProto> send(
      long term, @Nullable TermIndex previous, long commit, LogEntryProto... entries) {
    var request =
        LeaderMessages.from(leaderOf(term), node().self, term)
            .setLeaderCommit(commit)
            .addAllEntries(List.of(entries));
    if (previous != null) {
      request.setPreviousLog(previous.toProto());
    }
    CompletableFuture<AppendEntriesReplyProto> response = new CompletableFuture<>();
    service()
        .append(observer(response, AppendEntriesReplyProto::parseFrom))
        .onNext(LeaderMessages.frame(request.build()));
    return response;
  }

  boolean votesFor(Member candidate, long term, TermIndex lastEntry) throws IOException {
    return node()
        .division()
        .getRaftServer()
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(
                    LeaderMessages.from(candidate, node().self, term).getServerRequest())
                .setCandidateTerm(term)
                .setCandidateLastEntry(lastEntry.toProto())
                .build())
        .getServerReply()
        .getSuccess();
  }

  /** The chunks of a snapshot of an empty store, one for each file. */
  List<InstallSnapshotRequestProto> snapshot(long term, TermIndex last, LogEntryProto members)
      throws IOException {
    String id = UUID.randomUUID().toString();
    LogPosition position = new LogPosition(last.getTerm(), last.getIndex());
    Path checkpoint =
        Files.createDirectory(directory.resolve(id)).resolve(SnapshotDirectories.nameOf(position));
    try (Store store = Store.open(checkpoint.resolveSibling("store"), StoreOptions.DEFAULT)) {
      var _ = new StateMachine(store, _ -> false).apply(position, 1, List.of());
      var _ = store.checkpoint(checkpoint);
    }
    List<InstallSnapshotRequestProto> chunks = new ArrayList<>();
    try (Stream<Path> listed = Files.list(checkpoint)) {
      List<Path> files = listed.sorted().toList();
      for (Path file : files) {
        chunks.add(
            InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(
                    LeaderMessages.from(leaderOf(term), node().self, term).getServerRequest())
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(members.toBuilder().clearTerm())
                .setSnapshotChunk(
                    SnapshotChunkProto.newBuilder()
                        .setRequestId(id)
                        .setRequestIndex(chunks.size())
                        .setTermIndex(last.toProto())
                        .setDone(chunks.size() + 1 == files.size())
                        .addFileChunks(chunk(file)))
                .build());
      }
    }
    return chunks;
  }

  private static FileChunkProto chunk(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    return FileChunkProto.newBuilder()
        .setFilename("sm/" + file.subpath(file.getNameCount() - 2, file.getNameCount()))
        .setData(ByteString.copyFrom(bytes))
        .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(bytes)))
        .setDone(true)
        .build();
  }

  /** Returns the result of the last chunk. */
  InstallSnapshotResult install(List<InstallSnapshotRequestProto> chunks) throws Exception {
    InstallSnapshotResult result = InstallSnapshotResult.UNRECOGNIZED;
    for (InstallSnapshotRequestProto chunk : chunks) {
      CompletableFuture<InstallSnapshotReplyProto> response = new CompletableFuture<>();
      service()
          .installSnapshot(observer(response, InstallSnapshotReplyProto::parseFrom))
          .onNext(
              AppendFrame.newBuilder()
                  .setContent(com.google.protobuf.ByteString.copyFrom(chunk.toByteArray()))
                  .build());
      result = Cluster.get(response).getResult();
    }
    return result;
  }

  static TermIndex at(long term, long index) {
    return TermIndex.valueOf(term, index);
  }

  /** An entry without commands, which can be applied. */
  static LogEntryProto entry(long term, long index) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.emptyClientId().toByteString())
                .setCallId(index)
                .setLogData(
                    ByteString.copyFrom(
                        EntryFormat.encode(Batch.newBuilder().setTimeMillis(1).build()))))
        .build();
  }

  static LogEntryProto voters(long term, long index, List<Member> voters) {
    return members(term, index, RaftConfigurationProto.newBuilder().addAllPeers(peers(voters)));
  }

  static LogEntryProto members(long term, long index, RaftConfigurationProto.Builder members) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(members)
        .build();
  }

  static List<RaftPeerProto> peers(List<Member> members) {
    return members.stream().map(member -> RaftPeers.peer(member).getRaftPeerProto()).toList();
  }

  private PeersImplBase service() {
    return (PeersImplBase) node().replica.peerService();
  }

  private interface Parser<T> {
    T parse(byte[] bytes) throws IOException;
  }

  private static <T> StreamObserver<AppendFrame> observer(
      CompletableFuture<T> response, Parser<T> parser) {
    return new StreamObserver<>() {
      @Override
      public void onNext(AppendFrame frame) {
        try {
          response.complete(parser.parse(frame.getContent().toByteArray()));
        } catch (IOException e) {
          response.completeExceptionally(e);
        }
      }

      @Override
      public void onError(Throwable failure) {
        response.completeExceptionally(failure);
      }

      @Override
      public void onCompleted() {}
    };
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
