package dev.trivet.state.keys;

import dev.trivet.state.staging.StagedRows;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * Stages the current values and lease attachments that follow from changes of a standby's history.
 * All additions must come before the first removal.
 */
public final class StandbyKeys {
  private final Batch batch;
  private final StagedRows staged;

  public StandbyKeys(Batch batch, StagedRows staged) {
    this.batch = batch;
    this.staged = staged;
  }

  /** Throws INVALID_ARGUMENT if the row is malformed. */
  public void added(byte[] historyRow, byte[] value) {
    KeyRow version = RestoredKeys.parse(historyRow, value);
    byte[] key = KeyTables.keyOf(historyRow);
    if (!RestoredKeys.hasNewer(staged, key, version.mod())) {
      setCurrent(key, version.isTombstone() ? null : version);
    }
  }

  /** Compaction removes a key's versions oldest first, so none is left once the newest is gone. */
  public void removed(byte[] historyRow) {
    byte[] key = KeyTables.keyOf(historyRow);
    byte[] current = staged.get(Table.CURRENT, key);
    if (current != null && KeyRow.of(current).mod() == KeyTables.revisionOf(historyRow)) {
      setCurrent(key, null);
    }
  }

  private void setCurrent(byte[] key, @Nullable KeyRow version) {
    byte[] before = staged.get(Table.CURRENT, key);
    long formerLease = before == null ? 0 : KeyRow.of(before).lease();
    if (formerLease != 0) {
      staged.stage(batch, Table.LEASE_KEY, KeyWriter.leaseKey(formerLease, key), null);
    }
    if (version != null && version.lease() != 0) {
      staged.stage(
          batch, Table.LEASE_KEY, KeyWriter.leaseKey(version.lease(), key), KeyWriter.PRESENT);
    }
    staged.stage(batch, Table.CURRENT, key, version == null ? null : version.bytes());
  }
}
