package dev.trivet.state.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.trivet.common.DriverRole;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes requests against {@link AccessRules}. A request needs permission for every key that it
 * touches or reveals, whichever branch of a transaction will run. All methods return the error, or
 * null if access is allowed.
 */
public final class Permissions {
  /** Completes "user 'NAME' ...". */
  public static final String NEEDS_ROOT = "needs the role root for this";

  private static final int MAX_QUOTED_BYTES = 100;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final AccessRules rules;
  private final Rows rows;
  private final Principal principal;

  /** What a denial at this point of the check is about. It never names a key of a lease. */
  private Supplier<String> missing = () -> NEEDS_ROOT;

  private Permissions(AccessRules rules, Rows rows, Principal principal) {
    this.rules = rules;
    this.rows = rows;
    this.principal = principal;
  }

  /** Whether a command may be applied to these rows. */
  public static @Nullable ErrorCode reject(AccessRules rules, Rows rows, Command command) {
    return rules.isEnabled()
        ? new Permissions(rules, rows, command.getAskedBy()).authorize(command)
        : null;
  }

  /** The message for a command that {@link #reject} denies with PERMISSION_DENIED. */
  public static String explain(AccessRules rules, Rows rows, Command command) {
    Permissions check = new Permissions(rules, rows, command.getAskedBy());
    var _ = check.authorize(command);
    return denial(rules, check.principal, check.missing.get());
  }

  /**
   * The message of a denial.
   *
   * @param missing completes "user 'NAME' ..."
   */
  public static String denial(AccessRules rules, Principal principal, String missing) {
    return "permission denied: user '"
        + principal.getUser()
        + "' "
        + (rules.rejectUser(principal) == null ? missing : "does not exist");
  }

