package dev.trivet.replicate.search;

import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/** Raft's messages, out of the frames that carry them. */
final class Messages {
  private static final String APPEND = PeersGrpc.getAppendMethod().getFullMethodName();

  private Messages() {}

  static Object request(MethodDescriptor<?, ?> method, Object message) {
    return parse(
        method,
        message,
        AppendEntriesRequestProto::parseFrom,
        InstallSnapshotRequestProto::parseFrom);
  }

  static Object response(MethodDescriptor<?, ?> method, Object message) {
    return parse(
        method, message, AppendEntriesReplyProto::parseFrom, InstallSnapshotReplyProto::parseFrom);
  }

  private interface Parser {
    Object parse(byte[] bytes) throws IOException;
  }

  private static Object parse(
      MethodDescriptor<?, ?> method, Object message, Parser entries, Parser snapshot) {
    try {
      return message instanceof AppendFrame frame
          ? (method.getFullMethodName().equals(APPEND) ? entries : snapshot)
              .parse(frame.getContent().toByteArray())
          : message;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Null for a message that is not Raft's. */
  static @Nullable String kind(Object request) {
    return switch (request) {
      case AppendEntriesRequestProto append ->
          append.getEntriesCount() == 0 ? "heartbeat" : "entries";
      case InstallSnapshotRequestProto _ -> "chunk";
      case RequestVoteRequestProto _ -> "vote";
      case StartLeaderElectionRequestProto _ -> "transfer";
      default -> null;
    };
  }

  /** One line for the trace; empty for a message that is not Raft's. */
  static String describe(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto append ->
          "append #%d term %d after %s commit %d: %s"
              .formatted(
                  append.getServerRequest().getCallId(),
                  append.getLeaderTerm(),
                  append.hasPreviousLog() ? TermIndex.valueOf(append.getPreviousLog()) : "nothing",
                  append.getLeaderCommit(),
                  append.getEntriesList().stream().map(Messages::describe).toList());
      case LogEntryProto entry ->
          entry.getTerm()
              + ":"
              + entry.getIndex()
              + (entry.hasConfigurationEntry() ? " " + Voters.of(entry) : "");
      case AppendEntriesReplyProto reply ->
          "%s #%d term %d match %d next %d commit %d"
              .formatted(
                  reply.getResult(),
                  reply.getServerReply().getCallId(),
                  reply.getTerm(),
                  reply.getMatchIndex(),
                  reply.getNextIndex(),
                  reply.getFollowerCommit());
      case RequestVoteRequestProto vote ->
          "%s term %d last %s"
              .formatted(
                  vote.getPreVote() ? "pre-vote?" : "vote?",
                  vote.getCandidateTerm(),
                  TermIndex.valueOf(vote.getCandidateLastEntry()));
      case RequestVoteReplyProto reply ->
          "vote %s term %d".formatted(reply.getServerReply().getSuccess(), reply.getTerm());
      case InstallSnapshotRequestProto install ->
          "chunk %d of %s term %d%s, members %s"
              .formatted(
                  install.getSnapshotChunk().getRequestIndex(),
                  TermIndex.valueOf(install.getSnapshotChunk().getTermIndex()),
                  install.getLeaderTerm(),
                  install.getSnapshotChunk().getDone() ? ", the last" : "",
                  describe(install.getLastRaftConfigurationLogEntryProto()));
      case InstallSnapshotReplyProto reply ->
          "chunk %d %s term %d"
              .formatted(reply.getRequestIndex(), reply.getResult(), reply.getTerm());
      case StartLeaderElectionRequestProto _ -> "start an election";
      default -> "";
    };
  }
}
