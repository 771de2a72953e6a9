package dev.trivet.state.cluster;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;

/** The replicated settings. Each is a {@link Counter} whose initial value is the default. */
public final class Settings {
  private static final long MAX_TRASH_RETENTION_MILLIS = 365 * 24 * 3_600_000L;

  private Settings() {}

  /** Every setting's value. */
  public static ClusterSettings in(Rows rows) {
    return ClusterSettings.newBuilder()
        .setIsStorageOpen(Counter.STORAGE_OPEN.in(rows) != 0)
        .setTrashRetentionMillis(Counter.TRASH_RETENTION_MILLIS.in(rows))
        .build();
  }

  /** Changes the settings that are present in the command. */
  public static Outcome change(EntryContext context, ClusterSettings command) {
    long retention = command.getTrashRetentionMillis();
    if (retention < 0 || retention > MAX_TRASH_RETENTION_MILLIS) {
      return EntryContext.refuse(
          ErrorCode.INVALID_ARGUMENT,
          "the trash retention must be between 0 and 365 days, got " + retention + " ms");
    }
    if (command.hasTrashRetentionMillis()) {
      context.set(Counter.TRASH_RETENTION_MILLIS, retention);
    }
    if (command.hasIsStorageOpen()) {
      context.set(Counter.STORAGE_OPEN, command.getIsStorageOpen() ? 1 : 0);
    }
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }
}
