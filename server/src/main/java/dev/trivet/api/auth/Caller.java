package dev.trivet.api.auth;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.state.auth.Permissions;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The caller of a call, identified by its {@link CallerCredential}. The methods that require a
 * permission throw {@link dev.trivet.errors.TrivetException} with etcd's text if it is missing, and
 * do nothing while authentication is off.
 *
 * <p>Methods that take rows authorize a read of those rows. They fetch the rules after the rows
 * were opened, so that the rules are never older than the rows.
 */
public final class Caller {
  private final AuthInterceptor authInterceptor;
  private final CallerCredential callerCredential;

  Caller(AuthInterceptor authInterceptor, CallerCredential callerCredential) {
    this.authInterceptor = authInterceptor;
    this.callerCredential = callerCredential;
  }

  CallerCredential proof() {
    return callerCredential;
  }

  /**
   * Completes when this node knows the token, if any node does. Not needed after a read barrier.
   */
  public CompletableFuture<Long> settled() {
    return authInterceptor.settled(callerCredential);
  }

  /** Waits for {@link #settled}. */
  public void settle() {
    authInterceptor.settle(callerCredential);
  }

  private interface Check {
    @Nullable ErrorCode reject(AccessRules rules, Principal principal);
  }

  private void require(Rows rows, Check check) {
    require(rows, () -> Permissions.NEEDS_ROOT, check);
  }

  /**
   * @param missing completes "user 'NAME' ..." in the message of a denial
   */
  private void require(Rows rows, Supplier<String> missing, Check check) {
    AccessRules rules = authInterceptor.rules();
    if (!rules.isEnabled()) {
      return;
    }
    Principal principal = authInterceptor.requirePrincipal(callerCredential, rows, rules);
    ErrorCode rejection = check.reject(rules, principal);
    if (rejection == ErrorCode.PERMISSION_DENIED) {
      throw rejection.exception(Permissions.denial(rules, principal, missing.get()));
    }
    if (rejection != null) {
      throw rejection.exception();
    }
  }

  private void require(String missing, Check check) {
    if (authInterceptor.isOn()) {
      settle();
      try (ReadView view = authInterceptor.view()) {
        require(view, () -> missing, check);
      }
    }
  }

  /** Requires any user. May block. */
  public void requireUser() {
    require("does not exist", AccessRules::rejectUser);
  }

  /** Requires the root role. May block. */
  public void requireRoot() {
    require(Permissions.NEEDS_ROOT, AccessRules::rejectRoot);
  }

  /** Requires the root role or the built-in role viewer. May block. */
  public void requireViewer() {
    require(
        "needs the role viewer or root for this",
        (rules, principal) ->
            rules.isViewer(principal.getUser()) ? null : rules.rejectRoot(principal));
  }

  /** Whether {@link #requireViewer} would pass. */
  public boolean seesAllStatus(Rows rows) {
    String user = restrictedUser(rows);
    return user == null || authInterceptor.rules().isViewer(user);
  }

  /** Whether the caller lacks the root role while authentication is on. */
  public boolean isRestricted() {
    try (ReadView view = authInterceptor.view()) {
      return restrictedUser(view) != null;
    }
  }

  /**
   * Requires read access to a request's key range for an operation that outlives the caller's
   * token. May block, even while authentication seems to be off.
   */
  public LastingAccess requireRead(ByteString key, ByteString end) {
    authInterceptor.maybeRefreshRules();
    if (!authInterceptor.isOn()) {
      return new LastingAccess(authInterceptor::rules, "", null, key, end);
    }
    settle();
    try (ReadView view = authInterceptor.view()) {
      requireRead(view, key, end);
      String user = userName(view);
      // From the rows that hold the token: the rules may have a newer password already.
      HashedPassword password = AuthQueries.passwordOf(view, user);
      LastingAccess.Login login =
          callerCredential instanceof CallerCredential.Token(String text) && password != null
              ? new LastingAccess.Login(password.getSalt(), SimpleTokens.idOf(text))
              : null;
      return new LastingAccess(authInterceptor::rules, user, login, key, end);
    }
  }

