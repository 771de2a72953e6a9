package dev.trivet.state.leases;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.LeaseRecord;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;

/** Restores leases from a snapshot. Only their TTL matters, and it starts again. */
public final class RestoredLeases {
  private RestoredLeases() {}

  /** Restores one lease, unless it exists already. */
  public static void lease(EntryContext context, byte[] rowKey, byte[] value) {
    LeaseRecord lease = parse(rowKey, value);
    if (LeaseRows.find(context.rows(), lease.getId()) == null) {
      LeaseCommands.write(context, lease);
    }
  }

  /** A saved lease as this cluster stores it. Throws INVALID_ARGUMENT if the row is malformed. */
  public static LeaseRecord parse(byte[] rowKey, byte[] value) {
    LeaseRecord lease;
    try {
      lease = LeaseRecord.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a row of 'lease' is malformed", e);
    }
    if (!Arrays.equals(rowKey, LeaseRows.rowKey(lease.getId())) || lease.getTtlSeconds() <= 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a row of 'lease' is malformed");
    }
    return lease.toBuilder().clearExpiresMillis().clearGrant().build();
  }

  /** Whether there is any lease. */
  public static boolean exist(Rows rows) {
    try (Cursor cursor = rows.scan(Table.LEASE, new byte[0], null)) {
      return cursor.next();
    }
  }
}
