package dev.trivet.files.queue;

import dev.trivet.journal.Segments;
import dev.trivet.proto.journal.SegmentManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Segments in memory. A write that is not synced can be read, but a power cut may lose or tear it.
 */
final class ModelDisk implements Segments {
  /** Within the payload of the smallest record. */
  private static final int TORN_BYTES = 24;

  /** The entries that a record holds. */
  record Range(long epoch, long first, long last) {
    static final Range NONE = new Range(0, 0, 0);
  }

  private record Block(Range range, ByteBuffer bytes) {}

  /** What the holder is appending, so that the checks need not parse its records. */
  Range writing = Range.NONE;

  boolean failsNextSync;

  // By address: segment * SEGMENT_BYTES + offset.
  private final NavigableMap<Integer, Block> synced = new TreeMap<>();
  private final NavigableMap<Integer, Block> cached = new TreeMap<>();
  private SegmentManifest manifest;
  private boolean isIntact = true;

  ModelDisk(long member) {
    manifest = SegmentManifest.newBuilder().setMemberId(member).setMarker(0x5eed).build();
  }

  @Override
  public SegmentManifest manifest() {
    return manifest;
  }

  @Override
  public boolean isIntact() {
    return isIntact;
  }

  @Override
  public void repair(long damagedEpoch) {
    manifest = manifest.toBuilder().setDamagedEpoch(damagedEpoch).build();
    isIntact = true;
  }

  @Override
  public int add() {
    manifest = manifest.toBuilder().setCount(manifest.getCount() + 1).build();
    return manifest.getCount() - 1;
  }

  @Override
  public boolean hasRoom() {
    return true;
  }

  @Override
  public void write(int segment, int offset, ByteBuffer bytes) {
    cached.put(segment * SEGMENT_BYTES + offset, new Block(writing, bytes.slice()));
  }

  @Override
  public void sync(int segment) throws IOException {
    if (failsNextSync) {
      failsNextSync = false;
      throw new IOException("the sync did not finish");
    }
    Map<Integer, Block> written =
        cached.subMap(segment * SEGMENT_BYTES, (segment + 1) * SEGMENT_BYTES);
    synced.putAll(written);
    written.clear();
  }

  /** Leaves out the zeros after the last record, which would take most of the search's time. */
  @Override
  public ByteBuffer read(int segment, int offset, int length) {
    int start = segment * SEGMENT_BYTES + offset;
    NavigableMap<Integer, Block> blocks = new TreeMap<>(synced.subMap(start, start + length));
    blocks.putAll(cached.subMap(start, start + length));
    ByteBuffer bytes =
        ByteBuffer.allocate(
            blocks.isEmpty()
                ? 0
                : blocks.lastKey() - start + blocks.lastEntry().getValue().bytes().limit());
    blocks.forEach(
        (address, block) -> bytes.put(address - start, block.bytes(), 0, block.bytes().limit()));
    return bytes;
  }

  boolean hasSynced(long epoch, long entry) {
    return synced.values().stream()
        .map(Block::range)
        .anyMatch(
            range -> range.epoch() == epoch && range.first() <= entry && entry <= range.last());
  }

  boolean hasUnsynced() {
    return !cached.isEmpty();
  }

  void loseUnsynced() {
    cached.clear();
  }

  void tearUnsynced() {
    cached.forEach((address, block) -> {
      ByteBuffer torn =
          ByteBuffer.allocate(block.bytes().limit()).put(0, block.bytes(), 0, TORN_BYTES);
      synced.put(address, new Block(Range.NONE, torn));
    });
    cached.clear();
  }

  void loseFirstSegment() {
    synced.headMap(SEGMENT_BYTES).clear();
    cached.headMap(SEGMENT_BYTES).clear();
    isIntact = false;
  }

  void describe(List<Object> state) {
    Collections.addAll(
        state,
        manifest.getCount(),
        manifest.getDamagedEpoch(),
        isIntact,
        failsNextSync,
        synced.size());
    synced.forEach((address, block) -> Collections.addAll(state, address, block.range()));
    cached.forEach((address, block) -> Collections.addAll(state, address, block.range()));
  }
}
