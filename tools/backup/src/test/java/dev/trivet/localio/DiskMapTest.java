package dev.trivet.localio;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class DiskMapTest {
  /** Both the log and the table outgrow their memory. */
  @Test
  void itAgreesWithAnOrderedMapOnTheHeap() {
    Random random = new Random(1);
    Map<ByteString, ByteString> model = new LinkedHashMap<>();
    try (DiskMap map = new DiskMap()) {
      for (int step = 0; step < 150_000; step++) {
        ByteString key = DiskMap.bytes(random.nextInt(300_000));
        byte[] value = new byte[step == 1000 ? 5 << 20 : random.nextInt(3) * 70];
        random.nextBytes(value);
        ByteString old = model.get(key);
        if (old != null && old.size() != value.length) {
          model.remove(key);
        }
        model.put(key, ByteString.copyFrom(value));

        assertThat(Objects.equals(map.update(key, _ -> ByteString.copyFrom(value)), old)).isTrue();
      }

      assertThat(map.size()).isEqualTo(model.size());
      assertThat(map.contains(DiskMap.bytes(-1))).isFalse();
      assertThat(
              Iterables.elementsEqual(
                  Iterables.transform(map, each -> Map.entry(each.key(), each.value())),
                  model.entrySet()))
          .isTrue();
    }
  }
}
