package dev.trivet.state.standby;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.proto.standby.StandbyRecord;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.staging.StagedRows;
import dev.trivet.store.Batch;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/** The record of a standby, which stays after its promotion. */
public final class StandbyState {
  private static final byte[] RECORD = {'y'};

  private StandbyState() {}

  public static boolean isActive(Rows rows) {
    return Counter.STANDBY.in(rows) != 0;
  }

  public static boolean isMerging(Rows rows) {
    return read(rows).getStatus().getPhase() == Phase.MERGING;
  }

  /** The status, with the lag at this time. */
  public static StandbyStatus status(Rows rows, long nowMillis) {
    StandbyStatus status = read(rows).getStatus();
    return isActive(rows) && !status.getBackupId().isEmpty()
        ? status.toBuilder().setLagMillis(Math.max(0, nowMillis - status.getTakenMillis())).build()
        : status;
  }

  /** What readers see of the stored rows. */
  public static Rows visibleRows(Rows stored) {
    if (!isActive(stored)) {
      return stored;
    }
    StandbyStatus status = read(stored).getStatus();
    return status.getPhase() == Phase.MERGING
        ? new StagedRows(stored, status.getUpdateNumber())
        : stored;
  }

  static StandbyRecord read(Rows rows) {
    byte[] row = rows.get(Table.BACKUP, RECORD);
    return row == null ? StandbyRecord.getDefaultInstance() : parse(StandbyRecord.parser(), row);
  }

  static void write(Batch rows, StandbyRecord.Builder record) {
    rows.put(Table.BACKUP, RECORD, record.build().toByteArray());
  }

  static void enter(StandbyRecord.Builder record, Phase phase) {
    record.clearPosition().clearIsInSecondPass().getStatusBuilder().setPhase(phase);
  }

  static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of the standby cannot be read", e);
    }
  }
}
