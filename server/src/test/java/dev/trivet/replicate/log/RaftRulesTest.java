package dev.trivet.replicate.log;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RaftRulesTest {
  private static RaftStorageMetadata vote(long term, String candidate) {
    return RaftStorageMetadata.valueOf(term, RaftPeerId.valueOf(candidate));
  }

  private static void assertHolds(boolean isExpected, Runnable rule) {
    if (isExpected) {
      assertThatNoException().isThrownBy(rule::run);
    } else {
      assertThatIllegalStateException().isThrownBy(rule::run);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', 4, a, true",
    "a, 4, a, true",
    "a, 5, '', true",
    "a, 5, b, true",
    "a, 4, b, false",
    "a, 4, '', false",
    "'', 3, a, false"
  })
  void theTermAndTheVoteNeverGoBack(
      String voteInTermFour, long term, String candidate, boolean holds) {
    assertHolds(
        holds, () -> RaftRules.checkSuccessor(vote(4, voteInTermFour), vote(term, candidate)));
  }

  @ParameterizedTest
  @CsvSource({"4, a, true", "3, b, true", "4, b, false", "5, a, false"})
  void aVoteIsOnDiskBeforeItIsSent(long term, String candidate, boolean holds) {
    assertHolds(
        holds,
        () -> RaftRules.checkVoteIsDurable(vote(4, "a"), term, RaftPeerId.valueOf(candidate)));
  }

  @ParameterizedTest
  @ValueSource(longs = {4, 5})
  void nothingPassesTheTermOrTheIndexesThatAreKnown(long value) {
    assertHolds(value == 4, () -> RaftRules.checkTermIsDurable(vote(4, ""), value));
    assertHolds(value == 4, () -> RaftRules.checkIsSynced(value, 4));
    assertHolds(value == 4, () -> RaftRules.checkIsCommitted(value, 4));
    assertHolds(value == 5, () -> RaftRules.checkTruncation(value, 4));
  }

  @ParameterizedTest
  @CsvSource({
    // The initial members; the log's last; purged ones; a snapshot's beyond the log.
    "-1, -1, false, -1, -1, -1, true", "7, 7, false, 9, 3, -1, true",
        "3, -1, false, 9, 3, -1, true", "12, -1, false, 9, 3, 12, true",
    // The log has later ones; it has another entry there; later ones are committed; from nowhere.
    "3, 7, false, 9, 3, -1, false", "7, -1, true, 9, 3, 7, false", "3, -1, false, 9, 5, -1, false",
        "12, -1, false, 9, 3, 8, false"
  })
  void theMembersInForceAreTheLastOnes(
      long inForce,
      long lastInLog,
      boolean hasOtherEntry,
      long logEnd,
      long committed,
      long received,
      boolean holds) {
    assertHolds(
        holds,
        () ->
            RaftRules.checkMembers(
                new RaftRules.Members(
                    inForce, lastInLog, hasOtherEntry, logEnd, committed, received)));
  }
}
