package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.localio.DiskMap;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The blobs of a bucket in a backup, which may have gaps. The rows are those that the server's
 * {@code SavedBuckets} writes: old versions before newer ones, parts directly before their object,
 * and the bucket's own row last. Not thread-safe.
 */
final class SavedBucket implements AutoCloseable {
  /**
   * A version of a blob.
   *
   * @param parts the rows of its parts
   */
  record Blob(String table, SnapshotRow row, SavedObject object, List<SnapshotRow> parts) {
    boolean isCurrent() {
      return table.equals("object");
    }

    /** Its data in order; none if that is in the row. */
    List<Piece> pieces() {
      Manifest manifest = object.getManifest();
      List<Piece> pieces = new ArrayList<>();
      parts.forEach(part -> pieces.addAll(ChunkReader.value(part, Part.parser()).getPiecesList()));
      for (Extent extent : manifest.getExtentsList()) {
        long length = manifest.getIsInline() ? manifest.getSizeBytes() : extent.getSizeBytes();
        pieces.add(
            Piece.newBuilder()
                .setExtent(extent)
                .setOffset(object.getPackOffset())
                .setLength(length)
                .build());
      }
      return pieces;
    }
  }

  private static final int PARTS_PER_CHUNK = 1000;
  private static final ByteString KEPT = DiskMap.bytes(1);
  private static final ByteString DROPPED = DiskMap.bytes(0);

  private final Section section;
  private final Iterable<RowChunk> chunks;
  private final DiskMap listed = new DiskMap();
  private final DiskMap lost = new DiskMap();

  /** By a blob's name: whether its last known version is intact and can be its latest. */
  private final DiskMap names = new DiskMap();

  /** The bucket's configuration and its own row; null if they are in a gap. */
  private @Nullable RowChunk ownRows;

  private final boolean hasGap;