  /** Ends the caller's token, if it has a stored one. May block. */
  public void logOut() {
    if (callerCredential instanceof CallerCredential.Token(String text)) {
      authInterceptor.logOut(text);
    }
  }

  /** Requires read access to a request's key range. */
  public void requireRead(Rows rows, ByteString key, ByteString end) {
    require(
        rows,
        () -> Permissions.mayNot("read", key, end),
        (rules, principal) -> rules.rejectRead(principal, key, end));
  }

  /** Requires read access to everything in a read-only transaction. */
  public void requireReads(Rows rows, TxnRequest request) {
    require(
        rows,
        () -> "has no role that may read all keys of the transaction",
        (rules, principal) -> Permissions.rejectReads(rules, rows, principal, request));
  }

  /** Requires read access to the keys attached to a lease. */
  public void requireKeysOf(Rows rows, long lease) {
    require(
        rows,
        () -> "has no role that may read all keys of the lease",
        (rules, principal) -> Permissions.rejectKeysOf(rules, rows, principal, lease));
  }

  /**
   * Requires permission to renew a lease. A renewal is not a log command, so apply does not check
   * it.
   */
  public void requireRenewal(Rows rows, long lease) {
    require(
        rows,
        () -> "has no role that may write all keys of the lease",
        (rules, principal) -> Permissions.rejectRenewal(rules, rows, principal, lease));
  }

  /**
   * Requires read access to the keys of all leases, as in etcd: the list of leases reveals
   * information about them.
   */
  public void requireKeysOfAllLeases(Rows rows) {
    require(
        rows,
        () -> "has no role that may read the keys of all leases",
        (rules, principal) -> {
          if (rules.rejectRoot(principal) == null) {
            return null;
          }
          for (long lease : LeaseQueries.ids(rows)) {
            ErrorCode rejection = Permissions.rejectKeysOf(rules, rows, principal, lease);
            if (rejection != null) {
              return rejection;
            }
          }
          return null;
        });
  }

  /** Requires the caller to have the root role or to be this user. */
  public void requireRootOrUser(Rows rows, String user) {
    require(
        rows,
        (rules, principal) ->
            !user.isEmpty() && principal.getUser().equals(user)
                ? null
                : rules.rejectRoot(principal));
  }

  /** Requires the caller to have the root role or this role. */
  public void requireRootOrRole(Rows rows, String role) {
    require(
        rows,
        (rules, principal) ->
            rules.hasRole(principal.getUser(), role) ? null : rules.rejectRoot(principal));
  }

  /** The caller's user name; empty if it has none or authentication is off. */
  public String userName(Rows rows) {
    AccessRules rules = authInterceptor.rules();
    return rules.isEnabled()
        ? authInterceptor.requirePrincipal(callerCredential, rows, rules).getUser()
        : "";
  }

  /** The caller's name if it is restricted to what it owns; null for root or while auth is off. */
  public @Nullable String restrictedUser(Rows rows) {
    AccessRules rules = authInterceptor.rules();
    if (!rules.isEnabled()) {
      return null;
    }
    Principal principal = authInterceptor.requirePrincipal(callerCredential, rows, rules);
    return rules.rejectRoot(principal) == null ? null : principal.getUser();
  }

  /** The caller's access to the volumes and buckets in these rows. Requires a valid user. */
  public StorageAccess storage(Rows rows) {
    AccessRules rules = authInterceptor.rules();
    Principal principal =
        rules.isEnabled()
            ? authInterceptor.requirePrincipal(callerCredential, rows, rules)
            : Principal.getDefaultInstance();
    ErrorCode rejection = rules.rejectUser(principal);
    if (rejection != null) {
      throw rejection.exception();
    }
    return new StorageAccess(rules, rows, principal);
  }
}
