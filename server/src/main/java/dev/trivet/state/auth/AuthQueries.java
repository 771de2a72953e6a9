package dev.trivet.state.auth;

import com.google.protobuf.ByteString;
import dev.trivet.common.StorageRoles;
import dev.trivet.common.ViewerRole;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads of users and roles. */
public final class AuthQueries {
  private static final Permission EVERYTHING =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  private AuthQueries() {}

  /** A user's password hash; null if the user does not exist or has no password. */
  public static @Nullable HashedPassword passwordOf(Rows rows, String user) {
    UserRecord known = AuthRows.user(rows, user);
    return known == null || !known.hasPassword() ? null : known.getPassword();
  }

  /**
   * A user's roles, sorted.
   *
   * @throws dev.trivet.errors.TrivetException USER_NOT_FOUND
   */
  public static List<String> rolesOf(Rows rows, String user) {
    UserRecord known = AuthRows.user(rows, user);
    if (known == null) {
      throw ErrorCode.USER_NOT_FOUND.exception();
    }
    return known.getRolesList();
  }

  /**
   * A role's permissions, by key.
   *
   * @throws dev.trivet.errors.TrivetException ROLE_NOT_FOUND
   */
  public static List<Permission> permissionsOf(Rows rows, String role) {
    RoleRecord known = role(rows, role);
    return role.equals(AccessRules.ROOT) ? List.of(EVERYTHING) : known.getKeyPermissionsList();
  }

  /**
   * A role with its permissions for keys, volumes and buckets.
   *
   * @throws dev.trivet.errors.TrivetException ROLE_NOT_FOUND
   */
  public static RoleRecord role(Rows rows, String name) {
    return isBuiltIn(rows, name) && AuthRows.roleRecord(rows, name) == null
        ? RoleRecord.newBuilder().setName(ByteString.copyFromUtf8(name)).build()
        : addedRole(rows, name);
  }

  static boolean isBuiltIn(Rows rows, String role) {
    return role.equals(ViewerRole.NAME)
        ? FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_8
        : StorageRoles.ALL.contains(role) && AuthRows.hasStorageRoles(rows);
  }

  static RoleRecord addedRole(Rows rows, String name) {
    RoleRecord role = AuthRows.roleRecord(rows, name);
    if (role == null) {
      throw ErrorCode.ROLE_NOT_FOUND.exception();
    }
    return role;
  }

  /** The names of all users, sorted. */
  public static List<String> users(Rows rows) {
    return AuthRows.users(rows).stream().map(UserRecord::getName).toList();
  }

  /** The names of all roles, sorted. */
  public static List<String> roles(Rows rows) {
    return AuthRows.roles(rows).stream().map(role -> role.getName().toStringUtf8()).toList();
  }
}
