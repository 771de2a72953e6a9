package dev.trivet.state;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.AuthCommands;
import dev.trivet.state.auth.Permissions;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.backup.content.RestoreSteps;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.cluster.ServerReports;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.cluster.StackDrills;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.KeyCommands;
import dev.trivet.state.layout.LayoutCommands;
import dev.trivet.state.leases.LeaseCommands;
import dev.trivet.state.members.MemberReservations;
import dev.trivet.state.objects.Erasures;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.requests.DeduplicationTable;
import dev.trivet.state.snapshots.RestoreCommands;
import dev.trivet.state.standby.StandbyGuard;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.standby.StandbySteps;
import dev.trivet.state.volumes.FencingRules;
import dev.trivet.state.volumes.JournalCommands;
import dev.trivet.state.volumes.SliceMoves;
import dev.trivet.state.volumes.index.IndexUpdater;
import dev.trivet.state.webhooks.WebhookCommands;
import dev.trivet.store.Batch;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Applies log entries to the store.
 *
 * <p>Invariants: the same commands with the same times produce the same rows, however they are
 * grouped into entries and wherever a node restarted in between. An entry is applied atomically.
 *
 * <p>Confined to the apply thread.
 */
public final class StateMachine {
  private static final byte[] PRESENT = {1};

  /** The limit for one entry's large responses, which stay in memory until it is committed. */
  private static final long MAX_RESPONSES_BYTES = 32 << 20;

  private static final int SMALL_RESPONSE_BYTES = 64 << 10;

  private final Store store;
  private final ExtentPresence presence;

  /** At least as new as the rows that any other thread can see. Set by the apply thread. */
  private volatile AccessRules access;

  /** Set by the apply thread. */
  private volatile boolean isFull;

  /** Set by the apply thread once an entry is committed to the store. */
  private volatile int featureLevel;

  private boolean isStandby;
  private long lastEntryRows;

  public StateMachine(Store store, ExtentPresence presence) {
    this.store = store;
    this.presence = presence;
    this.access = committedRules(store);
    this.isFull = hasSpaceAlarm(store);
    this.featureLevel = committedLevel(store);
    loadStandby();
  }

  private void loadStandby() {
    try (ReadView view = store.view()) {
      noteStandby(view);
    }
  }

  private void noteStandby(Rows rows) {
    isStandby = StandbyState.isActive(rows);
    if (isStandby) {
      store.setOverlay(StandbyState::visibleRows);
    }
  }

  private static int committedLevel(Store store) {
    try (ReadView view = store.view()) {
      return FeatureLevel.in(view);
    }
  }

  /** The cluster's feature level as far as this node has applied. Thread-safe. */
  public int featureLevel() {
    return featureLevel;
  }

  private static boolean hasSpaceAlarm(Store store) {
    try (ReadView view = store.view()) {
      return Counter.SPACE_ALARMS.in(view) > 0;
    }
  }

  private static AccessRules committedRules(Store store) {
    try (ReadView view = store.view()) {
      return AccessRules.of(view);
    }
  }

  /**
   * The access rules. Call this after opening the view to be read, so that the rules are never
   * older than its rows. Thread-safe.
   */
  public AccessRules access() {
    return access;
  }

  /** Whether a member has no space left, as far as this node has applied. Thread-safe. */
  public boolean isFull() {
    return isFull;
  }

  /** Replaces the store's rows. */
  @FunctionalInterface
  public interface Replacement {
    void run() throws IOException;
  }

  /**
   * Replaces all rows. All access is denied meanwhile.
   *
   * @throws IOException what the replacement throws
   */
  public void replaceRows(Replacement replacement) throws IOException {
    access = AccessRules.CLOSED;
    // The new rows may be those of a standby in the middle of an update.
    store.setOverlay(StandbyState::visibleRows);
    replacement.run();
    loadStandby();
    if (!isStandby) {
      store.setOverlay(UnaryOperator.identity());
    }
    access = committedRules(store);
    isFull = hasSpaceAlarm(store);
    featureLevel = committedLevel(store);
  }

  /** How many rows the last entry read and wrote. */
  long lastEntryRows() {
    return lastEntryRows;
  }

  public Store store() {
    return store;
  }

