package dev.trivet.api.auth;

import dev.trivet.api.QuietLog;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Callers of tests that begin behind the guard: known by the names of their certificates. */
public final class CertifiedCaller {
  private CertifiedCaller() {}

  /**
   * A client with a verified certificate.
   *
   * @param user empty for no user
   */
  public static Caller of(Supplier<AccessRules> rules, Store store, String user) {
    AuthInterceptor authInterceptor =
        new AuthInterceptor(rules, store, new QuietLog(), new NoTokens());
    return new Caller(
        authInterceptor,
        user.isEmpty() ? CallerCredential.NONE : new CallerCredential.Certificate(user));
  }

  private static final class NoTokens implements Tokens {
    @Override
    public AuthResult give(VerifiedLogin password) {
      throw ErrorCode.AUTH_NOT_ENABLED.exception();
    }

    @Override
    public @Nullable Principal principal(String token, Rows rows, AccessRules rules) {
      return null;
    }

    @Override
    public boolean isAhead(String token, Rows rows) {
      return false;
    }
  }
}
