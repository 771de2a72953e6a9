package dev.trivet.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The store's own rows in {@link Table#LOCAL}: the last applied entry, the state hash after it,
 * whether the next entry is partly applied, and the format.
 */
final class StoreMetadata {
  private static final byte[] APPLIED_KEY = "applied".getBytes(UTF_8);

  /** Present while an entry is written in parts. */
  private static final byte[] PARTS_KEY = "parts".getBytes(UTF_8);

  private static final byte[] PRESENT = {1};

  private StoreMetadata() {}

  static LogPosition applied(Rows rows) {
    byte[] row = rows.get(Table.LOCAL, APPLIED_KEY);
    return row == null ? LogPosition.NONE : position(row);
  }

  static long hash(Rows rows) {
    byte[] row = rows.get(Table.LOCAL, APPLIED_KEY);
    return row == null ? 0 : ByteBuffer.wrap(row).getLong(16);
  }

  /** False if the last write was a part of an entry, and not its final part. */
  static boolean isConsistent(Rows rows) {
    return rows.get(Table.LOCAL, PARTS_KEY) == null;
  }

  /** Records that more parts of the entry follow. */
  static void writePart(OpenTables.Writes writes) {
    writes.put(Table.LOCAL, PARTS_KEY, PRESENT);
  }

  /**
   * Records that these writes complete the entry.
   *
   * @param isInParts whether parts of it were written before
   */
  static void writeEnd(
      OpenTables.Writes writes, LogPosition position, long hash, boolean isInParts) {
    writes.put(Table.LOCAL, APPLIED_KEY, encode(position, hash));
    if (isInParts) {
      writes.delete(Table.LOCAL, PARTS_KEY);
    }
  }

  /**
   * Marks a new store with this version's format, and checks that of an existing one.
   *
   * @throws dev.trivet.errors.TrivetException DATA_TOO_NEW or DATA_TOO_OLD
   */
  static void settleFormat(OpenTables open, Path directory) {
    byte @Nullable [] format = open.newest().get(Table.LOCAL, StoreFormat.KEY);
    if (format == null) {
      try (OpenTables.Writes writes = open.begin()) {
        writes.put(Table.LOCAL, StoreFormat.KEY, new byte[] {StoreFormat.BASE});
        writes.commit();
      }
    } else {
      requireReadable(format[0], directory);
    }
  }

  /**
   * Checks that this version can open a store of that format.
   *
   * @throws dev.trivet.errors.TrivetException DATA_TOO_NEW or DATA_TOO_OLD
   */
  static void requireReadable(byte format, Path directory) {
    if (format < StoreFormat.BASE) {
      throw ErrorCode.DATA_TOO_OLD.exception(
          "the store in %s has format %d, which predates release 0.1.0; start 0.2.0 on it once to convert it"
              .formatted(directory, format));
    }
    if (format > StoreFormat.NEWEST) {
      throw ErrorCode.DATA_TOO_NEW.exception(
          "the store in %s has format %d, this version reads formats up to %d"
              .formatted(directory, format, StoreFormat.NEWEST));
    }
  }

  static boolean matchesHash(Rows rows) {
    long hash = 0;
    for (Table table : Table.values()) {
      // The other tables are read for the checksums of their blocks.
      long sum = hashOf(rows, table);
      hash += table.isHashed() ? sum : 0;
    }
    return hash == hash(rows);
  }

  private static long hashOf(Rows rows, Table table) {
    long hash = 0;
    try (Cursor cursor = rows.scan(table, new byte[0], null)) {
      while (cursor.next()) {
        hash += RowHash.of(table, cursor.key(), cursor.value());
      }
    }
    return hash;
  }

  private static byte[] encode(LogPosition position, long hash) {
    return ByteBuffer.allocate(24)
        .putLong(position.term())
        .putLong(position.index())
        .putLong(hash)
        .array();
  }

  private static LogPosition position(byte[] row) {
    ByteBuffer fields = ByteBuffer.wrap(row);
    return new LogPosition(fields.getLong(), fields.getLong());
  }
}
