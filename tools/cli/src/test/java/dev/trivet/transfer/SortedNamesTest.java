package dev.trivet.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SortedNamesTest {
  /** The smallest limit makes more runs than are kept open. */
  @ParameterizedTest
  @ValueSource(ints = {100, 5_000, 1 << 20})
  void namesComeInTheOrderOfTheirBytesWithAnyMemory(int memoryBytes) {
    List<String> expected = new ArrayList<>(List.of(""));
    IntStream.range(1_000, 2_000).forEach(number -> expected.add("" + number));
    expected.addAll(List.of("a\nb", "a-b", "a/b", "a0", "～", "😀"));
    List<String> shuffled = new ArrayList<>(expected);
    Collections.shuffle(shuffled, new Random(1));

    try (SortedNames names = new SortedNames(memoryBytes)) {
      shuffled.forEach(names::add);

      assertThat(names.sorted()).toIterable().containsExactlyElementsOf(expected);
    }
  }
}