  /** Completes "user 'NAME' ..." for the keys of a request. */
  public static String mayNot(String verb, ByteString key, ByteString end) {
    return "has no role that may "
        + verb
        + (end.isEmpty() ? " the key '" : " all keys of the range from '")
        + TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_QUOTED_BYTES)))
        + "'";
  }

  /** Whether a transaction that only reads may read these rows. */
  public static @Nullable ErrorCode rejectReads(
      AccessRules rules, Rows rows, Principal principal, TxnRequest request) {
    return rules.isEnabled() ? new Permissions(rules, rows, principal).authorize(request) : null;
  }

  /** Whether the keys on a lease may be revealed. */
  public static @Nullable ErrorCode rejectKeysOf(
      AccessRules rules, Rows rows, Principal principal, long lease) {
    return rules.isEnabled()
        ? new Permissions(rules, rows, principal).authorizeLease(lease, rules::rejectRead)
        : null;
  }

  /** Whether a lease may be renewed, which keeps all its keys alive. */
  public static @Nullable ErrorCode rejectRenewal(
      AccessRules rules, Rows rows, Principal principal, long lease) {
    return rules.isEnabled()
        ? new Permissions(rules, rows, principal).authorizeLease(lease, rules::rejectWrite)
        : null;
  }

  private @Nullable ErrorCode authorize(Command command) {
    return switch (command.getKindCase()) {
      case PUT -> authorize(command.getPut());
      case DELETE_RANGE -> authorize(command.getDeleteRange());
      case TXN -> authorize(command.getTxn());
      case LEASE_REVOKE -> authorizeLease(command.getLeaseRevoke().getID(), rules::rejectWrite);
      case LEASE_RENEW -> authorizeLease(command.getLeaseRenew().getID(), rules::rejectWrite);
      case LEASE_GRANT,
          CREATE_BUCKET,
          DELETE_BUCKET,
          COMMIT_MANIFEST,
          DELETE_OBJECT,
          CREATE_VOLUME,
          DELETE_VOLUME,
          UNDELETE_VOLUME,
          PURGE_TRASH,
          VOLUME_SNAPSHOT,
          OPEN_SESSION,
          RENEW_SESSION,
          CLOSE_SESSION,
          DESCRIBE_SESSION,
          UPDATE_MOUNT,
          MUTATE_VOLUME ->
          rules.rejectUser(principal);
      case CREATE_ACCESS_KEY, DELETE_ACCESS_KEY -> rules.rejectUser(principal);
      case UPDATE_ACCESS_KEY ->
          command.getUpdateAccessKey().getConfirm() ? rules.rejectRoot(principal) : null;
      // BucketAccess decides about buckets, because a policy may admit anonymous callers.
      case OBJECT ->
          command.getObject().hasTransaction()
              ? authorize(command.getObject().getTransaction().getKeys())
              : null;
      case WEBHOOK -> command.getWebhook().hasProgress() ? null : rules.rejectRoot(principal);
      case UPDATE_VOLUME ->
          command.getUpdateVolume().hasOwner()
              ? rules.rejectRoot(principal)
              : rules.rejectUser(principal);
      case COMPACT,
          CHANGE_SETTINGS,
          SET_BUCKET_OWNER,
          GRANT_STORAGE,
          REVOKE_STORAGE,
          KEEP_PLACE,
          AUTH_ENABLE,
          AUTH_DISABLE,
          ADD_USER,
          DELETE_USER,
          GRANT_ROLE,
          REVOKE_ROLE,
          ADD_ROLE,
          DELETE_ROLE,
          GRANT_PERMISSION,
          REVOKE_PERMISSION ->
          rules.rejectRoot(principal);
      case CHANGE_PASSWORD ->
          isOwnPassword(command.getChangePassword().getName())
              // A token that was signed before the last change must not undo it.
              ? rules.rejectRevision(principal)
              : rules.rejectRoot(principal);
      // The end of a restore activates the snapshot's users. A retry of it does nothing.
      case RESTORE ->
          command.getRestore().hasEnd() && isRestored(command.getRestore().getEnd().getId())
              ? null
              : rules.rejectRoot(principal);
      case ERASURE -> command.getErasure().hasStart() ? rules.rejectRoot(principal) : null;
      case SERVER_REPORT ->
          rules.hasRole(principal.getUser(), DriverRole.NAME) ? null : rules.rejectRoot(principal);
      case BACKUP_RUN, STANDBY, STACK_DRILL -> rules.rejectRoot(principal);
      case RESTORE_STEP ->
          isRestored(command.getRestoreStep().getFinish().getId())
                  && command.getRestoreStep().getFinish().getId() != 0
                  && RestoreJobs.active(rows, command.getRestoreStep().getJob()) == null
              ? null
              : rules.rejectRoot(principal);
      // Nodes propose these on their own, or after they have verified a password or token.
      case TAKE_LEADERSHIP,
          RAISE_FEATURE_LEVEL,
          EXPIRE_DUE,
          EXPIRE_LEASES,
          SPACE_ALARM,
          DROP_GARBAGE,
          MAINTAIN_OBJECTS,
          MOVE_SLICES,
          RECORD_DEAD_BYTES,
          JOURNAL,
          GIVE_UP_PLACE,
          LAYOUT,
          ISSUE_TOKEN,
          RENEW_TOKEN,
          END_TOKEN ->
          null;
      case KIND_NOT_SET -> null;
    };
  }

  private boolean isOwnPassword(String user) {
    return FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_8
        && user.equals(principal.getUser())
        && rules.rejectRoot(principal) == ErrorCode.PERMISSION_DENIED;
  }

  private @Nullable ErrorCode rejectRead(ByteString key, ByteString end) {
    return explained(rules.rejectRead(principal, key, end), "read", key, end);
  }

  private @Nullable ErrorCode rejectWrite(ByteString key, ByteString end) {
    return explained(rules.rejectWrite(principal, key, end), "write", key, end);
  }

  private @Nullable ErrorCode explained(
      @Nullable ErrorCode rejection, String verb, ByteString key, ByteString end) {
    if (rejection != null) {
      missing = () -> mayNot(verb, key, end);
    }
    return rejection;
  }

  private boolean isRestored(long snapshot) {
    return Counter.RESTORED_SNAPSHOT.in(rows) == snapshot && Counter.REVISION.in(rows) != 0;
  }

  private @Nullable ErrorCode authorize(PutRequest request) {
    ErrorCode rejection = rejectWrite(request.getKey(), ByteString.EMPTY);
    // Attaching a key to a lease ties it to the lease's other keys, so it needs write access to all
    // of them.
    if (rejection == null && request.getLease() != 0) {
      rejection = authorizeLease(request.getLease(), rules::rejectWrite);
    }
    if (rejection == null && request.getPrevKv()) {
      rejection = rejectRead(request.getKey(), ByteString.EMPTY);
    }
    return rejection;
  }

  private @Nullable ErrorCode authorize(DeleteRangeRequest request) {
    ErrorCode rejection = rejectWrite(request.getKey(), request.getRangeEnd());
    return rejection == null && request.getPrevKv()
        ? rejectRead(request.getKey(), request.getRangeEnd())
        : rejection;
  }

  private @Nullable ErrorCode authorize(TxnRequest request) {
    // A transaction without operations touches no key, but still reveals the revision.
    if (principal.getUser().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    for (Compare compare : request.getCompareList()) {
      ErrorCode rejection = rejectRead(compare.getKey(), compare.getRangeEnd());
      if (rejection != null) {
        return rejection;
      }
    }
    ErrorCode rejection = authorize(request.getSuccessList());
    return rejection == null ? authorize(request.getFailureList()) : rejection;
  }

  private @Nullable ErrorCode authorize(List<RequestOp> operations) {
    for (RequestOp operation : operations) {
      ErrorCode rejection =
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE ->
                rejectRead(
                    operation.getRequestRange().getKey(),
                    operation.getRequestRange().getRangeEnd());
            case REQUEST_PUT -> authorize(operation.getRequestPut());
            case REQUEST_DELETE_RANGE -> authorize(operation.getRequestDeleteRange());
            case REQUEST_TXN -> authorize(operation.getRequestTxn());
            case REQUEST_NOT_SET -> null;
          };
      if (rejection != null) {
        return rejection;
      }
    }
    return null;
  }

  private interface Range {
    @Nullable ErrorCode reject(Principal principal, ByteString key, ByteString end);
  }

  private @Nullable ErrorCode authorizeLease(long lease, Range range) {
    ErrorCode userError = rules.rejectUser(principal);
    if (userError != null || rules.rejectRoot(principal) == null) {
      return userError;
    }
    LeaseQueries.Bounds bounds = LeaseQueries.boundsOf(rows, lease);
    if (bounds == null) {
      return null;
    }
    missing = () -> "has no role that may use all keys of the lease";
    // A lease may have very many keys. Usually one permission covers them all.
    if (range.reject(principal, bounds.first(), bounds.last().concat(ZERO)) == null) {
      return null;
    }
    return LeaseQueries.firstOf(rows, lease, key -> range.reject(principal, key, ByteString.EMPTY));
  }
}
