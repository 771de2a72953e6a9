package dev.trivet.state.cluster;

import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RaiseFeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import dev.trivet.store.StoreFormat;

/**
 * The cluster's feature level: a replicated counter that says which commands, fields and rules are
 * in use.
 *
 * <p>Invariants: the level never falls; it is raised only when every member supports the new level;
 * while the cluster is at level N, this build writes exactly the rows that a build whose highest
 * level is N writes. Nodes of both builds can therefore be mixed, and an upgrade can be undone
 * until it is finalized.
 *
 * <p>A cluster serves only from {@link ServedLevel#LOWEST} on. The rules of the lower levels remain
 * in apply, because any start may replay a log from its first entry.
 */
public final class FeatureLevel {
  /** Owners and permissions of volumes and buckets, the trash, quota changes, settings. */
  public static final int STORAGE_CONTROL = 1;

  /** The mount journal, extended attributes, the cleaner, and the object features of S3. */
  public static final int EXTENDED_STORAGE = 2;

  /** Limits on one command's work in apply, and the other commands and fields of version 0.3. */
  public static final int BOUNDED_COMMANDS = 3;

  /** Journals beside the Raft log. */
  public static final int REPLICATED_JOURNAL = 4;

  /** Short leases of sessions, and the faster protocol of shared volumes. */
  public static final int SHORT_LEASES = 5;

  /** Extents that are spread over more than three members. */
  public static final int LAYOUT = 6;

  /** Background work that follows changes, and the other commands and fields of version 0.4. */
  public static final int LARGE_DATA = 7;

  /** The commands, fields and rules of version 0.5. */
  public static final int VERSION_0_5 = 8;

  /** The commands, fields and rules of version 0.6. */
  public static final int VERSION_0_6 = 9;

  /** The commands, fields and rules of version 0.7. */
  public static final int VERSION_0_7 = 10;

  /** The commands, fields and rules of version 0.8. */
  public static final int VERSION_0_8 = 11;

  /** The highest level that this build supports. */
  public static final int HIGHEST = VERSION_0_8;

  private FeatureLevel() {}

  /** The cluster's level. */
  public static int in(Rows rows) {
    return (int) Counter.FEATURE_LEVEL.in(rows);
  }

  /**
   * The lowest level at which a command may enter the log. It is 0 for the commands of version 0.6,
   * because no node proposes anything below that level.
   */
  public static int requiredBy(Command command) {
    if (extendsCopies(command) || extendsLimits(command) || extendsOperation(command)) {
      return VERSION_0_8;
    }
    return extendsAccess(command) || extendsVolumes(command) || extendsRecords(command)
        ? VERSION_0_7
        : 0;
  }

  private static boolean extendsCopies(Command command) {
    return command.getUpdateVolume().hasRename()
        || command.hasStackDrill()
        || command.getCreateBucket().getIsUnfinished()
        || command.getObject().getUpdateBucket().getFinishes();
  }

  private static boolean extendsAccess(Command command) {
    return command.hasEndToken()
        || command.hasUpdateAccessKey()
        || !command.getIssueToken().getSecretSha256().isEmpty()
        || !command.getCreateAccessKey().getSettings().getBucket().isEmpty()
        || command.getCreateAccessKey().getSettings().getLifetimeMillis() != 0;
  }

  private static boolean extendsVolumes(Command command) {
    return command.getUpdateVolume().hasStackOptions()
        || command.getVolumeSnapshot().hasFlush()
        || command.getRenewSession().getFlushed() != 0
        || command.getMutateVolume().getOperationsList().stream()
            .anyMatch(each -> each.getSetXattr().hasExists())
        || command.getPurgeTrash().getId() != 0
        || command.getDeleteVolume().getId() != 0
        || command.getVolumeSnapshot().getDelete().hasId()
        || command.getVolumeSnapshot().getRollback().hasId();
  }

  private static boolean extendsRecords(Command command) {
    return command.getBackupRun().getHistory().getAdded().getIsPlainByChoice()
        || command.getCreateVolume().getSkipsBackups()
        || command.getUpdateVolume().hasSkipsBackups()
        || command.getObject().getUpdateBucket().hasSkipsBackups()
        || command.getWebhook().getProgress().getIsDelivered();
  }

  private static boolean extendsLimits(Command command) {
    return command.getUpdateVolume().hasSnapshotLimit()
        || command.getCreateAccessKey().getSettings().getMayDeleteVersions()
        || command.getCreateAccessKey().getSettings().getMaySetRetention();
  }

  private static boolean extendsOperation(Command command) {
    RunUpdate run = command.getBackupRun();
    return command.getUpdateVolume().getId() != 0
        || !run.getScheduleName().isEmpty()
        || !run.getSchedule().getEndpoint().isEmpty()
        || !run.getHistory().getAdded().getScheduleName().isEmpty();
  }

  /** The error for a request that needs a higher level than the cluster has. */
  public static TrivetException tooLow(int required, int current) {
    return ErrorCode.UPGRADE_NOT_FINALIZED.exception(
        "this request needs feature level " + required + ", the cluster is at level " + current);
  }

  /** The command that raises the level. */
  public static Command raiseTo(int level) {
    return Command.newBuilder()
        .setRaiseFeatureLevel(RaiseFeatureLevel.newBuilder().setLevel(level))
        .build();
  }

  /**
   * Raises the level, and with it the store's format, so that older builds do not open it.
   *
   * @throws TrivetException DATA_TOO_NEW, which stops the node, if this build lacks the level
   */
  public static Outcome raise(EntryContext context, RaiseFeatureLevel command) {
    long level = Integer.toUnsignedLong(command.getLevel());
    if (level > HIGHEST) {
      throw ErrorCode.DATA_TOO_NEW.exception(
          "the cluster is at feature level "
              + level
              + ", this version supports levels up to "
              + HIGHEST);
    }
    if (level > in(context.rows())) {
      context.set(Counter.FEATURE_LEVEL, level);
      StoreFormat.raise(context.rows(), (int) level);
    }
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }
}
