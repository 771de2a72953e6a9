package dev.trivet.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class RoundTripsTest {
  private static final long MILLISECOND = 1_000_000;

  private final RoundTrips trips = new RoundTrips();

  @Test
  void theLeaderIsPreferredUnlessAnotherNodeIsClearlyNearer() {
    assertThat(probe(2 * MILLISECOND - 100_000)).isEmpty();
    assertThat(probe(MILLISECOND)).isEqualTo("local");
  }

  @Test
  void aSlightDelayCountsOnlyIfItLasts() {
    assertThat(probe(MILLISECOND)).isEqualTo("local");
    for (int i = 1; i < RoundTrips.PROBES; i++) {
      assertThat(probe(4 * MILLISECOND)).isEqualTo("local");
    }
    assertThat(probe(4 * MILLISECOND)).isEmpty();
  }

  @Test
  void aSlowOrUnreachableNodeIsLeftAtOnce() {
    for (long nanos : new long[] {50 * MILLISECOND, RoundTrips.UNREACHABLE}) {
      assertThat(probe(MILLISECOND)).isEqualTo("local");
      assertThat(probe(nanos)).isEmpty();
    }
  }

  private String probe(long localNanos) {
    return trips.add(Map.of("leader", 2 * MILLISECOND, "local", localNanos), "leader");
  }
}
