package dev.trivet.state.auth;

import dev.trivet.common.DriverRole;
import dev.trivet.common.StorageRoles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/**
 * What one caller may do with volumes and buckets.
 *
 * <p>A caller has full access if authentication is off, if storage access is set to open, if it has
 * the root role, or if the volume or bucket is its own. Otherwise it needs a role with a permission
 * for the name. Creating one, and using one without an owner, need one of {@link StorageRoles};
 * below feature level 10, every user may do both.
 *
 * <p>The {@code require} methods throw {@code PERMISSION_DENIED}. That the caller is a valid user
 * must have been checked before. Valid as long as the rows are.
 */
public final class StorageAccess {
  private final AccessRules rules;
  private final Rows rows;
  private final Principal caller;

  public StorageAccess(AccessRules rules, Rows rows, Principal caller) {
    this.rules = rules;
    this.rows = rows;
    this.caller = caller;
  }

  public Principal caller() {
    return caller;
  }

  /** The name to record as owner of what the caller creates; empty if there is none to record. */
  public String owner() {
    boolean hasOwners = FeatureLevel.in(rows) >= FeatureLevel.STORAGE_CONTROL;
    return hasOwners && rules.isEnabled() ? caller.getUser() : "";
  }

  /**
   * The owner of a volume that the caller creates. Root's goes to the volume driver's user, so that
   * containers can use it, unless it is a clone of data that this user may not read.
   *
   * @param source null unless the volume is a clone
   */
  public String ownerOfVolume(@Nullable VolumeRecord source) {
    String driver = rules.driverUser();
    if (driver == null
        || FeatureLevel.in(rows) < FeatureLevel.VERSION_0_5
        || rules.rejectRoot(caller) != null) {
      return owner();
    }
    Principal asDriver = caller.toBuilder().setUser(driver).build();
    return source == null || new StorageAccess(rules, rows, asDriver).mayRead(source)
        ? driver
        : owner();
  }

  public boolean mayRead(VolumeRecord volume) {
    return may(StoragePermission.Kind.VOLUME, volume.getName(), volume.getOwner(), false);
  }

  public boolean mayWrite(VolumeRecord volume) {
    return may(StoragePermission.Kind.VOLUME, volume.getName(), volume.getOwner(), true);
  }

  public boolean mayRead(BucketRecord bucket) {
    return may(StoragePermission.Kind.BUCKET, bucket.getName(), bucket.getOwner(), false);
  }

  public boolean mayWrite(BucketRecord bucket) {
    return may(StoragePermission.Kind.BUCKET, bucket.getName(), bucket.getOwner(), true);
  }

  /** Whether the caller may see the volume's name, size, settings, mounts and snapshots. */
  public boolean maySee(VolumeRecord volume) {
    return mayRead(volume) || rules.isViewer(caller.getUser());
  }

  /** Whether the caller may see the bucket's name, size and settings. */
  public boolean maySee(BucketRecord bucket) {
    return mayRead(bucket) || rules.isViewer(caller.getUser());
  }

  public void requireSee(VolumeRecord volume) {
    require(maySee(volume), "read volume " + volume.getName());
  }

  public void requireRead(VolumeRecord volume) {
    require(mayRead(volume), "read volume " + volume.getName());
  }

  public void requireWrite(VolumeRecord volume) {
    require(mayWrite(volume), "change volume " + volume.getName());
  }

  public void requireWrite(BucketRecord bucket) {
    require(mayWrite(bucket), "change bucket " + bucket.getName());
  }

  public void requireNewVolume() {
    require(mayCreateVolumes(), "create volumes" + remedy(StorageRoles.VOLUME_CREATOR));
  }

  public void requireNewBucket() {
    require(mayCreateBuckets(), "create buckets" + remedy(StorageRoles.BUCKET_CREATOR));
  }

