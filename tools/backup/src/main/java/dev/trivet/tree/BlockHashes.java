package dev.trivet.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A checksum of each block of a volume's files, by which a new version of a file is written as the
 * blocks that differ. The checksums are in a temporary file, in chunks. Confined to one thread.
 */
final class BlockHashes implements AutoCloseable {
  private static final int BLOCK_BYTES = 4 << 10;
  private static final int CHUNK_BYTES = 4 << 20;
  private static final long HOLE = 0;

  /** Reading so many blocks needlessly is faster than another request. */
  private static final int READ_GAP_BLOCKS = 16;

  /** By inode and offset. */
  private final DiskMap chunks = new DiskMap();

  private final byte[] buffer = new byte[CHUNK_BYTES];

  /** By the same keys, the blocks that were changed since the last {@link #verify}. */
  private DiskMap unverified = new DiskMap();

  /** Reads a file that the volume has already. */
  void learn(TreeFile file) throws IOException {
    long size = file.attributes().getSizeBytes();
    Deque<Range> left = new ArrayDeque<>(file.data());
    while (!left.isEmpty()) {
      long start = left.getFirst().offset() / CHUNK_BYTES * CHUNK_BYTES;
      int length = (int) Math.min(CHUNK_BYTES, size - start);
      BitSet hasData = fill(start, length, left, file);
      long[] hashes = new long[Math.ceilDiv(length, BLOCK_BYTES)];
      Arrays.setAll(hashes, block -> hasData.get(block) ? hash(block, length) : HOLE);
      store(key(file.attributes().getInode(), start), hashes);
    }
  }

  /**
   * Gives a file the content of another one, and returns the bytes that were sent. The caller sets
   * its size.
   */
  long write(CommandBatch batch, long inode, long oldSize, TreeFile file) throws IOException {
    long size = file.attributes().getSizeBytes();
    Deque<Range> left = new ArrayDeque<>(file.data());
    long sent = 0;
    for (long start = 0; start < oldSize || !left.isEmpty(); start += CHUNK_BYTES) {
      if (start >= oldSize) {
        start = Math.max(start, left.getFirst().offset() / CHUNK_BYTES * CHUNK_BYTES);
      }
      int length = Math.clamp(size - start, 0, CHUNK_BYTES);
      sent += writeChunk(batch, inode, start, length, fill(start, length, left, file));
    }
    return sent;
  }

  /** Reads a chunk into the buffer, and returns the blocks that are no holes. */
  private BitSet fill(long start, int length, Deque<Range> left, TreeFile file) throws IOException {
    BitSet hasData = new BitSet();
    int filled = 0;
    while (!left.isEmpty() && left.getFirst().offset() < start + length) {
      Range range = left.removeFirst();
      int from = (int) (range.offset() - start);
      int to = (int) Math.min(length, range.end() - start);
      Arrays.fill(buffer, filled, from, (byte) 0);
      file.read(range.offset(), to - from).copyTo(buffer, from);
      hasData.set(from / BLOCK_BYTES, Math.ceilDiv(to, BLOCK_BYTES));
      filled = to;
      if (range.end() > start + length) {
        left.addFirst(new Range(start + length, range.end() - start - length));
      }
    }
    Arrays.fill(buffer, filled, length, (byte) 0);
    return hasData;
  }

  private long writeChunk(CommandBatch batch, long inode, long start, int length, BitSet hasData) {
    ByteString key = key(inode, start);
    long[] hashes = new long[Math.ceilDiv(length, BLOCK_BYTES)];
    long[] old = Arrays.copyOf(load(key), hashes.length);
    BitSet changed = new BitSet();
    for (int block = 0; block < hashes.length; block++) {
      hashes[block] = hasData.get(block) ? hash(block, length) : HOLE;
      changed.set(block, hashes[block] != old[block]);
    }
    long sent = 0;
    for (int first = changed.nextSetBit(0), end; first >= 0; first = changed.nextSetBit(end)) {
      end = first + 1;
      while (changed.get(end) && hasData.get(end) == hasData.get(first)) {
        end++;
      }
      int from = first * BLOCK_BYTES;
      int bytes = Math.min(length, end * BLOCK_BYTES) - from;
      if (hasData.get(first)) {
        batch.write(inode, start + from, UnsafeByteOperations.unsafeWrap(buffer, from, bytes));
        sent += bytes;
      } else {
        batch.add(
            Operation.newBuilder()
                .setPunchHole(
                    PunchHole.newBuilder()
                        .setInode(inode)
                        .setOffset(start + from)
                        .setLength(bytes)));
      }
    }
    store(key, hashes);
    changed.and(hasData);
    if (!changed.isEmpty()) {
      unverified.put(key, DiskMap.bytes(length).concat(ByteString.copyFrom(changed.toByteArray())));
    }
    return sent;
  }

  /**
   * Reads back the blocks that were written since the last call, and returns whether all are right.
   */
  boolean verify(FileSession session) {
    try (DiskMap written = unverified) {
      unverified = new DiskMap();
      for (DiskMap.Entry chunk : written) {
        BitSet blocks = BitSet.valueOf(chunk.value().substring(Long.BYTES).toByteArray());
        if (!verify(session, chunk.key(), (int) DiskMap.number(chunk.value()), blocks)) {
          return false;
        }
      }
      return true;
    }
  }

  private boolean verify(FileSession session, ByteString key, int length, BitSet blocks) {
    long inode = DiskMap.number(key);
    long start = DiskMap.number(key.substring(Long.BYTES));
    for (int first = blocks.nextSetBit(0), end; first >= 0; first = blocks.nextSetBit(end)) {
      end = blocks.nextClearBit(first);
      while (blocks.nextSetBit(end) >= 0 && blocks.nextSetBit(end) - end <= READ_GAP_BLOCKS) {
        end = blocks.nextClearBit(blocks.nextSetBit(end));
      }
      int from = first * BLOCK_BYTES;
      int bytes = Math.min(length, end * BLOCK_BYTES) - from;
      ByteString found = session.read(inode, start + from, bytes);
      if (found.size() != bytes) {
        return false;
      }
      found.copyTo(buffer, from);
    }
    long[] hashes = load(key);
    return blocks.stream().allMatch(block -> hash(block, length) == hashes[block]);
  }

  /** Two polynomials give 64 bits, and the processor computes both. */
  private long hash(int block, int chunkLength) {
    int from = block * BLOCK_BYTES;
    int length = Math.min(BLOCK_BYTES, chunkLength - from);
    CRC32C first = new CRC32C();
    CRC32 second = new CRC32();
    first.update(buffer, from, length);
    second.update(buffer, from, length);
    long hash = (first.getValue() << Integer.SIZE) | second.getValue();
    return hash == HOLE ? 1 : hash;
  }

  private static ByteString key(long inode, long start) {
    return DiskMap.bytes(inode).concat(DiskMap.bytes(start));
  }

  private long[] load(ByteString key) {
    ByteString stored = chunks.get(key);
    long[] hashes = new long[stored == null ? 0 : stored.size() / Long.BYTES];
    if (stored != null) {
      stored.asReadOnlyByteBuffer().asLongBuffer().get(hashes);
    }
    return hashes;
  }

  private void store(ByteString key, long[] hashes) {
    ByteBuffer bytes = ByteBuffer.allocate(hashes.length * Long.BYTES);
    bytes.asLongBuffer().put(hashes);
    chunks.put(key, UnsafeByteOperations.unsafeWrap(bytes.array()));
  }

  @Override
  public void close() {
    chunks.close();
    unverified.close();
  }
}
