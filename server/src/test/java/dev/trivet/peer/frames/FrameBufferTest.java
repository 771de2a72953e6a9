package dev.trivet.peer.frames;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.frames.Frames;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class FrameBufferTest {
  @Test
  void aRequestStartsAtAPageBoundaryAndAResponseWithinAPage() {
    FrameBuffer buffer = requireNonNull(BufferQuota.large(1).take(Duration.ZERO));

    assertThat(buffer.slice(1 << 20).alignmentOffset(0, 4096)).isZero();
    assertThat(buffer.sliceToSend(1 << 20).alignmentOffset(0, 4096)).isEqualTo(2048);
    assertThat(buffer.sliceToSend(Frames.MAX_PAYLOAD_BYTES).remaining())
        .isEqualTo(Frames.MAX_PAYLOAD_BYTES);
    buffer.release();
  }
}
