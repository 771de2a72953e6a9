package dev.trivet.state.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.StoragePermission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Changes and matches a role's permissions for volumes and buckets. */
final class StoragePermissions {
  private static final int MAX_PER_ROLE = 1_000;
  private static final int MAX_NAME_CHARS = 255;

  private static final Comparator<StoragePermission> ORDER =
      Comparator.comparingInt(StoragePermission::getKindValue)
          .thenComparing(StoragePermission::getName)
          .thenComparing(StoragePermission::getIsPrefix);

  private StoragePermissions() {}

  /** The role with this permission in place of any for the same name or prefix. */
  static RoleRecord granted(RoleRecord role, StoragePermission permission) {
    requireValid(permission);
    List<StoragePermission> all = without(role, permission);
    if (all.size() >= MAX_PER_ROLE) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a role has at most " + MAX_PER_ROLE + " permissions for volumes and buckets");
    }
    all.add(permission);
    all.sort(ORDER);
    return role.toBuilder().clearStoragePermissions().addAllStoragePermissions(all).build();
  }

  /** The role without its permission for that name or prefix. */
  static RoleRecord revoked(RoleRecord role, StoragePermission permission) {
    List<StoragePermission> left = without(role, permission);
    if (left.size() == role.getStoragePermissionsCount()) {
      throw ErrorCode.PERMISSION_NOT_GRANTED.exception();
    }
    return role.toBuilder().clearStoragePermissions().addAllStoragePermissions(left).build();
  }

  static boolean allows(
      RoleRecord role, StoragePermission.Kind kind, String name, boolean isWrite) {
    for (StoragePermission permission : role.getStoragePermissionsList()) {
      boolean matches =
          permission.getIsPrefix()
              ? name.startsWith(permission.getName())
              : name.equals(permission.getName());
      if (matches && permission.getKind() == kind && (permission.getIsWritable() || !isWrite)) {
        return true;
      }
    }
    return false;
  }

  private static List<StoragePermission> without(RoleRecord role, StoragePermission permission) {
    List<StoragePermission> left = new ArrayList<>(role.getStoragePermissionsList());
    left.removeIf(each -> ORDER.compare(each, permission) == 0);
    return left;
  }

  private static void requireValid(StoragePermission permission) {
    if (permission.getKind() != StoragePermission.Kind.VOLUME
        && permission.getKind() != StoragePermission.Kind.BUCKET) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a permission is for volumes or for buckets");
    }
    String name = permission.getName();
    if ((name.isEmpty() && !permission.getIsPrefix()) || name.length() > MAX_NAME_CHARS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a permission needs a name of 1 to " + MAX_NAME_CHARS + " characters, or a prefix");
    }
  }
}
