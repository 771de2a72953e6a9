package dev.trivet.s3import;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PartSizeGuessesTest {
  private static final long MIB = 1 << 20;
  private static final long MAX = 256 * MIB;

  @Test
  void aRoundSizeThatGivesTheCountIsChosen() {
    assertThat(PartSizeGuesses.of(100, 1, MAX)).containsExactly(100L);
    assertThat(PartSizeGuesses.of(5 * MIB + 1, 2, MAX)).containsExactly(5 * MIB, 1L);
    assertThat(PartSizeGuesses.of(17 * MIB, 3, MAX)).containsExactly(8 * MIB, 8 * MIB, MIB);
    assertThat(PartSizeGuesses.of(700 * MIB, 100, MAX)).hasSize(100).containsOnly(7 * MIB);
  }

  @Test
  void thereIsNoGuessIfThePartsWouldBeTooSmallOrTooLarge() {
    assertThat(PartSizeGuesses.of(100, 0, MAX)).isEmpty();
    assertThat(PartSizeGuesses.of(0, 1, MAX)).isEmpty();
    assertThat(PartSizeGuesses.of(4 * MIB, 2, MAX)).isEmpty();
    assertThat(PartSizeGuesses.of(MAX + 1, 1, MAX)).isEmpty();
  }
}
