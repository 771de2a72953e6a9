package dev.trivet.state.staging;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The store as it will be after a standby's update: the update's staged rows over the stored ones.
 *
 * <p>A row's <em>address</em> is its table's code followed by its key. A staged row is stored under
 * the update's number and its address. Its value is empty for a deletion, and otherwise the byte 1
 * followed by the new value.
 */
public final class StagedRows implements Rows {
  /** A table's code is its position. Part of the store's format. */
  private static final List<Table> TABLES =
      List.of(
          Table.AUTH_USER,
          Table.AUTH_ROLE,
          Table.ACCESS_KEY,
          Table.CURRENT,
          Table.HISTORY,
          Table.REVISIONS,
          Table.LEASE,
          Table.LEASE_KEY,
          Table.VOLUME,
          Table.VOLUME_NAME,
          Table.INODE,
          Table.DENTRY,
          Table.SLICE,
          Table.XATTR,
          Table.ORPHAN,
          Table.SWEEP,
          Table.VOLUME_SNAPSHOT,
          Table.SAVED_ROW,
          Table.BUCKET,
          Table.BUCKET_CONFIG,
          Table.OBJECT,
          Table.OBJECT_VERSION,
          Table.NULL_VERSION,
          Table.INLINE);

  private static final byte STAGED = 'w';
  private static final int PREFIX_BYTES = 1 + Long.BYTES;
  private static final byte[] EMPTY = {};

  private final Rows stored;
  private final long update;

  public StagedRows(Rows stored, long update) {
    this.stored = stored;
    this.update = update;
  }

  /** Throws INVALID_ARGUMENT if the table's rows cannot be staged. */
  public static byte[] address(Table table, byte[] key) {
    int code = TABLES.indexOf(table);
    if (code < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a standby cannot take rows of '" + table.familyName() + "'");
    }
    return ByteBuffer.allocate(1 + key.length).put((byte) code).put(key).array();
  }

  public static Table tableOf(byte[] address) {
    return TABLES.get(address[0]);
  }

  public static byte[] keyOf(byte[] address) {
    return Arrays.copyOfRange(address, 1, address.length);
  }

  /** The address of the row that a cursor of {@link #changes} stands on. */
  public static byte[] addressAt(Cursor changes) {
    return Arrays.copyOfRange(changes.key(), PREFIX_BYTES, changes.key().length);
  }

  /** The new value in a staged row; null for a deletion. */
  public static byte @Nullable [] valueOf(byte[] staged) {
    return staged.length == 0 ? null : Arrays.copyOfRange(staged, 1, staged.length);
  }

  /**
   * Stages a new value, or with null a deletion. The batch must be the one that this object reads.
   */
  public void stage(Batch batch, Table table, byte[] key, byte @Nullable [] value) {
    batch.put(
        Table.STANDBY,
        row(address(table, key)),
        value == null
            ? EMPTY
            : ByteBuffer.allocate(1 + value.length).put((byte) 1).put(value).array());
  }

  public boolean isStaged(byte[] address) {
    return stored.get(Table.STANDBY, row(address)) != null;
  }

  /** The staged rows from an address on, as rows of {@link Table#STANDBY}. */
  public Cursor changes(byte[] fromAddress) {
    return stored.scan(Table.STANDBY, row(fromAddress), row(new byte[] {-1}));
  }

  /** The staged rows in a range of one table, as rows of {@link Table#STANDBY}. */
  public Cursor changes(Table table, byte[] from, byte @Nullable [] to) {
    return stored.scan(Table.STANDBY, row(address(table, from)), end(table, to));
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    byte[] staged =
        TABLES.contains(table) ? stored.get(Table.STANDBY, row(address(table, key))) : null;
    return staged == null ? stored.get(table, key) : valueOf(staged);
  }

  @Override
  public Cursor scan(Table table, byte[] from, byte @Nullable [] to) {
    Cursor lower = stored.scan(table, from, to);
    return TABLES.contains(table) ? new Merged(lower, changes(table, from, to), 1) : lower;
  }

  @Override
  public Cursor scanBackward(Table table, byte[] from, byte @Nullable [] to) {
    Cursor lower = stored.scanBackward(table, from, to);
    return TABLES.contains(table)
        ? new Merged(
            lower,
            stored.scanBackward(Table.STANDBY, row(address(table, from)), end(table, to)),
            -1)
        : lower;
  }

  private byte[] end(Table table, byte @Nullable [] to) {
    return row(to == null ? new byte[] {(byte) (TABLES.indexOf(table) + 1)} : address(table, to));
  }

  private byte[] row(byte[] address) {
    return ByteBuffer.allocate(PREFIX_BYTES + address.length)
        .put(STAGED)
        .putLong(update)
        .put(address)
        .array();
  }

  private static final class Merged implements Cursor {
    private final Cursor lower;
    private final Cursor staged;
    private final int direction;
    private boolean hasLower;
    private boolean hasStaged;
    private boolean isAtLower = true;
    private boolean isAtStaged = true;
    private byte[] stagedKey = EMPTY;

    Merged(Cursor lower, Cursor staged, int direction) {
      this.lower = lower;
      this.staged = staged;
      this.direction = direction;
    }

    @Override
    public boolean next() {
      do {
        if (isAtLower) {
          hasLower = lower.next();
        }
        if (isAtStaged) {
          hasStaged = staged.next();
          stagedKey = hasStaged ? keyOf(addressAt(staged)) : EMPTY;
        }
        int order =
            hasLower && hasStaged ? direction * Arrays.compareUnsigned(lower.key(), stagedKey) : 0;
        isAtLower = hasLower && order <= 0;
        isAtStaged = hasStaged && order >= 0;
      } while (isAtStaged && staged.value().length == 0);
      return isAtLower || isAtStaged;
    }

    @Override
    public byte[] key() {
      return isAtStaged ? stagedKey : lower.key();
    }

    @Override
    public byte[] value() {
      return isAtStaged ? requireNonNull(valueOf(staged.value())) : lower.value();
    }

    @Override
    public void close() {
      try (lower) {
        staged.close();
      }
    }
  }
}
