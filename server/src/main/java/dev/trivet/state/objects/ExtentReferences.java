package dev.trivet.state.objects;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Exact reference counts of extents.
 *
 * <p>Invariants: an extent's row counts the manifests and slices that name it; a row that counts
 * zero has exactly one row in the table of garbage, and never counts up again: its files may be
 * unlinked on some node already.
 *
 * <p>A command that replaces references retains the new ones before it releases the old ones, so
 * that an extent which stays does not pass through zero.
 */
public final class ExtentReferences {
  private static final byte[] NO_VALUE = {};

  private ExtentReferences() {}

  /**
   * False if the extent is garbage, or is new and was uploaded to holders that have changed since.
   * A command that refers to it must then be rejected.
   */
  public static boolean mayRetain(EntryContext context, ExtentId id) {
    ExtentRecord record = record(context, id);
    return record == null ? Layout.accepts(context.rows(), id) : record.getReferences() > 0;
  }

  /**
   * Adds a reference.
   *
   * @param sizeBytes the extent's size; only that of the first reference is stored
   * @throws IllegalStateException if the extent is garbage, which {@link #mayRetain} would have
   *     shown
   */
  public static void retain(EntryContext context, ExtentId id, long sizeBytes) {
    retain(context, id, sizeBytes, 0);
  }

  /**
   * Counts one more reference for a write to a volume. From feature level 1 on, an extent belongs
   * to the volume that referred to it first: a writer that learns another id cannot read or pin it.
   *
   * @throws dev.trivet.errors.TrivetException PERMISSION_DENIED if it belongs to something else
   */
  public static void retainForVolume(
      EntryContext context, ExtentId id, long sizeBytes, long volumeId) {
    if (FeatureLevel.in(context.rows()) < FeatureLevel.STORAGE_CONTROL) {
      retain(context, id, sizeBytes);
      return;
    }
    ExtentRecord record = record(context, id);
    if (record != null && record.getVolumeId() != volumeId) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "permission denied: extent " + id + " was not uploaded for this volume");
    }
    retain(context, id, sizeBytes, volumeId);
  }

  /**
   * Counts one more reference to an extent that a restore holds. The extent belongs to the first
   * volume that refers to it.
   */
  public static void retainRestored(EntryContext context, ExtentId id, long volumeId) {
    ExtentRecord record =
        Objects.requireNonNull(record(context, id), "a restore holds no such extent");
    long owner = record.getVolumeId() == 0 ? volumeId : record.getVolumeId();
    write(context, id, record.toBuilder().setVolumeId(owner).build(), record.getReferences() + 1);
  }

  private static void retain(EntryContext context, ExtentId id, long sizeBytes, long volumeId) {
    ExtentRecord record = record(context, id);
    if (record == null) {
      write(
          context,
          id,
          ExtentRecord.newBuilder().setSizeBytes(sizeBytes).setVolumeId(volumeId).build(),
          1);
      context.tell(new Change.ExtentReferenced(id));
      return;
    }
    if (record.getReferences() == 0) {
      throw new IllegalStateException("extent " + id + " is garbage and cannot be named again");
    }
    write(context, id, record, record.getReferences() + 1);
  }

  /**
   * Removes a reference. With the last one, the extent becomes garbage.
   *
   * @throws IllegalStateException when nothing refers to the extent
   */
  public static void release(EntryContext context, ExtentId id) {
    ExtentRecord record = record(context, id);
    if (record == null || record.getReferences() == 0) {
      throw new IllegalStateException("extent " + id + " is released more often than retained");
    }
    write(context, id, record, record.getReferences() - 1);
    if (record.getReferences() == 1) {
      context.rows().put(Table.GARBAGE, garbageKey(context.timeMillis(), id), NO_VALUE);
      context.rows().delete(Table.MISSING, id.toBytes());
      context.tell(new Change.ExtentReleased(id));
    }
  }

  /**
   * Records that an extent may hold deleted data, so that backups leave that out and the cleaner
   * erases it. Does nothing below feature level 8, or if the extent is garbage.
   */
  public static void noteDeletion(EntryContext context, ExtentId id) {
    ExtentRecord record =
        FeatureLevel.in(context.rows()) < FeatureLevel.VERSION_0_5 ? null : record(context, id);
    if (record != null && record.getReferences() > 0 && record.getDeletedMillis() == 0) {
      ExtentRecord noted = record.toBuilder().setDeletedMillis(context.timeMillis()).build();
      write(context, id, noted, record.getReferences());
    }
  }

  /** Like {@link #release}, for the reference of deleted data. */
  public static void releaseDeleted(EntryContext context, ExtentId id) {
    release(context, id);
    noteDeletion(context, id);
  }

  /** Deletes the rows of an extent that is garbage. */
  static void forget(EntryContext context, byte[] garbageKey) {
    context.rows().delete(Table.GARBAGE, garbageKey);
    context.rows().delete(Table.EXTENT, garbageId(garbageKey).toBytes());
  }

  /** Row of the table of garbage: time of the release, then the id. */
  static byte[] garbageKey(long millis, ExtentId id) {
    return ByteBuffer.allocate(8 + ExtentId.BYTES).putLong(millis).put(id.toBytes()).array();
  }

  static long garbageMillis(byte[] garbageKey) {
    return ByteBuffer.wrap(garbageKey).getLong();
  }

  static ExtentId garbageId(byte[] garbageKey) {
    ByteBuffer fields = ByteBuffer.wrap(garbageKey);
    return new ExtentId(fields.getLong(8), fields.getLong(16));
  }

  private static @Nullable ExtentRecord record(EntryContext context, ExtentId id) {
    byte[] row = context.rows().get(Table.EXTENT, id.toBytes());
    return row == null ? null : decode(row);
  }

  /** Parses a row of the table of extents. */
  public static ExtentRecord decode(byte[] row) {
    try {
      return ExtentRecord.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of the table of extents cannot be read", e);
    }
  }

  private static void write(EntryContext context, ExtentId id, ExtentRecord old, long references) {
    ExtentRecord record = old.toBuilder().setReferences(references).build();
    context.rows().put(Table.EXTENT, id.toBytes(), record.toByteArray());
  }
}
