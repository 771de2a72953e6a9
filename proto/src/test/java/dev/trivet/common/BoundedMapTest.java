package dev.trivet.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BoundedMapTest {
  @Test
  void everyInsertionEvictsTheEntryThatWasPutLongestAgo() {
    List<String> evicted = new ArrayList<>();
    BoundedMap<Integer, String> map = new BoundedMap<>(2, evicted::add);

    map.put(1, "a");
    map.put(2, "b");
    map.putLast(1, "renewed");
    map.putLast(3, "c");
    map.computeIfAbsent(4, _ -> "d");

    assertThat(evicted).containsExactly("b", "renewed");
    assertThat(map.values()).containsExactly("c", "d");
  }
}