  /**
   * Applies one entry and commits it.
   *
   * @param stampedMillis the leader's clock when it made the entry
   * @throws RuntimeException on a fatal error: the node must stop, since its state would diverge if
   *     it continued
   */
  public Applied apply(LogPosition position, long stampedMillis, List<Command> commands) {
    Batch batch = store.begin();
    EntryContext context = new EntryContext(batch, position, stampedMillis);
    IndexUpdater index = IndexUpdater.of(batch);
    List<Outcome> outcomes = new ArrayList<>(commands.size());
    long largeBytes = 0;
    for (Command command : commands) {
      Outcome outcome =
          command.hasRequest()
              ? DeduplicationTable.once(
                  context, command.getRequest(), () -> apply(context, command))
              : apply(context, command);
      if (!outcome.hasRefusal() && AuthCommands.changesRules(command)) {
        access = AccessRules.of(batch);
      }
      if (!outcome.hasRefusal()) {
        FencingRules.noteAccessChange(context, command);
      }
      if (command.hasStandby()) {
        noteStandby(batch);
      }
      if (isStandby && access.revision() != context.get(Counter.AUTH_REVISION)) {
        access = AccessRules.of(batch);
      }
      if (command.hasSpaceAlarm()) {
        isFull = context.get(Counter.SPACE_ALARMS) > 0;
      }
      int size = outcome.getSerializedSize();
      largeBytes += size > SMALL_RESPONSE_BYTES ? size : 0;
      outcomes.add(
          size > SMALL_RESPONSE_BYTES && largeBytes > MAX_RESPONSES_BYTES
              ? EntryContext.reject(ErrorCode.ANSWER_FORGOTTEN)
              : outcome);
      batch.releaseSavepoint();
      index.flush();
      if (command.hasRaiseFeatureLevel()) {
        index.levelChanged();
      }
    }
    for (Change change : context.changes()) {
      noteMissing(context, change);
    }
    int level = FeatureLevel.in(batch);
    store.commit(batch, position);
    featureLevel = level;
    lastEntryRows = batch.rowsTouched();
    return new Applied(position, outcomes, context.changes());
  }

