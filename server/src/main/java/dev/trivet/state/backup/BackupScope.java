package dev.trivet.state.backup;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** What a backup does with a table. A new table does not compile until it is listed here. */
public enum BackupScope {
  /** Saved and restored as in a snapshot of the key-value store. */
  KEYS,
  /** Copied as it is, and restored only together with everything else. */
  CLUSTER,
  /** Its keys begin with a volume's id. Copied with that volume, and restored under the new id. */
  VOLUME,
  /** Saved with its bucket by {@code SavedBuckets}, which must know the table. */
  BUCKET,
  /** Rebuilt from other tables' rows during a restore. */
  DERIVED,
  /** Belongs to the running cluster, its members or its clients. */
  LEFT_OUT;

  private static final Map<String, Table> BY_NAME =
      Arrays.stream(Table.values()).collect(Collectors.toMap(Table::familyName, table -> table));

  public static BackupScope of(Table table) {
    return switch (table) {
      case HISTORY, VERSION, REVISIONS, LEASE, AUTH_USER, AUTH_ROLE -> KEYS;
      case ACCESS_KEY -> CLUSTER;
      case VOLUME, INODE, DENTRY, SLICE, XATTR, ORPHAN, SWEEP -> VOLUME;
      case VOLUME_SNAPSHOT, SAVED_ROW -> VOLUME;
      case BUCKET, BUCKET_CONFIG, OBJECT, OBJECT_VERSION, INLINE, PART -> BUCKET;
      // Of META, the settings are saved.
      case META, CURRENT, LEASE_KEY, DUE, EXTENT, NULL_VERSION, VOLUME_NAME -> DERIVED;
      case SPACE_INDEX -> DERIVED;
      case SERVER_REPORT, SESSION, SESSION_ANSWER, REQUEST, AUTH_TOKEN, UPLOAD -> LEFT_OUT;
      // A copy of a cluster must not send the original's heartbeat or repeat its events.
      case WEBHOOK, EVENT_QUEUE -> LEFT_OUT;
      case VOLUME_MOUNTS, VOLUME_CHANGE, FILE_LOCK, DELEGATION, JOURNAL, STANDBY -> LEFT_OUT;
      case GARBAGE, PART_SWEEP, PLACE, LAYOUT, BACKUP, RESTORE, LOCAL, MISSING -> LEFT_OUT;
    };
  }

  /** The tables of this scope, in the order of their declaration. */
  public List<Table> tables() {
    return Arrays.stream(Table.values()).filter(table -> of(table) == this).toList();
  }

  /**
   * The table that a backup's rows name.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if this scope has no such table
   */
  public Table table(String name) {
    Table table = BY_NAME.get(name);
    if (table == null || of(table) != this) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the backup has rows of the unknown table '" + name + "': use a newer version");
    }
    return table;
  }

  public boolean has(String tableName) {
    Table table = BY_NAME.get(tableName);
    return table != null && of(table) == this;
  }
}
