package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DiskBufferTest {
  @Test
  void aBufferStartsAtAPageBoundaryAndHasItsFullSize() throws IOException {
    List<Integer> offsetAndSize =
        new Disk()
            .withBuffer(buffer -> List.of(buffer.alignmentOffset(0, 4096), buffer.capacity()));

    assertThat(offsetAndSize).containsExactly(0, Disk.BUFFER_BYTES);
  }
}
