package dev.trivet.state.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.UpdateAccessKey;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The access keys of the S3 API: commands and queries.
 *
 * <p>A key is deleted with its user, and a key for one bucket with that bucket. While
 * authentication is off, anyone may create a key for any name, so such a key is unconfirmed. The
 * state holds no secret key in the clear.
 */
public final class AccessKeyTable {
  private static final int MAX_KEYS = 5_000;
  private static final int MAX_KEYS_PER_USER = 100;

  private AccessKeyTable() {}

  /**
   * Creates, changes or deletes a key. Users may manage their own keys, and root those of all
   * users.
   */
  public static Outcome apply(EntryContext context, AccessRules rules, Command command) {
    if (command.hasUpdateAccessKey()) {
      return update(context, rules, command.getUpdateAccessKey());
    }
    return command.hasCreateAccessKey()
        ? create(context, rules, command.getAskedBy(), command.getCreateAccessKey())
        : delete(
            context, rules, command.getAskedBy(), command.getDeleteAccessKey().getAccessKeyId());
  }

  /** When a key expires, in log time; 0 if it does not. */
  public static long expiryMillis(AccessKeyRecord key) {
    long lifetime = key.getSettings().getLifetimeMillis();
    return lifetime == 0 ? 0 : key.getCreatedMillis() + lifetime;
  }

  /** Why a key does not work at this time; null if it does. */
  public static @Nullable String obstacle(Rows rows, AccessKeyRecord key, long nowMillis) {
    if (expiryMillis(key) != 0 && expiryMillis(key) <= nowMillis) {
      return "The access key has expired.";
    }
    return key.getIsUnconfirmed() && Counter.AUTH_ENABLED.in(rows) != 0
        ? "The access key was created while authentication was off. Root can enable it with 'trivet access-key confirm "
            + key.getId()
            + "'."
        : null;
  }

  public static @Nullable AccessKeyRecord find(Rows rows, String id) {
    return AuthRows.find(rows, Table.ACCESS_KEY, AuthRows.nameKey(id), AccessKeyRecord.parser());
  }

  /** All keys, sorted by id. */
  public static List<AccessKeyRecord> all(Rows rows) {
    return AuthRows.all(rows, Table.ACCESS_KEY, AccessKeyRecord.parser());
  }

  static void deleteAllOf(EntryContext context, String user) {
    deleteAll(context, key -> userOf(key).equals(user));
  }

  /**
   * Deletes the keys for a bucket that was deleted, so that they do not open the next of its name.
   */
  public static void deleteAllFor(EntryContext context, String bucket) {
    deleteAll(context, key -> key.getSettings().getBucket().equals(bucket));
  }

  private static void deleteAll(EntryContext context, Predicate<AccessKeyRecord> which) {
    for (AccessKeyRecord key : all(context.rows())) {
      if (which.test(key)) {
        context.rows().delete(Table.ACCESS_KEY, AuthRows.nameKey(key.getId()));
      }
    }
  }

  static void unconfirmAll(EntryContext context) {
    all(context.rows())
        .forEach(key -> write(context, key.toBuilder().setIsUnconfirmed(true).build()));
  }

  private static Outcome update(EntryContext context, AccessRules rules, UpdateAccessKey command) {
    AccessKeyRecord key = find(context.rows(), command.getAccessKeyId());
    if (key == null) {
      return EntryContext.reject(ErrorCode.ACCESS_KEY_NOT_FOUND);
    }
    if (command.getConfirm() && !rules.isEnabled()) {
      return EntryContext.reject(ErrorCode.AUTH_NOT_ENABLED);
    }
    AccessKeyRecord changed =
        command.getConfirm()
            ? key.toBuilder().setIsUnconfirmed(false).build()
            : key.toBuilder().setLastUsedMillis(context.timeMillis()).build();
    write(context, changed);
    return Outcome.newBuilder().setAccessKey(changed).build();
  }

