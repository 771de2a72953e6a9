package org.apache.ratis.server.impl;

import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Records a configuration once its entry is in the log.
 *
 * <p>Ratis records those of a request first. If the request then truncates the log, it removes them
 * again, and the node counts majorities among members that are long out of date. It also forgets
 * all configurations after a request's first entry, although a late copy of a request removes no
 * entry, and a snapshot's configuration can lie beyond the log.
 */
@NullMarked
final class AppendedMembers {
  private AppendedMembers() {}

  @ReplacesCall(in = "RaftServerImpl#appendEntriesAsync", of = "updateConfiguration")
  static void skipEarlyUpdate(ServerState state, List<LogEntryProto> entries) {}

  @ReplacesCall(in = "RaftServerImpl#appendEntriesAsync", of = "append")
  static List<CompletableFuture<Long>> appendAndRecord(
      RaftLog log, List<LogEntryProto> entries, RaftServerImpl server) {
    List<CompletableFuture<Long>> writes = log.append(entries);
    for (LogEntryProto entry : entries) {
      follow(server.getState(), entry);
    }
    return writes;
  }

  /**
   * Also called for each entry at startup. An entry replaces a configuration of its index, which
   * came with a snapshot from a leader of 0.7.0 and was never committed.
   */
  @Replaces("ServerState#setRaftConf")
  static boolean follow(ServerState state, LogEntryProto entry) {
    Configurations.replace(state, entry.getIndex(), entry.getIndex(), entry);
    return entry.hasConfigurationEntry();
  }

  /** A leader has all committed entries, so it knows of no valid configuration beyond its log. */
  @ReplacesCall(in = "LeaderStateImpl#appendConfiguration", of = "setRaftConf")
  static void recordOwn(ServerState state, RaftConfiguration configuration) {
    long index = configuration.getLogEntryIndex();
    Configurations.replace(
        state, index, Long.MAX_VALUE, LogProtoUtils.toLogEntryProto(configuration, null, index));
  }
}
