package dev.trivet.lessor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader's table of when leases end. */
final class DeadlinesTest {
  private static final long LEASE = 7;
  private static final long TTL_SECONDS = 10;

  private final Deadlines deadlines = new Deadlines();

  @BeforeEach
  void open() {
    deadlines.begin(1);
    assertThat(deadlines.open()).isTrue();
  }

  /** A renewal reads the clock first, and may then wait for another renewal. */
  @Test
  void aRenewalThatIsCountedLateTakesNothingFromANewerOne() {
    deadlines.granted(LEASE, 1, TTL_SECONDS, 0);

    var _ = deadlines.renew(new long[] {LEASE}, 4_050);
    var _ = deadlines.renew(new long[] {LEASE}, 4_000);

    assertThat(deadlines.takeOverdue(4_001 + TTL_SECONDS * 1_000, 1)).isEmpty();
    assertThat(deadlines.takeOverdue(4_051 + TTL_SECONDS * 1_000, 1)).hasSize(1);
  }

  @Test
  void leasesThatWereRevokedTakeNoMemoryUntilTheirTimeIsOver() {
    deadlines.granted(LEASE, 1, TTL_SECONDS, 0);

    for (long id = 100; id < 100_100; id++) {
      deadlines.granted(id, id, 3_600, 0);
      deadlines.ended(id);
    }

    assertThat(deadlines.queued()).isLessThan(2_000);
    assertThat(deadlines.takeOverdue(3_600_000, 2))
        .containsExactly(new Deadlines.Overdue(LEASE, 1));
  }
}
