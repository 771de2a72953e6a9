package dev.trivet.replicate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class PendingJoinsTest {
  private final AtomicLong now = new AtomicLong();
  private final PendingJoins pendingJoins = new PendingJoins(now::get);

  @Test
  void aJoinRequestExpiresUnlessItIsRepeated() {
    pendingJoins.introduced(member("a", 1));
    passes(Duration.ofSeconds(20));
    pendingJoins.introduced(member("b", 2));
    passes(Duration.ofSeconds(11));

    assertThat(pendingJoins.visitors()).extracting(Member::name).containsExactly("b");
    assertThat(pendingJoins.visitor("a")).isNull();
  }

  @Test
  void theLatestIncarnationOfANameWaits() {
    pendingJoins.introduced(member("a", 1));
    pendingJoins.introduced(member("a", 2));

    assertThat(pendingJoins.visitors()).containsExactly(member("a", 2));
  }

  @Test
  void aRecentlyRemovedMemberIsNotPending() {
    pendingJoins.onMembers(List.of(member("a", 1), member("b", 2)));
    pendingJoins.introduced(member("a", 1));

    pendingJoins.onMembers(List.of(member("b", 2)));
    assertThat(pendingJoins.visitors()).isEmpty();

    pendingJoins.introduced(member("a", 3));
    pendingJoins.introduced(member("a", 1));
    assertThat(pendingJoins.visitor("a")).as("its old self comes late").isEqualTo(member("a", 3));
  }

  @Test
  void aFullListRejectsNewNamesAndKeepsTheOldOnes() {
    for (int i = 0; i < 64; i++) {
      pendingJoins.introduced(member("n" + i, i + 1));
    }
    pendingJoins.introduced(member("n7", 8));

    assertThatThrownBy(() -> pendingJoins.introduced(member("late", 99)))
        .isInstanceOfSatisfying(
            TrivetException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_REQUESTS));
  }

  private void passes(Duration time) {
    var _ = now.addAndGet(time.toNanos());
  }

  private static Member member(String name, int incarnation) {
    return new Member(
        name, "%016x".formatted(incarnation), "h:1", "h:2", "h:3", Member.Role.LEARNER);
  }
}
