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
  private static final long MIN_HEAL_AFTER_MILLIS = 1000;
  private static final long MAX_HEAL_AFTER_MILLIS = 365 * 24 * 3_600_000L;
  private static final long MIN_MOVE_BYTES_PER_SECOND = 64 << 10;

  private Settings() {}

  /** Every setting's value. */
  public static ClusterSettings in(Rows rows) {
    ClusterSettings.Builder settings = ClusterSettings.newBuilder();
    if (FeatureLevel.in(rows) >= FeatureLevel.LAYOUT) {
      settings
          .setHealAfterMillis(Counter.HEAL_AFTER_MILLIS.in(rows))
          .setMoveBytesPerSecond(Counter.MOVE_BYTES_PER_SECOND.in(rows));
    }
    return settings
        .setIsStorageOpen(Counter.STORAGE_OPEN.in(rows) != 0)
        .setTrashRetentionMillis(Counter.TRASH_RETENTION_MILLIS.in(rows))
        .build();
  }

  /** The settings that a backup carries: those of the layout belong to one cluster's servers. */
  public static ClusterSettings portable(ClusterSettings settings) {
    return settings.toBuilder().clearHealAfterMillis().clearMoveBytesPerSecond().build();
  }

  /** Changes the settings that are present in the command. */
  public static Outcome change(EntryContext context, ClusterSettings command) {
    long retention = command.getTrashRetentionMillis();
    if (retention < 0 || retention > MAX_TRASH_RETENTION_MILLIS) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "the trash retention must be between 0 and 365 days, got " + retention + " ms");
    }
    long healAfter = command.getHealAfterMillis();
    if (healAfter != 0
        && (healAfter < MIN_HEAL_AFTER_MILLIS || healAfter > MAX_HEAL_AFTER_MILLIS)) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "the heal delay must be 0 (never) or between 1 second and 365 days, got "
              + healAfter
              + " ms");
    }
    long bandwidth = command.getMoveBytesPerSecond();
    if (bandwidth != 0 && bandwidth < MIN_MOVE_BYTES_PER_SECOND) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "the move bandwidth must be 0 (no limit) or at least 64 KiB/s, got "
              + bandwidth
              + " B/s");
    }
    if (command.hasHealAfterMillis()) {
      context.set(Counter.HEAL_AFTER_MILLIS, healAfter);
    }
    if (command.hasMoveBytesPerSecond()) {
      context.set(Counter.MOVE_BYTES_PER_SECOND, bandwidth);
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
