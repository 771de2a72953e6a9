package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.ConfirmAccessKeyRequest;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.DeleteAccessKeyRequest;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysRequest;
import dev.trivet.proto.api.GetRoleRequest;
import dev.trivet.proto.api.StorageAccessGrpc;
import dev.trivet.proto.etcd.AuthDisableRequest;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthRoleDeleteRequest;
import dev.trivet.proto.etcd.AuthRoleGrantPermissionRequest;
import dev.trivet.proto.etcd.AuthRoleListRequest;
import dev.trivet.proto.etcd.AuthRoleRevokePermissionRequest;
import dev.trivet.proto.etcd.AuthStatusRequest;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthUserChangePasswordRequest;
import dev.trivet.proto.etcd.AuthUserDeleteRequest;
import dev.trivet.proto.etcd.AuthUserGetRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.AuthUserListRequest;
import dev.trivet.proto.etcd.AuthUserRevokeRoleRequest;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.etcd.UserAddOptions;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.RoleStoragePermission;
import dev.trivet.proto.log.StoragePermission;
import java.time.Duration;
import java.util.List;

/**
 * Users, roles and permissions. Changes need the root role once authentication is on. All methods
 * block and throw {@link dev.trivet.errors.TrivetException}.
 */
public final class Access {
  private final Attempts attempts;

  Access(ClientContext clientContext, Duration limit) {
    this.attempts = new Attempts(clientContext, limit);
  }

  /** Whether authentication is on. */
  public boolean isEnabled() {
    return attempts
        .read(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance())
        .getEnabled();
  }

  /** Turns authentication on. The user root must exist and have the root role. */
  public void enable() {
    attempts.write(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  /** Turns authentication off. */
  public void disable() {
    attempts.write(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
  }

  /** Adds a user who logs in with a password. */
  public void addUser(String name, String password) {
    attempts.write(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /** Adds a user who logs in with a client certificate only. */
  public void addUserWithoutPassword(String name) {
    attempts.write(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
  }

  /** Changes a password and ends the user's tokens. Every user may change its own. */
  public void changePassword(String name, String password) {
    attempts.write(
        AuthGrpc.getUserChangePasswordMethod(),
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /** Deletes a user and its access keys. Its volumes and buckets pass to root. */
  public void deleteUser(String name) {
    attempts.write(
        AuthGrpc.getUserDeleteMethod(), AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  /**
   * Creates an S3 access key with a user's rights. The response is the only place where its secret
   * key appears. A user may create its own keys.
   */
  public AccessKey createAccessKey(String user) {
    return createAccessKey(CreateAccessKeyRequest.newBuilder().setUser(user).build());
  }

  /** Creates an S3 access key with a description or restrictions. */
  public AccessKey createAccessKey(CreateAccessKeyRequest request) {
    return attempts.write(AccessKeysGrpc.getCreateMethod(), request);
  }

  /** Stores an S3 access key that another server issued. Needs the root role. */
  public AccessKey importAccessKey(ImportAccessKeyRequest request) {
    return attempts.writeIdempotent(AccessKeysGrpc.getImportMethod(), request);
  }

  /**
   * Lists access keys, without their secret keys.
   *
   * @param user empty for all keys that the caller may manage
   */
  public List<AccessKey> accessKeys(String user) {
    return attempts
        .read(
            AccessKeysGrpc.getListMethod(),
            ListAccessKeysRequest.newBuilder().setUser(user).build())
        .getKeysList();
  }

  /** Lets a key work that was created while authentication was off. Needs the root role. */
  public void confirmAccessKey(String id) {
    attempts.writeIdempotent(
        AccessKeysGrpc.getConfirmMethod(),
        ConfirmAccessKeyRequest.newBuilder().setAccessKeyId(id).build());
  }

  /** Deletes an access key, which also invalidates the URLs that were presigned with it. */
  public void deleteAccessKey(String id) {
    attempts.write(
        AccessKeysGrpc.getDeleteMethod(),
        DeleteAccessKeyRequest.newBuilder().setAccessKeyId(id).build());
  }

  /** The names of all users, sorted. */
  public List<String> users() {
    return attempts
        .read(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
        .getUsersList();
  }

  /** A user's roles, sorted. */
  public List<String> rolesOf(String user) {
    return attempts
        .read(AuthGrpc.getUserGetMethod(), AuthUserGetRequest.newBuilder().setName(user).build())
        .getRolesList();
  }

  public void grantRole(String user, String role) {
    attempts.writeIdempotent(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  public void revokeRole(String user, String role) {
    attempts.write(
        AuthGrpc.getUserRevokeRoleMethod(),
        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build());
  }

  public void addRole(String name) {
    attempts.write(
        AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  /** Deletes a role and takes it from its users. */
  public void deleteRole(String name) {
    attempts.write(
        AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteRequest.newBuilder().setRole(name).build());
  }

  /** The names of all roles, sorted. */
  public List<String> roles() {
    return attempts
        .read(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
        .getRolesList();
  }

  /** A role with all its permissions. */
  public RoleRecord role(String name) {
    return attempts.read(
        StorageAccessGrpc.getGetRoleMethod(), GetRoleRequest.newBuilder().setRole(name).build());
  }

  /** Grants access to keys, in place of any permission for the same range. */
  public void grant(String role, Permission keys) {
    attempts.writeIdempotent(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(keys).build());
  }

  /** Grants access to volumes or buckets, in place of any permission for the same name. */
  public void grant(String role, StoragePermission storage) {
    attempts.writeIdempotent(
        StorageAccessGrpc.getGrantMethod(),
        RoleStoragePermission.newBuilder().setRole(role).setPermission(storage).build());
  }

  /** Revokes the permission for this range, whatever it allows. */
  public void revoke(String role, Permission keys) {
    attempts.write(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(keys.getKey())
            .setRangeEnd(keys.getRangeEnd())
            .build());
  }

  /** Revokes the permission for this name or prefix, whatever it allows. */
  public void revoke(String role, StoragePermission storage) {
    attempts.write(
        StorageAccessGrpc.getRevokeMethod(),
        RoleStoragePermission.newBuilder().setRole(role).setPermission(storage).build());
  }
}
