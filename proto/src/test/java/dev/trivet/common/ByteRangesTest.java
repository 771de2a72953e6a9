package dev.trivet.common;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ByteRangesTest {
  private static final int SIZE = 40;
  private static final int BLOCK = 4096;

  @Test
  void everyOperationAgreesWithASetOfBits() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      BitSet bits = new BitSet();
      BitSet removed = new BitSet();
      ByteRanges ranges = ranges(random, bits).without(ranges(random, removed));
      bits.andNot(removed);

      assertThat(ByteRanges.ofBounds(ranges.bounds()).length()).isEqualTo(bits.cardinality());
      for (int from = 0; from < SIZE; from++) {
        int length = 1 + random.nextInt(8);
        int count = bits.get(from, from + length).cardinality();
        assertThat(ranges.overlaps(from, length)).isEqualTo(count > 0);
        assertThat(ranges.covers(from, length)).isEqualTo(count == length);
        if (count == length) {
          assertThat(ranges.positionOf(from)).isEqualTo(bits.get(0, from).cardinality());
          assertThat(ranges.at(ranges.positionOf(from), length))
              .containsExactly(new ByteRanges.Range(from, from + length));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0 1", "5 6 7 9", "10 40 300 1000", "999 1000", "0 1000"})
  void aSearchFindsExactlyTheBadBlocks(String blocks) {
    long sizeBytes = 1000L * BLOCK - 5;
    ByteRanges bad =
        ByteRanges.ofBounds(
            Arrays.stream(blocks.split(" ", -1))
                .filter(number -> !number.isEmpty())
                .map(number -> Math.min(sizeBytes, Long.parseLong(number) * BLOCK))
                .toList());

    ByteRanges found =
        LostRanges.find(
            sizeBytes,
            (offset, length, received) -> {
              if (bad.overlaps(offset, length)) {
                throw ErrorCode.DATA_LOST.exception();
              }
              received.accept(length);
            });

    assertThat(found.bounds()).isEqualTo(bad.bounds());
  }

  private static ByteRanges ranges(Random random, BitSet bits) {
    List<ByteRanges.Range> ranges = new ArrayList<>();
    for (int count = random.nextInt(6); count > 0; count--) {
      int from = random.nextInt(SIZE);
      int to = from + random.nextInt(12);
      ranges.add(new ByteRanges.Range(from, to));
      bits.set(from, to);
    }
    return ByteRanges.of(ranges);
  }
}
