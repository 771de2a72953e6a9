package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.Inbox;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc.PeersImplBase;
import dev.trivet.replicate.ratis.RaftPeers;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FirstEntryTest {
  private static final long NOTHING = -1;

  @TempDir Path folder;

  /** The initial members that would lead are not running; the test acts as them. */
  @Test
  void anInitialMemberReplacesTheFirstEntryOfADeposedLeaderWithItsSuccessors() throws Exception {
    try (Cluster cluster = new Cluster(folder, Cluster.PACE)) {
      cluster.founders.addAll(cluster.members(3));
      Node follower = cluster.start(cluster.founders.getFirst());
      Member first = cluster.founders.get(1);
      Member next = cluster.founders.get(2);
      Inbox<AppendFrame> answers = new Inbox<>();
      StreamObserver<AppendFrame> stream =
          ((PeersImplBase) follower.replica.peerService()).append(answers);

      stream.onNext(message(cluster, first, 1, NOTHING, true));
      assertThat(answers.awaitCount(1))
          .extracting(FirstEntryTest::result)
          .containsOnly(AppendResult.SUCCESS);
      stream.onNext(message(cluster, next, 2, 0, false));
      assertThat(answers.awaitCount(2))
          .extracting(FirstEntryTest::result)
          .containsOnly(AppendResult.SUCCESS);
      stream.onNext(message(cluster, next, 2, 0, true));

      assertThat(answers.awaitCount(3))
          .extracting(FirstEntryTest::result)
          .containsOnly(AppendResult.SUCCESS);
    }
  }

  private static AppendFrame message(
      Cluster cluster, Member leader, long term, long committed, boolean hasEntry) {
    var message =
        LeaderMessages.from(leader, cluster.founders.getFirst(), term).setLeaderCommit(committed);
    if (hasEntry) {
      RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
      cluster.founders.forEach(
          founder -> members.addPeers(RaftPeers.peer(founder).getRaftPeerProto()));
      var _ =
          message.addEntries(
              LogEntryProto.newBuilder().setTerm(term).setIndex(0).setConfigurationEntry(members));
    }
    return LeaderMessages.frame(message.build());
  }

  private static AppendResult result(AppendFrame answer) {
    try {
      return AppendEntriesReplyProto.parseFrom(answer.getContent().toByteArray()).getResult();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
