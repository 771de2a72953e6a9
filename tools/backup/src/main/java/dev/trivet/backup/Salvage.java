package dev.trivet.backup;

import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.backup.format.Salvaged;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Reads a backup in spite of damage, and notes the damage. The rows that it returns say themselves
 * what is lost, so they may be cached:
 *
 * <ul>
 *   <li>A row whose inline data is lost refers to a {@linkplain #isStandIn stand-in} extent.
 *   <li>A chunk or a part of the index that cannot be read becomes a chunk that is a {@linkplain
 *       #isGap gap}. That takes two damaged files, or a backup without mirrors.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class Salvage {
  private static final RowChunk GAP =
      RowChunk.newBuilder()
          .addTables(
              SnapshotRows.newBuilder()
                  .setTable(ChunkReader.GAP)
                  .addRows(SnapshotRow.getDefaultInstance()))
          .build();

  private static final ByteString STAND_IN_PREFIX = ByteString.copyFromUtf8("no data:");
  private static final int MAX_PROBLEMS = 10;

  private final ContentReader reader;
  private final Runnable requireBackup;

  /** Marks the lost ranges of a chunk until it is parsed. No user's data begins with it. */
  private final ByteString marker = ByteString.copyFromUtf8(UUID.randomUUID().toString());

  @GuardedBy("this") private final Set<String> problems = new LinkedHashSet<>();

  /** Before anything counts as lost, the second argument throws unless the backup still exists. */
  Salvage(ContentReader reader, Runnable requireBackup) {
    this.reader = reader;
    this.requireBackup = requireBackup;
  }

  /** An extent that no repository has, which takes the place of the lost bytes of some content. */
  static ExtentSize standInFor(ByteString contentId, long sizeBytes) {
    byte[] hash = Hashing.sha256().hashBytes(contentId.toByteArray()).asBytes();
    return RowData.sizeOf(
        STAND_IN_PREFIX.concat(ByteString.copyFrom(hash, 0, Long.BYTES)), sizeBytes);
  }

  static boolean isStandIn(ByteString extentId) {
    return extentId.startsWith(STAND_IN_PREFIX);
  }

  static boolean isGap(RowChunk chunk) {
    return chunk.equals(GAP);
  }

  /** Whether these serialized rows are a gap. */
  static boolean isGap(byte[] rows) {
    return rows.length == GAP.getSerializedSize() && Arrays.equals(rows, GAP.toByteArray());
  }

  /**
   * A part that cannot be read lists only a chunk of no size, which is a gap.
   *
   * @param cache of the parts that were read
   */
  Iterable<SectionIndex> parts(SavedSection section, Spool cache) {
    return section.parts(file -> cache.get(file, _ -> part(file, cache)));
  }

  private byte[] part(MetadataFile file, Spool cache) {
    Salvaged part = noted(reader.salvage(file));
    if (!part.isIntact()) {
      // Under another hash, so that the cache keeps the part and the gap apart.
      byte[] hash = Hashing.sha256().hashBytes(file.getHash().toByteArray()).asBytes();
      MetadataFile.Builder gap = MetadataFile.newBuilder().setHash(ByteString.copyFrom(hash));
      return SectionIndex.newBuilder().addChunks(gap).build().toByteArray();
    }
    byte[] payload = part.bytes().toByteArray();
    var _ = cache.offer(file, payload);
    return payload;
  }

  /** A serialized {@code RowChunk}. */
  byte[] rows(MetadataFile file) {
    return rows(file, _ -> {});
  }

  /**
   * @param onDamage learns which of the chunk's bytes are lost, if any are
   */
  byte[] rows(MetadataFile file, Consumer<ByteRanges> onDamage) {
    // No real chunk is empty.
    if (file.getSizeBytes() == 0) {
      onDamage.accept(ByteRanges.NONE);
      return GAP.toByteArray();
    }
    Salvaged chunk = noted(reader.salvage(file));
    if (chunk.isIntact()) {
      return chunk.bytes().toByteArray();
    }
    onDamage.accept(chunk.lost());
    return withStandIns(chunk, standInFor(file.getHash(), file.getSizeBytes())).toByteArray();
  }

  /** A gap unless each lost range is exactly the inline data of one row. */
  private RowChunk withStandIns(Salvaged chunk, ExtentSize standIn) {
    byte[] bytes = chunk.bytes().toByteArray();
    List<Long> expected = new ArrayList<>();
    for (ByteRanges.Range range : chunk.lost().ranges()) {
      if (range.length() < marker.size()) {
        return GAP;
      }
      marker.copyTo(bytes, (int) range.offset());
      expected.add(range.length());
    }
    List<Long> found = new ArrayList<>();
    try {
      RowChunk rows =
          RowData.replaceInline(
              RowChunk.parseFrom(bytes),
              data -> data.startsWith(marker) && found.add((long) data.size()),
              standIn);
      return found.equals(expected) ? rows : GAP;
    } catch (InvalidProtocolBufferException | TrivetException _) {
      return GAP;
    }
  }

  Salvaged piece(ExtentSize extent, int number) {
    return noted(reader.salvage(extent, number));
  }

  private Salvaged noted(Salvaged content) {
    if (!content.isIntact()) {
      requireBackup.run();
      synchronized (this) {
        if (problems.size() < MAX_PROBLEMS) {
          problems.add(content.problem());
        }
      }
    }
    return content;
  }

  /** The first damaged files that have cost something. */
  synchronized List<String> problems() {
    return List.copyOf(problems);
  }
}