  private Outcome apply(EntryContext context, Command command) {
    context.setUser(command.getAskedBy().getUser());
    int required = FeatureLevel.requiredBy(command);
    if (required > 0 && required > FeatureLevel.in(context.rows())) {
      return EntryContext.reject(ErrorCode.UPGRADE_NOT_FINALIZED);
    }
    ErrorCode rejection = Permissions.reject(access, context.rows(), command);
    if (rejection == ErrorCode.PERMISSION_DENIED
        && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_8) {
      return EntryContext.reject(rejection, Permissions.explain(access, context.rows(), command));
    }
    if (rejection == null) {
      rejection = SpaceAlarms.rejection(context, command);
    }
    if (rejection != null) {
      return EntryContext.reject(rejection);
    }
    Outcome readOnly = isStandby ? StandbyGuard.reject(context.rows(), command) : null;
    if (readOnly != null) {
      return readOnly;
    }
    return switch (command.getKindCase()) {
      case PUT -> keys(context, () -> KeyCommands.put(context, command.getPut()));
      case DELETE_RANGE ->
          keys(context, () -> KeyCommands.deleteRange(context, command.getDeleteRange()));
      case TXN -> keys(context, () -> KeyCommands.txn(context, command.getTxn()));
      case COMPACT -> keys(context, () -> KeyCommands.compact(context, command.getCompact()));
      case LEASE_GRANT ->
          keys(context, () -> LeaseCommands.grant(context, command.getLeaseGrant()));
      case LEASE_REVOKE ->
          keys(context, () -> LeaseCommands.revoke(context, command.getLeaseRevoke()));
      case LEASE_RENEW ->
          keys(context, () -> LeaseCommands.renew(context, command.getLeaseRenew()));
      case RESTORE -> RestoreCommands.restore(context, command.getRestore());
      case BACKUP_RUN -> BackupRuns.update(context, command.getBackupRun());
      case RESTORE_STEP -> RestoreSteps.apply(context, command.getRestoreStep());
      case STANDBY -> StandbySteps.apply(context, command.getStandby());
      case TAKE_LEADERSHIP -> ExpiryCommands.takeLeadership(context);
      case EXPIRE_DUE -> ExpiryCommands.expireDue(context, command.getExpireDue());
      case EXPIRE_LEASES ->
          keys(context, () -> LeaseCommands.expireLeases(context, command.getExpireLeases()));
      case KEEP_PLACE -> MemberReservations.keep(context, command.getKeepPlace());
      case GIVE_UP_PLACE -> MemberReservations.giveUp(context, command.getGiveUpPlace());
      case LAYOUT -> LayoutCommands.apply(context, command.getLayout());
      case SPACE_ALARM -> SpaceAlarms.set(context, command.getSpaceAlarm());
      case RAISE_FEATURE_LEVEL -> raiseLevel(context, command);
      case CHANGE_SETTINGS -> Settings.change(context, command.getChangeSettings());
      case JOURNAL -> JournalCommands.apply(context, command.getJournal());
      case MOVE_SLICES -> SliceMoves.move(context, command.getMoveSlices());
      case RECORD_DEAD_BYTES -> SliceMoves.recordDeadBytes(context, command.getRecordDeadBytes());
      case SERVER_REPORT -> ServerReports.apply(context, command.getServerReport());
      case STACK_DRILL -> StackDrills.apply(context, command.getStackDrill());
      case ERASURE -> Erasures.apply(context, command.getErasure());
      case DROP_GARBAGE -> ObjectCommands.dropGarbage(context, command.getDropGarbage());
      case OBJECT -> ObjectDispatch.apply(context, access, command);
      case WEBHOOK -> WebhookCommands.apply(context, command.getWebhook());
      case MAINTAIN_OBJECTS -> ObjectCommands.maintain(context, command.getMaintainObjects());
      case CREATE_BUCKET,
          DELETE_BUCKET,
          COMMIT_MANIFEST,
          DELETE_OBJECT,
          SET_BUCKET_OWNER,
          CREATE_VOLUME,
          DELETE_VOLUME,
          UPDATE_VOLUME,
          UNDELETE_VOLUME,
          PURGE_TRASH,
          VOLUME_SNAPSHOT,
          OPEN_SESSION,
          RENEW_SESSION,
          CLOSE_SESSION,
          DESCRIBE_SESSION,
          UPDATE_MOUNT,
          MUTATE_VOLUME ->
          StorageCommands.apply(context, access, command);
      case CREATE_ACCESS_KEY, UPDATE_ACCESS_KEY, DELETE_ACCESS_KEY ->
          AccessKeyTable.apply(context, access, command);
      case AUTH_ENABLE,
          AUTH_DISABLE,
          ISSUE_TOKEN,
          RENEW_TOKEN,
          END_TOKEN,
          ADD_USER,
          DELETE_USER,
          CHANGE_PASSWORD,
          GRANT_ROLE,
          REVOKE_ROLE,
          ADD_ROLE,
          DELETE_ROLE,
          GRANT_PERMISSION,
          REVOKE_PERMISSION,
          GRANT_STORAGE,
          REVOKE_STORAGE ->
          AuthCommands.apply(context, command);
      case KIND_NOT_SET ->
          throw new IllegalStateException(
              "entry "
                  + context.position()
                  + " holds a command that this version does not know: start a newer version");
    };
  }

  private static Outcome raiseLevel(EntryContext context, Command command) {
    int before = FeatureLevel.in(context.rows());
    Outcome outcome = FeatureLevel.raise(context, command.getRaiseFeatureLevel());
    if (before < FeatureLevel.VERSION_0_7
        && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_7) {
      AuthCommands.beginLevelTen(context);
    }
    return outcome;
  }

  /** Commands on the key space are rejected until a restore has ended. */
  private static Outcome keys(EntryContext context, Supplier<Outcome> command) {
    return context.get(Counter.REVISION) == 0
        ? EntryContext.reject(ErrorCode.RESTORING)
        : command.get();
  }

  /** An extent that the same entry has released again is not worth fetching. */
  private void noteMissing(EntryContext context, Change change) {
    if (change instanceof Change.ExtentReferenced(var id)
        && !presence.isHere(id)
        && presence.belongsHere(context.rows(), id)
        && ExtentReferences.mayRetain(context, id)) {
      context.rows().put(Table.MISSING, id.toBytes(), PRESENT);
    }
  }
}