  /** Null unless the key is for a bucket that it could not use, which is likely to be a mistake. */
  private static @Nullable Outcome rejectBucket(
      Rows rows, AccessRules rules, CreateAccessKeyRequest settings) {
    String name = settings.getBucket();
    if (name.isEmpty()) {
      return null;
    }
    BucketRecord bucket = ObjectQueries.bucket(rows, name);
    if (bucket == null) {
      return EntryContext.reject(ErrorCode.BUCKET_NOT_FOUND, "no bucket '" + name + "'");
    }
    StorageAccess access =
        new StorageAccess(rules, rows, Principal.newBuilder().setUser(settings.getUser()).build());
    boolean isAllowed = settings.getReadOnly() ? access.mayRead(bucket) : access.mayWrite(bucket);
    // A policy may give the user access, which only the S3 API can tell.
    return isAllowed || bucket.getPolicyVersion() != 0
        ? null
        : EntryContext.reject(
            ErrorCode.PERMISSION_DENIED,
            "permission denied: user '"
                + settings.getUser()
                + "' may not "
                + (settings.getReadOnly() ? "read" : "change")
                + " bucket "
                + name);
  }

  private static boolean hasRoom(Rows rows, String user) {
    List<AccessKeyRecord> all = all(rows);
    return all.size() < MAX_KEYS
        && all.stream().filter(each -> userOf(each).equals(user)).count() < MAX_KEYS_PER_USER;
  }

  /**
   * Brings a key back with its restored bucket, unless its id is in use, its user is gone, or there
   * is no room.
   */
  public static void restore(EntryContext context, AccessKeyRecord key, String bucket) {
    Rows rows = context.rows();
    if (!key.getSettings().getBucket().equals(bucket)
        || ObjectQueries.bucket(rows, bucket) == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the access key is not for the restored bucket");
    }
    boolean isEnabled = Counter.AUTH_ENABLED.in(rows) != 0;
    if (find(rows, key.getId()) == null
        && (!isEnabled || AuthRows.user(rows, userOf(key)) != null)
        && hasRoom(rows, userOf(key))) {
      write(
          context, key.toBuilder().setIsUnconfirmed(key.getIsUnconfirmed() || !isEnabled).build());
    }
  }

  private static void write(EntryContext context, AccessKeyRecord key) {
    context.rows().put(Table.ACCESS_KEY, AuthRows.nameKey(key.getId()), key.toByteArray());
  }

  private static Outcome create(
      EntryContext context, AccessRules rules, Principal caller, AccessKeyRecord key) {
    String user = userOf(key);
    if (!mayManage(rules, caller, user)) {
      return EntryContext.reject(ErrorCode.PERMISSION_DENIED);
    }
    if (rules.isEnabled() && AuthRows.user(context.rows(), user) == null) {
      return EntryContext.reject(ErrorCode.USER_NOT_FOUND);
    }
    // A node may propose the same command twice. A random id is then the same key; for an
    // imported id, the proposer compares the result.
    AccessKeyRecord stored = find(context.rows(), key.getId());
    if (stored == null) {
      Outcome unusable = rejectBucket(context.rows(), rules, key.getSettings());
      if (unusable != null) {
        return unusable;
      }
      if (!hasRoom(context.rows(), user)) {
        return EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT,
            "a user has at most " + MAX_KEYS_PER_USER + " access keys, and a cluster " + MAX_KEYS);
      }
      boolean isUnconfirmed =
          !rules.isEnabled() && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_7;
      stored =
          key.toBuilder()
              .setCreatedMillis(context.timeMillis())
              .setIsUnconfirmed(isUnconfirmed)
              .setProtectsVersions(
                  !key.getSettings().getBucket().isEmpty()
                      && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_8)
              .build();
      write(context, stored);
    }
    return Outcome.newBuilder().setAccessKey(stored).build();
  }

  private static Outcome delete(
      EntryContext context, AccessRules rules, Principal caller, String id) {
    AccessKeyRecord key = find(context.rows(), id);
    if (key == null) {
      return EntryContext.reject(ErrorCode.ACCESS_KEY_NOT_FOUND);
    }
    if (!mayManage(rules, caller, userOf(key))) {
      return EntryContext.reject(ErrorCode.PERMISSION_DENIED);
    }
    context.rows().delete(Table.ACCESS_KEY, AuthRows.nameKey(id));
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  private static boolean mayManage(AccessRules rules, Principal caller, String user) {
    return rules.rejectRoot(caller) == null || caller.getUser().equals(user);
  }

  private static String userOf(AccessKeyRecord key) {
    return key.getSettings().getUser();
  }
}
