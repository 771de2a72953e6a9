package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.proto.backup.MetadataFile;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ChunkSpansTest {
  @Test
  void chunksAreFoundAcrossBlocksAndOutOfOrder() {
    try (ChunkSpans spans = new ChunkSpans()) {
      IntStream.range(0, 1000)
          .forEach(i -> spans.add(new ChunkReader.Span(chunk(i), 10L * i, 10L * i + 10)));
      spans.add(new ChunkReader.Span(chunk(1000), 5, 5));

      assertThat(spans.find(2560)).containsExactly(chunk(255), chunk(256));
      assertThat(spans.find(5)).containsExactly(chunk(0), chunk(1000));
      assertThat(spans.find(10_001)).isEmpty();
    }
  }

  private static MetadataFile chunk(int number) {
    return MetadataFile.newBuilder()
        .setHash(ByteString.fromHex("%064x".formatted(number)))
        .setSizeBytes(number)
        .build();
  }
}
