package dev.trivet.replicate.server;

import com.google.protobuf.ByteString;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.replicate.ratis.RaftPeers;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.util.ProtoUtils;

/** A leader's messages, for tests that act as the leader. */
public final class LeaderMessages {
  private LeaderMessages() {}

  /** Without entries, and with nothing committed. */
  public static AppendEntriesRequestProto.Builder from(Member leader, Member follower, long term) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeers.id(leader).toByteString())
                .setReplyId(RaftPeers.id(follower).toByteString())
                .setRaftGroupId(
                    ProtoUtils.toRaftGroupIdProtoBuilder(
                        RaftPeers.group(Node.CLUSTER, List.of()).getGroupId())))
        .setLeaderTerm(term);
  }

  public static AppendFrame frame(AppendEntriesRequestProto request) {
    return AppendFrame.newBuilder().setContent(ByteString.copyFrom(request.toByteArray())).build();
  }
}
