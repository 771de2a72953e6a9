package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.localio.ScratchFile;
import dev.trivet.proto.backup.MetadataFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Finds the chunks that may have a number's rows in one table. The spans are in a temporary file,
 * and only the range of each block of them is in memory. They are mostly sorted, but a clone's are
 * not. Not thread-safe.
 */
final class ChunkSpans implements AutoCloseable {
  private static final int HASH_BYTES = 32;
  private static final int SPAN_BYTES = 3 * Long.BYTES + HASH_BYTES;
  private static final int BLOCK_BYTES = 256 * SPAN_BYTES;

  private record Block(long offset, long first, long last) {}

  private final ScratchFile spans = new ScratchFile();
  private final List<Block> blocks = new ArrayList<>();

  void add(ChunkReader.Span span) {
    if (span.first() > span.last()) {
      return;
    }
    Block block =
        spans.size() % BLOCK_BYTES == 0
            ? new Block(spans.size(), span.first(), span.last())
            : blocks.removeLast();
    blocks.add(
        new Block(
            block.offset(),
            Math.min(block.first(), span.first()),
            Math.max(block.last(), span.last())));
    spans.append(
        ByteBuffer.allocate(SPAN_BYTES)
            .putLong(span.first())
            .putLong(span.last())
            .putLong(span.chunk().getSizeBytes())
            .put(span.chunk().getHash().toByteArray())
            .array());
  }

  /** In the order in which they were added. */
  Stream<MetadataFile> find(long number) {
    // With flatMap, an iterator over the rows would buffer those of a whole block.
    Iterable<MetadataFile> chunks =
        FluentIterable.from(blocks)
            .filter(block -> block.first() <= number && number <= block.last())
            .transformAndConcat(block -> find(block, number));
    return StreamSupport.stream(chunks.spliterator(), false);
  }

  private List<MetadataFile> find(Block block, long number) {
    List<MetadataFile> chunks = new ArrayList<>();
    ByteBuffer in =
        ByteBuffer.wrap(
            spans.read(block.offset(), (int) Math.min(BLOCK_BYTES, spans.size() - block.offset())));
    for (int at = 0; at < in.limit(); at += SPAN_BYTES) {
      in.position(at);
      long first = in.getLong();
      long last = in.getLong();
      if (first <= number && number <= last) {
        chunks.add(
            MetadataFile.newBuilder()
                .setSizeBytes(in.getLong())
                .setHash(ByteString.copyFrom(in, HASH_BYTES))
                .build());
      }
    }
    return chunks;
  }

  @Override
  public void close() {
    spans.close();
  }
}
