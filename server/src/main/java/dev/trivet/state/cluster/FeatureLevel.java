package dev.trivet.state.cluster;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RaiseFeatureLevel;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.MountUpdate;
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

  /** The highest level that this build supports. */
  public static final int HIGHEST = VERSION_0_7;

  private FeatureLevel() {}

  /** The cluster's level. */
  public static int in(Rows rows) {
    return (int) Counter.FEATURE_LEVEL.in(rows);
  }

  /** The lowest level at which a command may enter the log. */
  public static int requiredBy(Command command) {
    if (command.hasEndToken()
        || command.hasUpdateAccessKey()
        || !command.getIssueToken().getSecretSha256().isEmpty()
        || !command.getCreateAccessKey().getSettings().getBucket().isEmpty()
        || command.getCreateAccessKey().getSettings().getLifetimeMillis() != 0) {
      return VERSION_0_7;
    }
    if (command.getUpdateVolume().hasStackOptions()
        || command.getVolumeSnapshot().hasFlush()
        || command.getRenewSession().getFlushed() != 0
        || command.getMutateVolume().getOperationsList().stream()
            .anyMatch(each -> each.getSetXattr().hasExists())) {
      return VERSION_0_7;
    }
    if (command.getBackupRun().getHistory().getAdded().getIsPlainByChoice()
        || command.getCreateVolume().getSkipsBackups()
        || command.getUpdateVolume().hasSkipsBackups()
        || command.getObject().getUpdateBucket().hasSkipsBackups()) {
      return VERSION_0_7;
    }
    if (command.getPurgeTrash().getId() != 0
        || command.getDeleteVolume().getId() != 0
        || command.getVolumeSnapshot().getDelete().hasId()
        || command.getVolumeSnapshot().getRollback().hasId()
        || command.getWebhook().getProgress().getIsDelivered()) {
      return VERSION_0_7;
    }
    if (command.getStandby().getBegin().getLogIndex() != 0
        || command.getBackupRun().getHistory().getAdded().getLacksStacks()
        || ServerReports.concernsFailover(command.getServerReport())) {
      return VERSION_0_6;
    }
    if (command.getStandby().getPromote().getRevisionBump() != 0
        || command.getRestoreStep().getFinish().getRevisionBump() != 0
        || command.getRestore().getEnd().getRevisionBump() != 0
        || command.getBackupRun().getHistory().getAdded().getSiteValue() != 0
        || command.getCreateVolume().getSpares()
        || command.getUpdateVolume().hasSpares()
        || command.getWebhook().getSet().getSettings().hasCaCertificates()) {
      return VERSION_0_5;
    }
    if (command.getObject().hasTransfer()
        || !command.getCreateAccessKey().getEncryptedSecret().isEmpty()) {
      return LARGE_DATA;
    }
    if (command.hasWebhook()
        || command.getObject().getConfigureBucket().getKind() == BucketConfig.Kind.NOTIFICATION) {
      return LARGE_DATA;
    }
    if (concernsStallsOrLockQueue(command.getUpdateMount())
        || concernsLockEpochs(command)
        || command.getRenewSession().getAcknowledged() != 0
        || command.getMutateVolume().getFollows() != 0) {
      return VERSION_0_5;
    }
    if (concernsDelegations(command)) {
      return LARGE_DATA;
    }
    if (command.getOpenSession().hasLease() || command.getRenewSession().hasLease()) {
      return SHORT_LEASES;
    }
    if (command.getCreateVolume().hasRoot() || concernsMappedFiles(command)) {
      return LARGE_DATA;
    }
    if (command.getCreateVolume().hasClaim() || command.getUpdateVolume().hasClaim()) {
      return LARGE_DATA;
    }
    if (command.getBackupRun().hasSchedule() || command.getBackupRun().hasVerification()) {
      return LARGE_DATA;
    }
    if (usesSnapshots(command)) {
      return usesMonthlySnapshots(command) ? BOUNDED_COMMANDS : EXTENDED_STORAGE;
    }
    return switch (command.getKindCase()) {
      case LAYOUT -> command.getLayout().getUpdateMember().hasIsFull() ? LARGE_DATA : LAYOUT;
      case CHANGE_SETTINGS ->
          command.getChangeSettings().hasHealAfterMillis()
                  || command.getChangeSettings().hasMoveBytesPerSecond()
              ? LAYOUT
              : STORAGE_CONTROL;
      case SET_BUCKET_OWNER, UNDELETE_VOLUME, PURGE_TRASH, GRANT_STORAGE, REVOKE_STORAGE ->
          STORAGE_CONTROL;
      case CREATE_ACCESS_KEY, DELETE_ACCESS_KEY -> EXTENDED_STORAGE;
      case BACKUP_RUN -> command.getBackupRun().hasHistory() ? BOUNDED_COMMANDS : EXTENDED_STORAGE;
      case RESTORE_STEP -> EXTENDED_STORAGE;
      case STANDBY -> LARGE_DATA;
      case ERASURE, SERVER_REPORT -> VERSION_0_5;
      case EXPIRE_DUE -> pausesWork(command.getExpireDue()) ? VERSION_0_5 : 0;
      case OBJECT ->
          command.getObject().getEvaluatedTagsCount() > 0 ? BOUNDED_COMMANDS : EXTENDED_STORAGE;
      case MAINTAIN_OBJECTS -> EXTENDED_STORAGE;
      // Such an id stands for a bucket's small objects.
      case MOVE_SLICES ->
          command.getMoveSlices().getVolumeId() >= 1L << 62 ? LARGE_DATA : EXTENDED_STORAGE;
      case RECORD_DEAD_BYTES -> EXTENDED_STORAGE;
      case VOLUME_SNAPSHOT -> EXTENDED_STORAGE;
      case UPDATE_MOUNT -> command.getUpdateMount().getPublish() ? SHORT_LEASES : EXTENDED_STORAGE;
      case DESCRIBE_SESSION -> BOUNDED_COMMANDS;
      case OPEN_SESSION -> command.getOpenSession().getCanShare() ? EXTENDED_STORAGE : 0;
      case DELETE_VOLUME -> command.getDeleteVolume().getPurge() ? STORAGE_CONTROL : 0;
      case CREATE_VOLUME ->
          command.getCreateVolume().getDurabilityValue() == 0
                  && !command.getCreateVolume().getShared()
                  && !command.getCreateVolume().hasDriverMountOptions()
              ? 0
              : EXTENDED_STORAGE;
      case UPDATE_VOLUME ->
          command.getUpdateVolume().getDurabilityValue() == 0
                  && !command.getUpdateVolume().hasShared()
              ? STORAGE_CONTROL
              : EXTENDED_STORAGE;
      case MUTATE_VOLUME -> requiredBy(command.getMutateVolume());
      case JOURNAL -> REPLICATED_JOURNAL;
      default -> 0;
    };
  }

  private static boolean pausesWork(ExpireDue command) {
    return command.getPausesBackfill() || command.getPausesClones() || command.getPausesMerge();
  }

  private static boolean concernsStallsOrLockQueue(MountUpdate update) {
    return update.hasStalls()
        || update.hasReturned()
        || update.getKeptCount() > 0
        || update.getLocks().hasAwaited()
        || update.getLockWaitEnded() != 0;
  }

  private static boolean concernsLockEpochs(Command command) {
    MountUpdate update = command.getUpdateMount();
    return command.getOpenSession().getCanReportLocks()
        || command.getRenewSession().getCanReportLocks()
        || update.hasLocksStored()
        || update.getLockEpoch() != 0
        || update.getLockHoldersCount() > 0
        || update.getLocks().getIsHeld();
  }

  private static boolean concernsDelegations(Command command) {
    return switch (command.getKindCase()) {
      case CREATE_VOLUME -> command.getCreateVolume().getSharingValue() != 0;
      case UPDATE_VOLUME -> command.getUpdateVolume().getSharingValue() != 0;
      case OPEN_SESSION -> command.getOpenSession().getCanDelegate();
      case RENEW_SESSION -> command.getRenewSession().getCanDelegate();
      case UPDATE_MOUNT ->
          command.getUpdateMount().getRecallCount() > 0
              || command.getUpdateMount().getReturnStateValue() != 0;
      case JOURNAL ->
          command.getJournal().getReplay().getEntriesList().stream()
              .flatMap(entry -> entry.getOperationsList().stream())
              .anyMatch(FeatureLevel::concernsDelegations);
      default -> false;
    };
  }

  private static boolean concernsDelegations(Operation operation) {
    return operation.getIsDelegated()
        || switch (operation.getKindCase()) {
          case OFFER_INODES, CLAIM_INODES, RETURN_INODES -> true;
          case MAKE_NODE -> operation.getMakeNode().getDelegate();
          case RESERVE_INODES -> operation.getReserveInodes().getDelegate();
          default -> false;
        };
  }

  private static boolean concernsMappedFiles(Command command) {
    return switch (command.getKindCase()) {
      case UPDATE_VOLUME -> command.getUpdateVolume().getDismissConflict();
      case UPDATE_MOUNT ->
          command.getUpdateMount().getMappedConflictInode() != 0
              || command.getUpdateMount().getLocks().getRangesList().stream()
                  .anyMatch(LockRange::getGuardsMemory);
      default -> false;
    };
  }

  private static boolean usesSnapshots(Command command) {
    return switch (command.getKindCase()) {
      case CREATE_VOLUME ->
          !command.getCreateVolume().getFrom().isEmpty()
              || command.getCreateVolume().hasSnapshotSchedule();
      case UPDATE_VOLUME -> command.getUpdateVolume().hasSnapshotSchedule();
      case OPEN_SESSION -> command.getOpenSession().getVolume().contains("@");
      default -> false;
    };
  }

  private static boolean usesMonthlySnapshots(Command command) {
    return command.getCreateVolume().getSnapshotSchedule().getMonthly() != 0
        || command.getUpdateVolume().getSnapshotSchedule().getMonthly() != 0;
  }

  private static int requiredBy(MutateVolume command) {
    int ofOperations =
        command.getOperationsList().stream().mapToInt(FeatureLevel::requiredBy).max().orElse(0);
    if (ofOperations >= LARGE_DATA) {
      return ofOperations;
    }
    if (command.hasCheckpoint() || command.hasVoters()) {
      return REPLICATED_JOURNAL;
    }
    return command.getFinishInodesCount() > 0 ? BOUNDED_COMMANDS : ofOperations;
  }

  private static int requiredBy(Operation operation) {
    if (operation.getSetAttributes().getBirthTimeNanos() != 0 || concernsDelegations(operation)) {
      return LARGE_DATA;
    }
    if (operation.getMakeNode().getMayBePrivate()) {
      return SHORT_LEASES;
    }
    if (operation.getTimeNanos() != 0 || operation.getIsAdmitted()) {
      return EXTENDED_STORAGE;
    }
    return switch (operation.getKindCase()) {
      case RESERVE_INODES, SET_XATTR, PUNCH_HOLE, COPY_RANGE -> EXTENDED_STORAGE;
      case ALLOCATE ->
          operation.getAllocate().getKeepSize() || operation.getAllocate().getZero()
              ? EXTENDED_STORAGE
              : STORAGE_CONTROL;
      case MAKE_NODE ->
          operation.getMakeNode().getInode() != 0
                  || operation.getMakeNode().getUnnamed()
                  || operation.getMakeNode().getXattrsCount() > 0
              ? EXTENDED_STORAGE
              : 0;
      case WRITE -> operation.getWrite().getAppend() ? EXTENDED_STORAGE : 0;
      case LINK -> operation.getLink().getAllowUnnamed() ? EXTENDED_STORAGE : 0;
      default -> 0;
    };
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
   * Raises the level, and with it the store's format, so that older builds refuse to open it.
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
