package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads of buckets, objects and extents, on a view or a batch. */
public final class ObjectQueries {
  /** An object and its name. */
  public record Named(String key, Manifest manifest) {}

  /**
   * A part of a listing.
   *
   * @param more whether the bucket has more names that match
   */
  public record Page(List<Named> objects, boolean more) {
    public Page {
      objects = List.copyOf(objects);
    }
  }

  /** An extent whose last reference was released at this log time. */
  public record Garbage(ExtentId id, long releasedMillis) {}

  private ObjectQueries() {}

  /** Null when there is no such bucket. */
  public static @Nullable BucketRecord bucket(Rows rows, String name) {
    byte[] row = rows.get(Table.BUCKET, ObjectRows.bucketKey(name));
    return row == null ? null : ObjectRows.bucket(row);
  }

  /** Throws BUCKET_NOT_FOUND if there is no such bucket. */
  public static BucketRecord requireBucket(Rows rows, String name) {
    BucketRecord bucket = bucket(rows, name);
    if (bucket == null) {
      throw ErrorCode.BUCKET_NOT_FOUND.exception("no bucket '" + name + "'");
    }
    return bucket;
  }

  /** Null if the bucket has no configuration of this kind. */
  public static @Nullable BucketConfig config(Rows rows, String bucket, BucketConfig.Kind kind) {
    if (kind == BucketConfig.Kind.UNRECOGNIZED) {
      return null;
    }
    byte[] row = rows.get(Table.BUCKET_CONFIG, ObjectRows.configKey(kind, bucket));
    return row == null ? null : ObjectRows.decode(BucketConfig.parser(), row);
  }

  /** The first bucket after this name that has lifecycle rules; null if there is none. */
  public static @Nullable String nextWithLifecycle(Rows rows, String after) {
    byte[] from = ObjectRows.configKey(BucketConfig.Kind.LIFECYCLE, after + '\0');
    byte[] end = ObjectRows.behindPrefix(ObjectRows.configKey(BucketConfig.Kind.LIFECYCLE, ""));
    try (Cursor cursor = rows.scan(Table.BUCKET_CONFIG, from, end)) {
      return cursor.next() ? new String(cursor.key(), UTF_8).substring(1) : null;
    }
  }

  /** At most {@code limit} buckets, in the order of their names. */
  public static List<BucketRecord> buckets(Rows rows, int limit) {
    return buckets(rows, "", _ -> true, limit);
  }

  /**
   * At most {@code limit} of the wanted buckets whose names come after {@code startAfter}, in
   * order.
   */
  public static List<BucketRecord> buckets(
      Rows rows, String startAfter, Predicate<BucketRecord> isWanted, int limit) {
    List<BucketRecord> buckets = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.BUCKET, ObjectRows.bucketKey(startAfter + '\0'), null)) {
      while (buckets.size() < limit && cursor.next()) {
        BucketRecord bucket = ObjectRows.bucket(cursor.value());
        if (isWanted.test(bucket)) {
          buckets.add(bucket);
        }
      }
    }
    return buckets;
  }

  /** Null when there is no such object or no such bucket. */
  public static @Nullable Manifest head(Rows rows, String bucket, String key) {
    byte[] row = rows.get(Table.OBJECT, ObjectRows.objectKey(bucket, key));
    return row == null ? null : ObjectRows.manifest(row);
  }

  /**
   * Objects in the order of their names' bytes.
   *
   * @param startAfter names up to and including this one are left out
   */
  public static Page list(Rows rows, String bucket, String prefix, String startAfter, int limit) {
    byte[] first = ObjectRows.objectKey(bucket, prefix);
    byte[] after = ObjectRows.objectKey(bucket, startAfter);
    byte[] end = ObjectRows.behindPrefix(first);
    byte[] from = Arrays.compareUnsigned(after, first) > 0 ? after : first;
    List<Named> objects = new ArrayList<>();
    if (Arrays.compareUnsigned(from, end) >= 0) {
      return new Page(objects, false);
    }
    try (Cursor cursor = rows.scan(Table.OBJECT, from, end)) {
      while (cursor.next()) {
        if (!startAfter.isEmpty() && Arrays.equals(cursor.key(), after)) {
          continue;
        }
        if (objects.size() == limit) {
          return new Page(objects, true);
        }
        objects.add(
            new Named(
                ObjectRows.nameIn(cursor.key(), bucket), ObjectRows.manifest(cursor.value())));
      }
    }
    return new Page(objects, false);
  }

  /** Null when the state does not know the extent. References are 0 while it is garbage. */
  public static @Nullable ExtentRecord extent(Rows rows, ExtentId id) {
    byte[] row = rows.get(Table.EXTENT, id.toBytes());
    return row == null ? null : ExtentReferences.decode(row);
  }

  /**
   * Extents that something refers to, in the order of their ids.
   *
   * @param after ids up to and including this one are left out; null to begin
   */
  public static List<ExtentId> referencedExtents(Rows rows, @Nullable ExtentId after, int limit) {
    return referencedBetween(rows, after == null ? new byte[0] : successor(after), null, limit);
  }

  private static List<ExtentId> referencedBetween(
      Rows rows, byte[] from, byte @Nullable [] to, int limit) {
    List<ExtentId> ids = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.EXTENT, from, to)) {
      while (ids.size() < limit && cursor.next()) {
        if (ExtentReferences.decode(cursor.value()).getReferences() > 0) {
          ids.add(ExtentId.of(cursor.key()));
        }
      }
    }
    return ids;
  }

  /**
   * The referenced extents of one partition, in ascending order.
   *
   * @param after the exclusive lower bound, in that partition; null for none
   */
  public static List<ExtentId> referencedInPartition(
      Rows rows, int partition, @Nullable ExtentId after, int limit) {
    byte[] from = after == null ? new byte[] {(byte) partition} : successor(after);
    return referencedBetween(
        rows, from, partition == 0xff ? null : new byte[] {(byte) (partition + 1)}, limit);
  }

  private static byte[] successor(ExtentId id) {
    return Arrays.copyOf(id.toBytes(), ExtentId.BYTES + 1);
  }

  /** Garbage from before a log time, from the oldest on. */
  public static List<Garbage> garbage(Rows rows, long beforeMillis, int limit) {
    return garbage(rows, null, beforeMillis, limit);
  }

  /**
   * Garbage from before a log time, from the oldest on.
   *
   * @param after rows up to and including this one are left out; null to begin
   */
  public static List<Garbage> garbage(
      Rows rows, @Nullable Garbage after, long beforeMillis, int limit) {
    List<Garbage> found = new ArrayList<>();
    byte[] from = new byte[0];
    if (after != null) {
      byte[] last = ExtentReferences.garbageKey(after.releasedMillis(), after.id());
      from = Arrays.copyOf(last, last.length + 1);
    }
    byte[] end = ExtentReferences.garbageKey(Math.max(0, beforeMillis), new ExtentId(0, 0));
    if (Arrays.compareUnsigned(from, end) >= 0) {
      return found;
    }
    try (Cursor cursor = rows.scan(Table.GARBAGE, from, end)) {
      while (found.size() < limit && cursor.next()) {
        found.add(
            new Garbage(
                ExtentReferences.garbageId(cursor.key()),
                ExtentReferences.garbageMillis(cursor.key())));
      }
    }
    return found;
  }
}
