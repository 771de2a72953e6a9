package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class HandoverRuleTest {
  private record Mount(boolean isAlive, boolean isConnected, boolean isLockedOut)
      implements OpenMount {
    @Override
    public void close() {}
  }

  private final HandoverRule rule = new HandoverRule();

  @Test
  void aDisconnectedMountIsGivenUpOnlyIfThatLasts() {
    Mount disconnected = new Mount(true, false, false);
    assertDelayedBy(disconnected);
    assertDelayedBy(new Mount(true, true, false));
    assertDelayedBy(disconnected);
    assertDelayedBy(new Mount(true, false, true));
    assertDelayedBy(disconnected);

    assertThat(rule.allows(List.of(disconnected))).isTrue();
  }

  @Test
  void aDeadMountDelaysNothing() {
    assertThat(rule.allows(List.of(new Mount(false, false, false)))).isTrue();
  }

  private void assertDelayedBy(Mount mount) {
    for (int i = 0; i < HandoverRule.MAX_DISCONNECTED_ATTEMPTS; i++) {
      assertThat(rule.allows(List.of(mount))).isFalse();
    }
  }
}
