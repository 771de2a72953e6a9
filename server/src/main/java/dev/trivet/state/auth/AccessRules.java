package dev.trivet.state.auth;

import com.google.protobuf.ByteString;
import dev.trivet.common.DriverRole;
import dev.trivet.common.ViewerRole;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.RoleRecord;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Rows;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of all users at one auth revision. Immutable and thread-safe. The {@code reject}
 * methods return the error, or null if access is allowed.
 *
 * <p>Source: etcd's documentation, "Role-based access control".
 */
public final class AccessRules {
  /** The name of both the root user and the role that may do everything. */
  static final String ROOT = "root";

  /** Denies everything. Used while the rows are replaced by a snapshot. */
  public static final AccessRules CLOSED =
      new AccessRules(true, true, Long.MAX_VALUE, Map.of(), Set.of());

  private final boolean isEnabled;
  private final boolean isClosed;
  private final long revision;
  private final Map<String, User> users;
  private final List<String> driverUsers;
  private final Set<Long> loggedOutTokens;

  private AccessRules(
      boolean isEnabled,
      boolean isClosed,
      long revision,
      Map<String, User> users,
      Set<Long> loggedOutTokens) {
    this.loggedOutTokens = loggedOutTokens;
    this.isEnabled = isEnabled;
    this.isClosed = isClosed;
    this.revision = revision;
    this.users = users;
    this.driverUsers =
        users.keySet().stream().filter(user -> hasRole(user, DriverRole.NAME)).sorted().toList();
  }

  /** Builds the rules from the stored rows. */
  public static AccessRules of(Rows rows) {
    long revision = Counter.AUTH_REVISION.in(rows);
    if (Counter.AUTH_ENABLED.in(rows) == 0) {
      return new AccessRules(false, false, revision, Map.of(), Set.of());
    }
    Map<String, RoleRecord> roles = new HashMap<>();
    AuthRows.roleRecords(rows).forEach(role -> roles.put(role.getName().toStringUtf8(), role));
    Map<String, User> users = new HashMap<>();
    for (UserRecord user : AuthRows.users(rows)) {
      users.put(
          user.getName(),
          new User(
              user.getPassword().getSalt(),
              Set.copyOf(user.getRolesList()),
              user.getRolesList().stream().map(roles::get).filter(Objects::nonNull).toList()));
    }
    return new AccessRules(true, false, revision, users, Set.copyOf(AuthTokens.logouts(rows)));
  }

  /** Whether callers must authenticate. */
  public boolean isEnabled() {
    return isEnabled;
  }

  /** Counts the changes of users, roles and permissions. */
  public long revision() {
    return revision;
  }

  /** Whether the user has the role. */
  public boolean hasRole(String user, String role) {
    User known = users.get(user);
    return known != null && known.roleNames.contains(role);
  }

  /** Whether the user has the built-in {@link ViewerRole}, and not an added role of that name. */
  public boolean isViewer(String user) {
    User known = users.get(user);
    return known != null
        && known.roleNames.contains(ViewerRole.NAME)
        && known.roles.stream()
            .noneMatch(role -> role.getName().toStringUtf8().equals(ViewerRole.NAME));
  }

  /**
   * Whether a login has been withdrawn: by a logout, a new password or the user's deletion.
   *
   * @param salt of the password with which the user logged in
   * @param tokenId 0 if the token is not stored
   */
  public boolean hasEndedLogin(String user, ByteString salt, long tokenId) {
    User known = users.get(user);
    return isEnabled
        && (known == null || !known.salt.equals(salt) || loggedOutTokens.contains(tokenId));
  }

  /** The only user with the volume driver's role; null if there is none, or several. */
  @Nullable String driverUser() {
    return driverUsers.size() == 1 ? driverUsers.getFirst() : null;
  }

  /** Requires that the caller was authenticated at the current auth revision. */
  public @Nullable ErrorCode rejectRevision(Principal principal) {
    if (!isEnabled || isClosed) {
      return isClosed ? ErrorCode.NO_LEADER : null;
    }
    return principal.getAuthRevision() < revision ? ErrorCode.AUTH_REVISION_OLD : null;
  }

  /** Requires any valid user. */
  public @Nullable ErrorCode rejectUser(Principal principal) {
    if (!isEnabled || isClosed) {
      return isClosed ? ErrorCode.NO_LEADER : null;
    }
    if (principal.getUser().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    return users.containsKey(principal.getUser()) ? null : ErrorCode.PERMISSION_DENIED;
  }

  /** Requires the root role. As in etcd, an older auth revision is accepted here. */
  public @Nullable ErrorCode rejectRoot(Principal principal) {
    if (!isEnabled || isClosed) {
      return isClosed ? ErrorCode.NO_LEADER : null;
    }
    if (principal.getUser().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    User user = users.get(principal.getUser());
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    return user.isRoot() ? null : ErrorCode.PERMISSION_DENIED;
  }

  /** Requires read access to a key range, given as in a request. */
  public @Nullable ErrorCode rejectRead(Principal principal, ByteString key, ByteString end) {
    return reject(principal, Access.READ, key, end);
  }

  /** Requires write access to a key range. */
  public @Nullable ErrorCode rejectWrite(Principal principal, ByteString key, ByteString end) {
    return reject(principal, Access.WRITE, key, end);
  }

  /**
   * The first of the user's roles with a permission for a volume or bucket; null if none has one.
   */
  @Nullable String roleGranting(
      String name, StoragePermission.Kind kind, String target, boolean isWrite) {
    User user = users.get(name);
    for (RoleRecord role : user == null ? List.<RoleRecord>of() : user.roles) {
      if (StoragePermissions.allows(role, kind, target, isWrite)) {
        return role.getName().toStringUtf8();
      }
    }
    return null;
  }

  private enum Access {
    READ,
    WRITE
  }

  private @Nullable ErrorCode reject(
      Principal principal, Access access, ByteString key, ByteString end) {
    if (!isEnabled || isClosed) {
      return isClosed ? ErrorCode.NO_LEADER : null;
    }
    if (principal.getUser().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    if (principal.getAuthRevision() < revision) {
      return ErrorCode.AUTH_REVISION_OLD;
    }
    User user = users.get(principal.getUser());
    return user != null && (user.isRoot() || user.grants(access).cover(key, end))
        ? null
        : ErrorCode.PERMISSION_DENIED;
  }

  /** The permissions of one user. Computed on first use, by the calling thread. */
  private static final class User {
    private final ByteString salt;
    private final Set<String> roleNames;
    private final List<RoleRecord> roles;
    private volatile @Nullable Grants reads;
    private volatile @Nullable Grants writes;

    User(ByteString salt, Set<String> roleNames, List<RoleRecord> roles) {
      this.salt = salt;
      this.roleNames = roleNames;
      this.roles = roles;
    }

    boolean isRoot() {
      return roleNames.contains(ROOT);
    }

    Grants grants(Access access) {
      return switch (access) {
        case READ -> reads();
        case WRITE -> writes();
      };
    }

    private Grants reads() {
      Grants known = reads;
      if (known == null) {
        known = of(Permission.Type.READ);
        reads = known;
      }
      return known;
    }

    private Grants writes() {
      Grants known = writes;
      if (known == null) {
        known = of(Permission.Type.WRITE);
        writes = known;
      }
      return known;
    }

    private Grants of(Permission.Type wanted) {
      return Grants.of(
          roles.stream()
              .flatMap(role -> role.getKeyPermissionsList().stream())
              .filter(permission ->
                  permission.getPermType() == wanted
                      || permission.getPermType() == Permission.Type.READWRITE)
              .toList());
    }
  }
}
