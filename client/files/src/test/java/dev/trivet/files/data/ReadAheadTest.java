package dev.trivet.files.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ReadAheadTest {
  private static final int MIB = 1 << 20;
  private static final int REQUEST = 128 << 10;
  private static final int PERMITS = 16;

  private final Random random = new Random(1);
  private final byte[] file = new byte[20 * MIB + 1234];
  private final List<Integer> fetched = new ArrayList<>();
  private final BufferPool memory = new BufferPool(PERMITS, ReadAhead.CHUNK_BYTES);
  private long version;
  private boolean failsChunks;
  private final ReadAhead ahead = new ReadAhead(this::fetch, _ -> version, memory, Runnable::run);

  ReadAheadTest() {
    random.nextBytes(file);
  }

  @Test
  void aScanFetchesEachByteOnceInChunksAndReturnsTheMemory() {
    scan(0, file.length);

    assertThat(fetched.stream().mapToInt(length -> length).sum()).isEqualTo(file.length);
    assertThat(fetched).hasSizeLessThan(30);
    assertThat(memory.available()).isEqualTo(PERMITS);
  }

  @Test
  void aSmallerHeapGetsFewerChunks() {
    assertThat(ReadAhead.chunksFor(32 * MIB)).isEqualTo(4);
    assertThat(ReadAhead.chunksFor(128 * MIB)).isEqualTo(10);
    assertThat(ReadAhead.chunksFor(256 * MIB)).isEqualTo(32);
    assertThat(ReadAhead.chunksFor(Long.MAX_VALUE)).isEqualTo(32);
  }

  @Test
  void randomReadsFetchOnlyWhatTheyAskFor() {
    for (int i = 0; i < 2000; i++) {
      read(random.nextInt(2000) * 8192, 8192);
    }

    assertThat(fetched).containsOnly(8192);
  }

  @Test
  void prefetchedBytesAreNotServedAfterTheFileChanged() {
    scan(0, 8 * MIB);
    assertThat(memory.available()).isBetween(PERMITS - 9, PERMITS - 7);

    random.nextBytes(file);
    version++;

    scan(8 * MIB, file.length);
  }

  @Test
  void readsGoOnWithoutMemoryAndWhenPrefetchingFails() {
    failsChunks = true;
    scan(0, 4 * MIB);
    for (int i = 0; i < PERMITS; i++) {
      assertThat(memory.take()).isNotNull();
    }

    failsChunks = false;
    scan(4 * MIB, file.length);

    assertThat(fetched).allMatch(length -> length <= REQUEST);
  }

  @Test
  void reorderedAndUnalignedReadsGetTheRightBytes() {
    int at = 0;
    for (int i = 0; i < 600; i++) {
      int length = 1 + random.nextInt(MIB);
      read(Math.max(0, at + random.nextInt(-2 * length, length)), length);
      at = at > file.length ? 0 : at + length / 2;
    }
  }

  private void scan(int from, int to) {
    for (int at = from; at < to; at += REQUEST) {
      read(at, REQUEST);
    }
  }

  private void read(int offset, int length) {
    ByteBuffer target = ByteBuffer.allocate(length + 3).position(3);
    int count = ahead.read(1, offset, target);
    assertThat(target.slice(3, count))
        .as("%d at %d", length, offset)
        .isEqualTo(content(offset, length));
  }

  private int fetch(long inode, long offset, ByteBuffer target) {
    assertThat(inode).isEqualTo(1);
    if (failsChunks && target.remaining() == ReadAhead.CHUNK_BYTES) {
      throw new IllegalStateException("the node is down");
    }
    ByteBuffer content = content((int) offset, target.remaining());
    fetched.add(content.remaining());
    target.duplicate().put(content);
    return fetched.getLast();
  }

  private ByteBuffer content(int offset, int length) {
    int from = Math.min(offset, file.length);
    return ByteBuffer.wrap(file, from, Math.min(length, file.length - from));
  }
}
