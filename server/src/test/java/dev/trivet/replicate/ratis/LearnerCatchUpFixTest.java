package dev.trivet.replicate.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;

/**
 * A joining node left by an aborted membership change. Ratis's responses are faked, because the
 * real failure takes half a minute in a process that keeps running.
 */
final class LearnerCatchUpFixTest {
  private final List<Object> matched = new ArrayList<>();

  @Test
  void aCaughtUpLearnerIsRecognizedWithoutWrites() {
    look(138, 138, 139);
    assertThat(matched).containsExactly(138L, "told");
  }

  @Test
  void whatTheLeaderHasNotCommittedDoesNotCount() {
    look(200, 138, 201);
    assertThat(matched).containsExactly(138L, "told");
  }

  @Test
  void nothingIsKnownBeyondWhatTheFollowerIsToGetNext() {
    look(138, 138, 120);
    assertThat(matched).isEmpty();
  }

  private void look(long followerCommit, long leaderCommit, long next) {
    RaftLog log = standIn(RaftLog.class, Map.of("getLastCommittedIndex", leaderCommit));
    RaftConfiguration others = standIn(RaftConfiguration.class, Map.of());
    new LearnerCatchUpFix(
            standIn(RaftServer.Division.class, Map.of("getRaftLog", log, "getRaftConf", others)),
            standIn(LeaderState.class, Map.of()),
            standIn(
                FollowerInfo.class,
                Map.of(
                    "getId",
                    RaftPeerId.valueOf("n9"),
                    "getCommitIndex",
                    followerCommit,
                    "getNextIndex",
                    next,
                    "updateMatchIndex",
                    true)))
        .look();
  }

  private <T> T standIn(Class<T> type, Map<String, Object> answers) {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              switch (method.getName()) {
                case "updateMatchIndex" -> matched.add(arguments[0]);
                case "onFollowerSuccessAppendEntries" -> matched.add("told");
                default -> {}
              }
              return answers.get(method.getName());
            }));
  }
}
