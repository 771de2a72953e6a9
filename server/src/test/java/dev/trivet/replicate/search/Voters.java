package dev.trivet.replicate.search;

import dev.trivet.replicate.ratis.RaftPeers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.util.ProtoUtils;

/**
 * A configuration, by the names of its members.
 *
 * @param former empty unless it is a joint one
 */
record Voters(long index, List<String> current, List<String> former, List<String> learners) {
  static Voters of(LogEntryProto entry) {
    RaftConfigurationProto members = entry.getConfigurationEntry();
    return new Voters(
        entry.getIndex(),
        names(members.getPeersList()),
        names(members.getOldPeersList()),
        names(members.getListenersList()));
  }

  static Voters of(RaftConfiguration configuration) {
    return of(LogProtoUtils.toLogEntryProto(configuration, null, configuration.getLogEntryIndex()));
  }

  private static List<String> names(List<RaftPeerProto> peers) {
    return ProtoUtils.toRaftPeers(peers).stream().map(RaftPeers::name).sorted().toList();
  }

  /** The voters and learners that it has, or will have after the change. */
  List<String> members() {
    return Stream.concat(current.stream(), learners.stream()).toList();
  }

  /** Adds as few voters as make a set a majority, of both halves if it is a joint configuration. */
  void completeMajority(Set<String> some, Random random) {
    for (List<String> half : List.of(current, former)) {
      List<String> others = new ArrayList<>(half);
      others.removeAll(some);
      Collections.shuffle(others, random);
      while (!others.isEmpty() && 2 * others.size() >= half.size()) {
        some.add(others.removeLast());
      }
    }
  }

  @Override
  public String toString() {
    return "voters %s%s learners %s"
        .formatted(current, former.isEmpty() ? "" : " from " + former, learners);
  }
}