  /** Reads all chunks, and does so again for each use. */
  SavedBucket(
      Section section, Iterable<SectionIndex> parts, Function<MetadataFile, RowChunk> source) {
    this.section = section;
    this.chunks =
        FluentIterable.from(parts)
            .transformAndConcat(SectionIndex::getChunksList)
            .transform(source::apply);
    try {
      for (SectionIndex part : parts) {
        part.getExtentsList().forEach(extent -> listed.add(extent.getId()));
        part.getLostExtentsList().forEach(lost::add);
      }
      hasGap = Iterables.any(chunks, Salvage::isGap);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Visits every version whose own row is readable. */
  void forEach(Consumer<Blob> visitor) {
    List<SnapshotRow> parts = new ArrayList<>();
    for (RowChunk chunk : chunks) {
      blobsIn(chunk, parts).forEach(visitor);
    }
  }

  /**
   * @param parts those that precede the chunk; afterwards, those that it ends with
   */
  private List<Blob> blobsIn(RowChunk chunk, List<SnapshotRow> parts) {
    if (Salvage.isGap(chunk)) {
      parts.clear();
    }
    List<Blob> blobs = new ArrayList<>();
    for (SnapshotRows table : chunk.getTablesList()) {
      if (table.getTable().equals("part")) {
        parts.addAll(table.getRowsList());
      } else if (table.getTable().equals("bucket")) {
        ownRows = chunk;
      } else if (RowData.isObjectTable(table.getTable())) {
        for (SnapshotRow row : table.getRowsList()) {
          blobs.add(
              new Blob(
                  table.getTable(),
                  row,
                  ChunkReader.value(row, SavedObject.parser()),
                  List.copyOf(parts)));
          parts.clear();
        }
      }
    }
    return blobs;
  }

  /** Whether all its parts are readable, and the index lists all its extents. */
  private boolean isDescribed(Blob blob) {
    List<Piece> pieces = blob.pieces();
    return pieces.stream().mapToLong(Piece::getLength).sum()
                + blob.object().getInlineContent().size()
            == blob.object().getManifest().getSizeBytes()
        && pieces.stream()
            .map(piece -> piece.getExtent().getId())
            .allMatch(id -> !hasGap || listed.contains(id) || Salvage.isStandIn(id));
  }

  /** Whether it is known without reading its data that some of that is lost. */
  boolean lacksDataOf(Blob blob) {
    return !isDescribed(blob)
        || blob.pieces().stream()
            .map(piece -> piece.getExtent().getId())
            .anyMatch(id -> lost.contains(id) || Salvage.isStandIn(id));
  }

  /** Old versions of a lost blob are left out, because one of them would have to be current. */
  private boolean isRestorable(Blob blob) {
    return isDescribed(blob) && KEPT.equals(names.get(blob.row().getKey()));
  }

  /**
   * Passes on the rows that a cluster can take in spite of the gaps, and names the others and those
   * that lack data.
   */
  void salvage(
      long takenMillis, Predicate<Piece> isDamaged, Consumer<RowChunk> target, Losses losses) {
    forEach(blob -> {
      boolean isLatest = blob.isCurrent() || blob.object().getManifest().getIsDeleteMarker();
      names.put(blob.row().getKey(), isLatest && isDescribed(blob) ? KEPT : DROPPED);
    });
    BucketRecord.Builder bucket = record(takenMillis).toBuilder();
    bucket.clearObjectCount().clearSizeBytes().clearOldVersionCount().clearOldVersionBytes();
    List<SnapshotRow> parts = new ArrayList<>();
    for (RowChunk chunk : chunks) {
      RowChunk.Builder kept = RowChunk.newBuilder();
      for (Blob blob : blobsIn(chunk, parts)) {
        if (!isRestorable(blob)
            || lacksDataOf(blob)
            || blob.pieces().stream().anyMatch(isDamaged)) {
          losses.add(nameOf(blob));
        }
        if (isRestorable(blob)) {
          // The parts of one object may have filled many chunks.
          for (List<SnapshotRow> some : Lists.partition(blob.parts(), PARTS_PER_CHUNK)) {
            target.accept(
                kept.addTables(SnapshotRows.newBuilder().setTable("part").addAllRows(some))
                    .build());
            kept.clear();
          }
          kept.addTablesBuilder().setTable(blob.table()).addRows(blob.row());
          count(blob, bucket);
        }
      }
      target.accept(kept.build());
    }
    RowChunk.Builder last = RowChunk.newBuilder();
    if (ownRows == null) {
      losses.add("the owner, policy and settings of " + Sections.describe(section));
    } else {
      ownRows.getTablesList().stream()
          .filter(table -> table.getTable().equals("bucket-config"))
          .forEach(last::addTables);
    }
    last.addTablesBuilder()
        .setTable("bucket")
        .addRowsBuilder()
        .setValue(bucket.build().toByteString());
    target.accept(last.build());
    nameUnknownBlobs(losses);
  }

  /** A bucket that has lost its own row is open only to root. */
  private BucketRecord record(long takenMillis) {
    return ownRows == null
        ? BucketRecord.newBuilder().setCreatedMillis(takenMillis).setOwner("root").build()
        : ChunkReader.value(ownRows.getTablesList().getLast().getRows(0), BucketRecord.parser());
  }

  private static void count(Blob blob, BucketRecord.Builder bucket) {
    Manifest version = blob.object().getManifest();
    if (blob.isCurrent()) {
      bucket.setObjectCount(bucket.getObjectCount() + 1);
      bucket.setSizeBytes(bucket.getSizeBytes() + version.getSizeBytes());
    } else {
      bucket.setOldVersionCount(bucket.getOldVersionCount() + 1);
      bucket.setOldVersionBytes(bucket.getOldVersionBytes() + version.getSizeBytes());
    }
    if (bucket.getVersioning() == Versioning.UNVERSIONED
        && (version.getIsVersioned() || !blob.isCurrent())) {
      bucket.setVersioning(Versioning.ENABLED);
    }
  }

  /** Adds an entry for the blobs that were in gaps, unless the bucket's row shows that none was. */
  void nameUnknownBlobs(Losses losses) {
    if (!hasGap) {
      return;
    }
    AtomicLong versions = new AtomicLong();
    forEach(_ -> versions.incrementAndGet());
    BucketRecord saved = record(0);
    long unknown = saved.getObjectCount() + saved.getOldVersionCount() - versions.get();
    if (ownRows == null || unknown > 0) {
      losses.add(
          "%s blobs of %s, and their names"
              .formatted(ownRows == null ? "perhaps some" : unknown, Sections.describe(section)));
    }
  }

  String nameOf(Blob blob) {
    return "blob %s/%s%s"
        .formatted(
            section.getName(),
            LostData.printable(blob.row().getKey().toStringUtf8()),
            blob.isCurrent()
                ? ""
                : " (version " + Manifests.versionId(blob.object().getManifest()) + ")");
  }

  @Override
  public void close() {
    List.of(listed, lost, names).forEach(DiskMap::close);
  }
}
