package dev.trivet.state.standby;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.auth.StandbyUsers;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/** Decides which commands a standby accepts. A new command does not compile until it is listed. */
public final class StandbyGuard {
  private StandbyGuard() {}

  /** Null if the command may be applied. */
  public static @Nullable Outcome reject(Rows rows, Command command) {
    if (command.hasOpenSession() && StandbyState.isMerging(rows)) {
      // Commands read the stored rows, which are now partly those of the former backup.
      return EntryContext.reject(
          ErrorCode.RESTORING, "the standby is applying a backup, and mounts must wait for that");
    }
    return isAllowed(rows, command) ? null : EntryContext.reject(ErrorCode.STANDBY);
  }

  private static boolean isAllowed(Rows rows, Command command) {
    return switch (command.getKindCase()) {
      case STANDBY, BACKUP_RUN, TAKE_LEADERSHIP, EXPIRE_DUE, DROP_GARBAGE, KIND_NOT_SET -> true;
      // Webhooks are not in a backup, and a standby needs alerts of its own.
      case WEBHOOK, SERVER_REPORT -> true;
      case KEEP_PLACE, GIVE_UP_PLACE, LAYOUT, SPACE_ALARM, RAISE_FEATURE_LEVEL -> true;
      // Its sessions are read-only, so they have no journals to replay.
      case OPEN_SESSION, RENEW_SESSION, CLOSE_SESSION, DESCRIBE_SESSION, UPDATE_MOUNT, JOURNAL ->
          true;
      case AUTH_ENABLE, ADD_USER, ISSUE_TOKEN, RENEW_TOKEN, END_TOKEN -> true;
      case CHANGE_PASSWORD -> !StandbyUsers.isCopied(rows, command.getChangePassword().getName());
      case GRANT_ROLE -> !StandbyUsers.isCopied(rows, command.getGrantRole().getUser());
      case REVOKE_ROLE -> !StandbyUsers.isCopied(rows, command.getRevokeRole().getName());
      case CHANGE_SETTINGS ->
          Settings.portable(command.getChangeSettings()).getSerializedSize() == 0;
      case RESTORE_STEP ->
          switch (command.getRestoreStep().getKindCase()) {
            case ADD_EXTENT -> true;
            case BEGIN, CHUNK, FINISH, CANCEL, KIND_NOT_SET -> false;
          };
      // Docker creates a volume before it mounts it.
      case CREATE_VOLUME ->
          command.getCreateVolume().getIfAbsent()
              && VolumeQueries.volume(rows, command.getCreateVolume().getName()) != null;
      case PUT, DELETE_RANGE, TXN, COMPACT, RESTORE, STACK_DRILL -> false;
      case LEASE_GRANT, LEASE_REVOKE, LEASE_RENEW, EXPIRE_LEASES -> false;
      case CREATE_BUCKET, DELETE_BUCKET, SET_BUCKET_OWNER -> false;
      case OBJECT, COMMIT_MANIFEST, DELETE_OBJECT, MAINTAIN_OBJECTS -> false;
      case DELETE_VOLUME, UPDATE_VOLUME, UNDELETE_VOLUME, PURGE_TRASH, VOLUME_SNAPSHOT -> false;
      case MUTATE_VOLUME, MOVE_SLICES, RECORD_DEAD_BYTES -> false;
      case ERASURE -> command.getErasure().hasPadding();
      case AUTH_DISABLE, DELETE_USER, CREATE_ACCESS_KEY, UPDATE_ACCESS_KEY, DELETE_ACCESS_KEY ->
          false;
      case ADD_ROLE, DELETE_ROLE, GRANT_PERMISSION, REVOKE_PERMISSION -> false;
      case GRANT_STORAGE, REVOKE_STORAGE -> false;
    };
  }
}
