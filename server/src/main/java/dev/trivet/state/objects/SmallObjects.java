package dev.trivet.state.objects;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ManifestOrBuilder;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Batch;
import dev.trivet.store.RowHash;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one bucket's object versions whose manifest is inline.
 *
 * <p>They start as a row of {@link Table#INLINE}. From feature level 7 on the cleaner packs them
 * into shared extents. For this a bucket has a pseudo-volume, in which a version is one slice with
 * the version as its content number. Packs are therefore counted, checked and cleaned like a
 * volume's extents, and restoring a bucket does not bring other buckets' data along. The manifest
 * never changes, so clients cannot tell the difference.
 *
 * <p>Invariant: a version has either an inline row or a slice in an extent. A slice without a
 * source marks an inline row that waits to be packed.
 *
 * @param volume the id of the pseudo-volume
 */
public record SmallObjects(long volume) {
  /** The lowest id of a pseudo-volume. The ids of volumes count up from 1. */
  public static final long FIRST_VOLUME = 1L << 62;

  /** Smaller versions stay in the store. Part of the log's format. */
  public static final int MIN_PACKED_BYTES = 1 << 10;

  /** Version numbers are unique in the cluster, so buckets with equal hashes only share packs. */
  public static SmallObjects of(String bucket) {
    return new SmallObjects(
        FIRST_VOLUME | (RowHash.of(Table.BUCKET, ObjectRows.bucketKey(bucket)) >>> 3));
  }

  public static boolean isPseudoVolume(long id) {
    return id >= FIRST_VOLUME;
  }

  /** A version's bytes, or their place in a pack; null if there is no such version. */
  public @Nullable Slice find(Rows rows, long version) {
    byte[] inline = rows.get(Table.INLINE, ObjectRows.number(version));
    if (inline != null) {
      return inline(UnsafeByteOperations.unsafeWrap(inline));
    }
    Slice packed = slice(rows, version);
    return packed != null && packed.hasExtent() ? packed : null;
  }

  /** Like {@link #find}, for an inline manifest from the same rows. */
  public Slice require(Rows rows, Manifest manifest) {
    Slice content = find(rows, manifest.getVersion());
    if (content == null) {
      throw new IllegalStateException(
          "the inline bytes of object version " + manifest.getVersion() + " are not in the store");
    }
    return content;
  }

  /** Like {@link #find}, but also null if the version has no slice in this pseudo-volume. */
  public @Nullable Slice findMovable(Rows rows, long version) {
    Slice slice = slice(rows, version);
    return slice == null || slice.hasExtent() ? slice : find(rows, version);
  }

  /** Points a movable version at a copy of its bytes. The caller counts the references. */
  public void move(Batch rows, long version, Slice packed) {
    rows.delete(Table.INLINE, ObjectRows.number(version));
    rows.put(Table.SLICE, sliceKey(version), packed.toByteArray());
  }

  /** Marks the version in a row of manifests, which may be older than level 7, for packing. */
  public static void markStored(Batch rows, byte[] key, byte[] manifest) {
    of(ObjectRows.bucketIn(key)).mark(rows, ObjectRows.manifest(manifest));
  }

  /** The pack that a slice is in. */
  public static Extent packOf(Slice content) {
    ExtentRange range = content.getExtent();
    return Extent.newBuilder()
        .setId(range.getExtentId())
        .setSizeBytes(range.getSizeBytes())
        .build();
  }

  static ExtentId idOfPack(Slice content) {
    return ExtentId.of(content.getExtent().getExtentId());
  }

  static Slice inline(ByteString bytes) {
    return Slice.newBuilder().setLength(bytes.size()).setInline(bytes).build();
  }

  /** Stores a new version's bytes, or shares those in a pack. */
  void add(EntryContext context, ManifestOrBuilder manifest, Slice content) {
    long version = manifest.getVersion();
    if (content.hasExtent()) {
      ExtentReferences.retain(context, idOfPack(content), content.getExtent().getSizeBytes());
      context.rows().put(Table.SLICE, sliceKey(version), content.toByteArray());
    } else {
      context
          .rows()
          .put(Table.INLINE, ObjectRows.number(version), content.getInline().toByteArray());
      mark(context.rows(), manifest);
    }
  }

  /** Gives a version a slice, if it is worth packing and has none. */
  void mark(Batch rows, ManifestOrBuilder manifest) {
    if (manifest.getIsInline()
        && manifest.getSizeBytes() >= MIN_PACKED_BYTES
        && FeatureLevel.in(rows) >= FeatureLevel.LARGE_DATA
        && slice(rows, manifest.getVersion()) == null) {
      Slice marker = Slice.newBuilder().setLength(manifest.getSizeBytes()).build();
      rows.put(Table.SLICE, sliceKey(manifest.getVersion()), marker.toByteArray());
    }
  }

  void remove(EntryContext context, long version) {
    Slice slice = slice(context.rows(), version);
    if (slice != null) {
      context.rows().delete(Table.SLICE, sliceKey(version));
    }
    if (slice != null && slice.hasExtent()) {
      ExtentReferences.releaseDeleted(context, idOfPack(slice));
    } else {
      context.rows().delete(Table.INLINE, ObjectRows.number(version));
    }
  }

  private @Nullable Slice slice(Rows rows, long version) {
    byte[] row = rows.get(Table.SLICE, sliceKey(version));
    return row == null ? null : ObjectRows.decode(Slice.parser(), row);
  }

  byte[] sliceKey(long version) {
    return ByteBuffer.allocate(3 * Long.BYTES).putLong(volume).putLong(version).putLong(0).array();
  }
}
