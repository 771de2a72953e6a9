package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DriversTest {
  private static final String ANNOUNCED = "the driver runs and is announced";
  private static final String INSTALLING = "installing the plugin trivet-keeper";
  private static final String FAILED =
      "WARNING: failed to install the plugin trivet-keeper, so mounts end with the driver: EOF";

  @Test
  void aDriverWithoutItsKeeperServesButIsNotCalledReady() {
    String state = stateAfter(INSTALLING, FAILED, ANNOUNCED);

    assertThat(state).startsWith("no keeper");
    assertThat(Drivers.isServing(state)).isTrue();
  }

  @Test
  void aDriverIsReadyOnceItsKeeperIsInstalled() {
    assertThat(stateAfter(ANNOUNCED)).isEqualTo(Drivers.READY);
    assertThat(stateAfter(FAILED, ANNOUNCED, INSTALLING, ANNOUNCED)).isEqualTo(Drivers.READY);
    assertThat(stateAfter(FAILED, ANNOUNCED, "installed the plugin trivet-keeper", ANNOUNCED))
        .isEqualTo(Drivers.READY);
  }

  @Test
  void aDriverThatWaitsToTakeOverHasStartedButDoesNotServe() {
    String state = stateAfter(ANNOUNCED + ", but with older settings until the new one takes over");

    assertThat(Drivers.hasStarted(state)).isTrue();
    assertThat(Drivers.isServing(state)).isFalse();
    assertThat(Drivers.hasStarted(stateAfter("replacing the driver: its settings changed")))
        .isFalse();
  }

  private static String stateAfter(String... messages) {
    return Drivers.stateFromLog(
        Stream.of(messages).map(message -> "volume-agent: " + message).toList(), true);
  }
}
