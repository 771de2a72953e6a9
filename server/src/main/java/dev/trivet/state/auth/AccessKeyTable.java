package dev.trivet.state.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.log.Asker;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The access keys of the S3 API: commands and queries.
 *
 * <p>A key is deleted with its user. While authentication is off, a key may name a user that does
 * not exist. The state holds no secret key in the clear.
 */
public final class AccessKeyTable {
  private static final int MAX_KEYS = 5_000;
  private static final int MAX_KEYS_PER_USER = 100;

  private AccessKeyTable() {}

  /** Creates or deletes a key. Users may change their own keys, and root those of all users. */
  public static Outcome apply(EntryContext context, AccessRules rules, Command command) {
    return command.hasCreateAccessKey()
        ? create(context, rules, command.getAskedBy(), command.getCreateAccessKey())
        : delete(
            context, rules, command.getAskedBy(), command.getDeleteAccessKey().getAccessKeyId());
  }

  public static @Nullable AccessKeyRecord find(Rows rows, String id) {
    return AuthRows.find(rows, Table.ACCESS_KEY, AuthRows.nameKey(id), AccessKeyRecord.parser());
  }

  /** All keys, sorted by id. */
  public static List<AccessKeyRecord> all(Rows rows) {
    return AuthRows.all(rows, Table.ACCESS_KEY, AccessKeyRecord.parser());
  }

  static void deleteAllOf(EntryContext context, String user) {
    for (AccessKeyRecord key : all(context.rows())) {
      if (userOf(key).equals(user)) {
        context.rows().delete(Table.ACCESS_KEY, AuthRows.nameKey(key.getId()));
      }
    }
  }

  private static Outcome create(
      EntryContext context, AccessRules rules, Asker caller, AccessKeyRecord key) {
    String user = userOf(key);
    if (!mayManage(rules, caller, user)) {
      return EntryContext.refuse(ErrorCode.PERMISSION_DENIED);
    }
    if (rules.isEnabled() && AuthRows.user(context.rows(), user) == null) {
      return EntryContext.refuse(ErrorCode.USER_NOT_FOUND);
    }
    // A node may propose the same command twice. A random id is then the same key; for an
    // imported id, the proposer compares the result.
    AccessKeyRecord stored = find(context.rows(), key.getId());
    if (stored == null) {
      List<AccessKeyRecord> all = all(context.rows());
      long ofUser = all.stream().filter(each -> userOf(each).equals(user)).count();
      if (all.size() >= MAX_KEYS || ofUser >= MAX_KEYS_PER_USER) {
        return EntryContext.refuse(
            ErrorCode.INVALID_ARGUMENT,
            "a user has at most " + MAX_KEYS_PER_USER + " access keys, and a cluster " + MAX_KEYS);
      }
      stored = key.toBuilder().setCreatedMillis(context.timeMillis()).build();
      context.rows().put(Table.ACCESS_KEY, AuthRows.nameKey(key.getId()), stored.toByteArray());
    }
    return Outcome.newBuilder().setAccessKey(stored).build();
  }

  private static Outcome delete(EntryContext context, AccessRules rules, Asker caller, String id) {
    AccessKeyRecord key = find(context.rows(), id);
    if (key == null) {
      return EntryContext.refuse(ErrorCode.ACCESS_KEY_NOT_FOUND);
    }
    if (!mayManage(rules, caller, userOf(key))) {
      return EntryContext.refuse(ErrorCode.PERMISSION_DENIED);
    }
    context.rows().delete(Table.ACCESS_KEY, AuthRows.nameKey(id));
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  private static boolean mayManage(AccessRules rules, Asker caller, String user) {
    return rules.refuseRoot(caller) == null || caller.getUser().equals(user);
  }

  private static String userOf(AccessKeyRecord key) {
    return key.getSettings().getUser();
  }
}
