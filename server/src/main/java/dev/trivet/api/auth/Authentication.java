package dev.trivet.api.auth;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.Context;
import io.grpc.Metadata;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * Exchanges passwords for tokens, and provides the {@link AuthInterceptor} that verifies them.
 *
 * <p>Owns the threads on which passwords are hashed.
 */
public final class Authentication implements AutoCloseable {
  /** The metadata with which the console's login asks for a token that a logout can end. */
  public static final Metadata.Key<String> SESSION =
      Metadata.Key.of("trivet-session", Metadata.ASCII_STRING_MARSHALLER);

  /** Whether the current call has that metadata. */
  static final Context.Key<Boolean> IS_SESSION = Context.keyWithDefault("is-session", false);

  private final CommandLog log;
  private final Store store;
  private final Passwords passwords = Passwords.configured();
  private final Tokens tokens;
  private final AuthInterceptor authInterceptor;

  /**
   * @param kind the kind of tokens that are issued and accepted
   * @param rules from {@link dev.trivet.state.StateMachine#access}
   * @param log must not attach a user to the commands that it proposes
   * @param clock what this node stamps entries with
   * @param wallClock the system clock
   */
  public Authentication(
      TokenKind kind,
      Supplier<AccessRules> rules,
      CommandLog log,
      Store store,
      SteadyClock clock,
      InstantSource wallClock) {
    this.log = log;
    this.store = store;
    Tokens stored = new SimpleTokens(log, clock, new SecureRandom());
    this.tokens =
        switch (kind) {
          case TokenKind.Simple() -> stored;
          case TokenKind.Jwt(JwtKey key, Duration timeToLive) ->
              new SignedOrStoredTokens(new JwtTokens(key, timeToLive, wallClock), stored);
        };
    this.authInterceptor = new AuthInterceptor(rules, store, log, tokens);
  }

  public AuthInterceptor guard() {
    return authInterceptor;
  }

  public Passwords passwords() {
    return passwords;
  }

  /**
   * Issues a token if the password is correct. May block.
   *
   * @throws dev.trivet.errors.TrivetException AUTH_NOT_ENABLED, AUTH_FAILED, TOO_MANY_REQUESTS,
   *     AUTH_VERIFY_ONLY
   */
  public AuthResult authenticate(String user, String password) {
    var _ = Calls.await(log.readBarrier());
    HashedPassword kept;
    long authRevision;
    long revision;
    int featureLevel;
    try (ReadView view = store.view()) {
      if (Counter.AUTH_ENABLED.in(view) == 0) {
        throw ErrorCode.AUTH_NOT_ENABLED.exception();
      }
      kept = AuthQueries.passwordOf(view, user);
      authRevision = Counter.AUTH_REVISION.in(view);
      revision = Counter.REVISION.in(view);
      featureLevel = FeatureLevel.in(view);
    }
    if (!Calls.await(passwords.isRight(password, kept)) || kept == null) {
      throw ErrorCode.AUTH_FAILED.exception();
    }
    return tokens.give(new VerifiedLogin(user, kept, authRevision, revision, featureLevel));
  }

  @Override
  public void close() {
    passwords.close();
  }
}
