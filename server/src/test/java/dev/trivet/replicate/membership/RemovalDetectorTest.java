package dev.trivet.replicate.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.peer.StandingResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member's conclusion from what the others say of it. */
final class RemovalDetectorTest {
  @Test
  void aLaterConfigurationWithoutItRemovesAMember() {
    assertThat(RemovalDetector.isLeftOut(100, 200, 3, List.of(without(150), with(100)))).isTrue();
  }

  @Test
  void oneThatWasAwayDoesNotRemoveAMemberThatHasJustStarted() {
    StandingResponse stale = without(5_200);

    assertThat(RemovalDetector.isLeftOut(5_300, 5_000, 4, List.of(stale))).isFalse();
    // Two of four that are without the configuration: it was never committed.
    assertThat(RemovalDetector.isLeftOut(5_300, 5_000, 4, List.of(stale, stale))).isTrue();
  }

  @Test
  void aMemberWithAnOutdatedConfigurationDoesNotStopANewNode() {
    StandingResponse before = without(5_200);

    assertThat(RemovalDetector.isLeftOut(5_300, 5_299, 4, List.of(before, before, before)))
        .isFalse();
  }

  private static StandingResponse without(long index) {
    return StandingResponse.newBuilder().setConfigurationIndex(index).build();
  }

  private static StandingResponse with(long index) {
    return without(index).toBuilder().setIsMember(true).build();
  }
}
