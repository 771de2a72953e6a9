package dev.trivet.api.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Signed tokens that carry their user, so no node stores them, and every member with the same keys
 * accepts them until they expire. Any change to users or roles invalidates all of them for every
 * call. This is stricter than etcd, where a user with the root role can still make some calls.
 *
 * <p>Verification costs a tenth of a millisecond, so valid tokens are cached. Invalid ones are not,
 * so the cache cannot be filled without the key.
 *
 * <p>Source: etcd's documentation, {@code --auth-token}.
 */
final class JwtTokens implements Tokens {
  private static final int MAX_KNOWN = 10_000;

  private final JwtKey key;
  private final Duration timeToLive;
  private final InstantSource clock;

  /** The claims of the tokens whose signature was verified. */
  private final Map<String, Jwt> known = new ConcurrentHashMap<>();

  /**
   * @param clock decides when tokens expire. It is the system clock, because the members' clocks
   *     must agree, and that is the one that operators correct
   */
  JwtTokens(JwtKey key, Duration timeToLive, InstantSource clock) {
    this.key = key;
    this.timeToLive = timeToLive;
    this.clock = clock;
  }

  @Override
  public AuthResult give(VerifiedLogin password) {
    long ends = clock.instant().plus(timeToLive).toEpochMilli();
    Jwt token = new Jwt(password.user(), password.authRevision(), Long.MIN_VALUE, ends);
    return AuthResult.newBuilder()
        .setRevision(password.revision())
        .setToken(token.signedBy(key))
        .build();
  }

  @Override
  public @Nullable Principal principal(String token, Rows rows, AccessRules rules) {
    Jwt said = verified(token);
    if (said == null) {
      return null;
    }
    Principal principal =
        Principal.newBuilder().setUser(said.user()).setAuthRevision(said.authRevision()).build();
    ErrorCode rejection = rules.rejectRevision(principal);
    if (rejection != null) {
      throw rejection.exception();
    }
    return principal;
  }

  @Override
  public boolean isAhead(String token, Rows rows) {
    Jwt said = verified(token);
    return said != null && said.authRevision() > Counter.AUTH_REVISION.in(rows);
  }

  /** Returns null if the token is not signed by the key, or has expired. */
  private @Nullable Jwt verified(String token) {
    Jwt said = known.get(token);
    if (said == null) {
      said = Jwt.of(token, key);
      if (said == null) {
        return null;
      }
      if (known.size() >= MAX_KNOWN) {
        known.clear();
      }
      known.put(token, said);
    }
    if (said.isValidAt(clock.millis())) {
      return said;
    }
    known.remove(token);
    return null;
  }
}
