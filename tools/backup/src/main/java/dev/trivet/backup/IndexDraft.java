package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.ScratchFile;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.repository.SavedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The index of a backup in progress, in temporary files. A part ends after an entry that is chosen
 * by its hash, so backups share the parts in which nothing has changed. Only {@link #markLost} and
 * {@link #fill} are thread-safe.
 *
 * <p>Invariant: the parts of a range list all of its chunks and extents, and no others.
 */
final class IndexDraft implements AutoCloseable {
  private static final int AVERAGE_PART_ENTRIES = 2048;
  private static final int MAX_PART_ENTRIES = 4 * AVERAGE_PART_ENTRIES;
  private static final int ID_BYTES = 16;
  private static final int UNSENT_BYTES = ID_BYTES + Long.BYTES + Integer.BYTES;

  /** An extent, and one of the sections that use it. */
  record UsedExtent(ExtentSize extent, Section section) {}

  /** A part of an earlier backup, whose place in this one is still empty. */
  record ReusedPart(ByteString range, MetadataFile file, int number) {}

  private final List<Section> sections = new ArrayList<>();

  /** Those of each section. */
  private final List<List<SavedRange>> ranges = new ArrayList<>();

  private final List<ReusedPart> reused = new ArrayList<>();

  /** The number of each section's first part. */
  private final List<Integer> firstParts = new ArrayList<>();

  /** By number, without the lost extents. */
  private final DiskMap parts = new DiskMap();

  /** By id: the last scope that lists it. */
  private final DiskMap extents = new DiskMap();

  private final ScratchFile unsent = new ScratchFile();
  private final DiskMap chunks = new DiskMap();
  private final DiskMap lost = new DiskMap();
  private final SectionIndex.Builder openPart = SectionIndex.newBuilder();
  private final AtomicLong contentBytes = new AtomicLong();

  /** Counts sections, ranges and what lies between them. Each lists an extent once. */
  private long scope;

  /** The number of the current scope's first part. */
  private int firstOfScope;

  void begin(Section section) {
    beginScope();
    sections.add(section);
    ranges.add(new ArrayList<>());
    firstParts.add((int) parts.size());
  }

  /** Must be called before the first chunk of a range. */
  void beginScope() {
    endPart();
    scope++;
    firstOfScope = (int) parts.size();
  }

  /**
   * @param id empty if no later backup may take the range over
   */
  void endRange(ByteString id) {
    endPart();
    if (!id.isEmpty()) {
      ranges
          .getLast()
          .add(
              SavedRange.newBuilder()
                  .setId(id)
                  .setFirstPart(firstOfScope - firstParts.getLast())
                  .setParts((int) parts.size() - firstOfScope)
                  .build());
    }
    beginScope();
  }

  /** Adds a range of an earlier backup. Each of its parts must be {@linkplain #fill filled}. */
  void reuseRange(ByteString id, List<MetadataFile> files) {
    beginScope();
    for (MetadataFile file : files) {
      reused.add(new ReusedPart(id, file, (int) parts.size()));
      parts.put(DiskMap.bytes(parts.size()), ByteString.EMPTY);
    }
    endRange(id);
  }

  List<ReusedPart> reusedParts() {
    return Collections.unmodifiableList(reused);
  }

  /** Call it only after the last chunk was added. */
  void fill(ReusedPart place, SectionIndex part) {
    parts.put(DiskMap.bytes(place.number()), part.toByteString());
    for (MetadataFile chunk : part.getChunksList()) {
      contentBytes.addAndGet(chunks.add(chunk.getHash()) ? chunk.getSizeBytes() : 0);
    }
    for (ExtentSize extent : part.getExtentsList()) {
      contentBytes.addAndGet(extents.add(extent.getId()) ? extent.getSizeBytes() : 0);
    }
  }

  List<SavedRange> rangesOf(int section) {
    return Collections.unmodifiableList(ranges.get(section));
  }

  /** Returns whether the chunk is new to this backup. */
  boolean add(MetadataFile chunk) {
    openPart.addChunks(chunk);
    maybeEndPart(chunk.getHash());
    boolean isNew = chunks.add(chunk.getHash());
    contentBytes.addAndGet(isNew ? chunk.getSizeBytes() : 0);
    return isNew;
  }

  /** Returns whether the extent is new to this backup. */
  boolean add(ExtentSize extent) {
    ByteString use = DiskMap.bytes(scope);
    ByteString earlier = extents.update(extent.getId(), _ -> use);
    if (!use.equals(earlier)) {
      openPart.addExtents(extent);
      maybeEndPart(extent.getId());
    }
    contentBytes.addAndGet(earlier == null ? extent.getSizeBytes() : 0);
    return earlier == null;
  }

  private void maybeEndPart(ByteString id) {
    if (Hashing.murmur3_32_fixed().hashBytes(id.toByteArray()).asInt() % AVERAGE_PART_ENTRIES == 0
        || openPart.getChunksCount() + openPart.getExtentsCount() == MAX_PART_ENTRIES) {
      endPart();
    }
  }

  /** Must also be called after the last entry. */
  void endPart() {
    ByteString part = openPart.build().toByteString();
    if (!part.isEmpty()) {
      parts.put(DiskMap.bytes(parts.size()), part);
      openPart.clear();
    }
  }

  void markLost(ExtentSize extent) {
    if (lost.add(extent.getId())) {
      contentBytes.addAndGet(-extent.getSizeBytes());
    }
  }

  long lostExtents() {
    return lost.size();
  }

  /** Of all chunks, and all extents that are not lost. */
  long contentBytes() {
    return contentBytes.get();
  }

  List<Section> sections() {
    return Collections.unmodifiableList(sections);
  }

  /** Notes that the repository lacks an extent of the current section, or some of it. */
  void markUnsent(ExtentSize extent) {
    unsent.append(
        ByteBuffer.allocate(UNSENT_BYTES)
            .put(extent.getId().toByteArray(), 0, ID_BYTES)
            .putLong(extent.getSizeBytes())
            .putInt(sections.size() - 1)
            .array());
  }

  /** In the order of the rows. */
  Iterable<UsedExtent> unsentExtents() {
    return () ->
        LongStream.range(0, unsent.size() / UNSENT_BYTES).mapToObj(this::unsentExtent).iterator();
  }

  private UsedExtent unsentExtent(long number) {
    ByteBuffer in = ByteBuffer.wrap(unsent.read(number * UNSENT_BYTES, UNSENT_BYTES));
    return new UsedExtent(
        RowData.sizeOf(ByteString.copyFrom(in, ID_BYTES), in.getLong()), sections.get(in.getInt()));
  }

  Iterable<SectionIndex> partsOf(int section) {
    int end = section + 1 < sections.size() ? firstParts.get(section + 1) : (int) parts.size();
    return () -> IntStream.range(firstParts.get(section), end).mapToObj(this::part).iterator();
  }

  private SectionIndex part(int number) {
    ByteString payload = requireNonNull(parts.get(DiskMap.bytes(number)));
    if (payload.isEmpty()) {
      throw new IllegalStateException("part " + number + " was never filled");
    }
    SectionIndex part = SavedSection.parsePart(payload.toByteArray());
    return part.toBuilder()
        .addAllLostExtents(
            part.getExtentsList().stream().map(ExtentSize::getId).filter(lost::contains).toList())
        .build();
  }

  @Override
  public void close() {
    List.of(parts, extents, chunks, lost).forEach(DiskMap::close);
    unsent.close();
  }
}
