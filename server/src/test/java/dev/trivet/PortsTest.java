package dev.trivet;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PortsTest {
  @Test
  void successiveNodesGetDifferentPortsBeforeAnyIsBound() {
    List<Integer> ports =
        Stream.generate(() -> Ports.free(2)).limit(500).flatMap(List::stream).toList();

    assertThat(ports).doesNotHaveDuplicates();
  }
}