  /**
   * Only a caller who could create a volume without a quota may raise its limits.
   *
   * @param wanted 0 for no limit
   */
  public void requireLimit(VolumeRecord volume, String what, long present, long wanted) {
    // Without a sign, 0 minus one is the highest.
    boolean isRaised = Long.compareUnsigned(wanted - 1, present - 1) > 0;
    require(
        !isRaised || mayCreateVolumes(),
        "raise the "
            + what
            + " of volume "
            + volume.getName()
            + remedy(StorageRoles.VOLUME_CREATOR));
  }

  public boolean mayCreateBuckets() {
    return hasRight(StorageRoles.BUCKET_CREATOR);
  }

  public boolean mayCreateVolumes() {
    return hasRight(StorageRoles.VOLUME_CREATOR)
        || rules.hasRole(caller.getUser(), DriverRole.NAME);
  }

  private String remedy(String role) {
    return "; root can allow it with 'trivet user grant-role "
        + caller.getUser()
        + " "
        + role
        + "'";
  }

  /** Why the caller may read or write a bucket, in a few words. It must have that right. */
  public String reasonFor(BucketRecord bucket, boolean isWrite) {
    String user = caller.getUser();
    if (bucket.getOwner().equals(user)) {
      return "owner";
    }
    if (isUnrestricted()) {
      return rules.hasRole(user, AccessRules.ROOT) ? "role root" : "storage access is open";
    }
    return isUnrestrictedFor(bucket.getOwner())
        ? "the bucket has no owner"
        : "role "
            + rules.roleGranting(user, StoragePermission.Kind.BUCKET, bucket.getName(), isWrite);
  }

  /** The session must be the caller's own. */
  public void requireHolder(SessionRecord session) {
    // A session from before authentication has no user. Access to its volume decides.
    require(
        session.getUser().isEmpty() || isUnrestrictedFor(session.getUser()),
        "use a session of another user");
  }

  /** The session must be the caller's own, and the caller must still be allowed to read. */
  public void requireRead(SessionRecord session) {
    if (rules.isEnabled()) {
      requireHolder(session);
      requireRead(VolumeQueries.volumeOf(rows, session));
    }
  }

  /** The session must be the caller's own and writable, and the caller still allowed to write. */
  public void requireWrite(SessionRecord session) {
    require(!session.getIsReadOnly(), "write through a read-only session");
    if (rules.isEnabled()) {
      requireHolder(session);
      requireWrite(VolumeQueries.volumeOf(rows, session));
    }
  }

  /** An owner to assign must be an existing user, or empty for none. */
  public void requireValidOwner(String owner) {
    if (!owner.isEmpty() && AuthRows.user(rows, owner) == null) {
      throw ErrorCode.USER_NOT_FOUND.exception();
    }
  }

  private boolean may(StoragePermission.Kind kind, String name, String owner, boolean isWrite) {
    // The driver also gets the volumes that root creates.
    boolean isDrivers =
        owner.isEmpty()
            && kind == StoragePermission.Kind.VOLUME
            && rules.hasRole(caller.getUser(), DriverRole.NAME);
    return isDrivers
        || isUnrestrictedFor(owner)
        || rules.roleGranting(caller.getUser(), kind, name, isWrite) != null;
  }

  boolean isUnrestrictedFor(String owner) {
    return owner.isEmpty()
        ? hasRight(StorageRoles.UNOWNED)
        : owner.equals(caller.getUser()) || isUnrestricted();
  }

  private boolean hasRight(String builtInRole) {
    return isUnrestricted()
        || !AuthRows.hasStorageRoles(rows)
        || rules.hasRole(caller.getUser(), builtInRole);
  }

  private boolean isUnrestricted() {
    return rules.rejectRoot(caller) == null || Counter.STORAGE_OPEN.in(rows) != 0;
  }

  private void require(boolean isAllowed, String action) {
    if (!isAllowed) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "permission denied: user '" + caller.getUser() + "' may not " + action);
    }
  }
}
