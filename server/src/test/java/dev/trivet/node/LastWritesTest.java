package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LastWritesTest {
  @ParameterizedTest
  @CsvSource({
    "3, 2, 2, false",
    "3, 2, 1, true",
    "3, 2, 0, true",
    "3, 1, 1, true",
    "3, 0, 0, false",
    "1, 0, 0, true",
    "5, 4, 3, false",
    "5, 1, 1, false"
  })
  void aNodeStaysOnlyForAQuorumThatWouldEndWithIt(
      int voters, int running, int staying, boolean expected) {
    assertThat(LastWrites.isNeeded(voters, running, staying)).isEqualTo(expected);
  }
}
