package dev.trivet.api.auth;

import com.google.protobuf.ByteString;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The read access of a watch or an election observer. As in etcd, it outlasts the expiry of its
 * token. It ends with its user's permission, with its login, and when authentication is turned on.
 *
 * <p>Rules are published before the events of later entries, so a check before each delivery lets
 * none of those through. Thread-safe and non-blocking.
 */
public final class LastingAccess {
  /** A login with a password. See {@link AccessRules#hasEndedLogin}. */
  record Login(ByteString salt, long tokenId) {}

  private final Supplier<AccessRules> rules;
  private final Principal principal;
  private final @Nullable Login login;
  private final ByteString key;
  private final ByteString end;

  /** The last rules that allowed it. */
  private volatile @Nullable AccessRules checked;

  LastingAccess(
      Supplier<AccessRules> rules,
      String user,
      @Nullable Login login,
      ByteString key,
      ByteString end) {
    this.rules = rules;
    this.principal = Principal.newBuilder().setUser(user).setAuthRevision(Long.MAX_VALUE).build();
    this.login = login;
    this.key = key;
    this.end = end;
  }

  /** Cheap unless the rules have changed. */
  public boolean hasEnded() {
    AccessRules current = rules.get();
    // While a snapshot replaces the rows there are no rules, and no new events either.
    if (current.equals(checked) || current.equals(AccessRules.CLOSED)) {
      return false;
    }
    if (current.rejectRead(principal, key, end) != null
        || (login != null
            && current.hasEndedLogin(principal.getUser(), login.salt(), login.tokenId()))) {
      return true;
    }
    checked = current;
    return false;
  }
}
