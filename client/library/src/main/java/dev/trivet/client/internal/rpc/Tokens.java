package dev.trivet.client.internal.rpc;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.AuthenticateRequest;
import dev.trivet.proto.etcd.AuthenticateResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client's token. It is fetched by etcd's Authenticate RPC when first needed and after a node
 * rejects it; concurrent callers share one request.
 *
 * <p>While authentication is off, calls carry no token, as with etcd's client.
 *
 * <p>Thread-safe.
 */
public final class Tokens {
  /**
   * How long a rejected password is not resent. Checking a password is deliberately expensive, and
   * automatic retries such as lease renewals would cause ten checks a second.
   */
  private static final Duration REJECTION_BACKOFF = Duration.ofSeconds(1);

  /** A token from a node. Empty if authentication was off. */
  record Token(String text) {
    static final Token NONE = new Token("");

    boolean isNone() {
      return text.isEmpty();
    }
  }

  private final Logins logins;
  private final Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> authenticate;

  /** The latest token request; null if there was none or its token was rejected. */
  private @Nullable CompletableFuture<Token> latest;

  /** When the password was last rejected, if {@code latest} failed. */
  private long rejectedNanos;

  /**
   * @param authenticate etcd's Authenticate, by a call that carries no token
   */
  public Tokens(
      Login login,
      Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> authenticate) {
    this(new Logins(login, null), authenticate);
  }

  /** Like the other constructor, for a password that may change. */
  public Tokens(
      Logins logins,
      Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> authenticate) {
    this.logins = logins;
    this.authenticate = authenticate;
  }

  /** For calls that carry no token. */
  public static Tokens none() {
    return new Tokens(
        Login.ANONYMOUS,
        _ -> CompletableFuture.failedFuture(ErrorCode.AUTH_NOT_ENABLED.exception()));
  }

  public Logins logins() {
    return logins;
  }

  /** Whether calls need tokens. */
  boolean areWanted() {
    return logins.hasUser();
  }

  /** The current token. Fails with {@link TrivetException}, AUTH_FAILED for a wrong password. */
  synchronized CompletableFuture<Token> take() {
    CompletableFuture<Token> known = latest;
    if (known == null || (known.isCompletedExceptionally() && mayLogIn())) {
      known = logIn();
      latest = known;
    }
    return known;
  }

  /**
   * Drops a rejected token, so that the next call fetches another, unless it was already replaced.
   */
  synchronized void drop(Token rejected) {
    CompletableFuture<Token> known = latest;
    if (known != null
        && known.state() == Future.State.SUCCESS
        && known.resultNow().equals(rejected)) {
      latest = null;
    }
  }

  /** Drops the current token after a node has rejected it. */
  public synchronized void drop() {
    CompletableFuture<Token> known = latest;
    if (known != null && known.isDone()) {
      latest = null;
    }
  }

  /** The text of the current token; empty if none is needed. */
  public CompletableFuture<String> text() {
    return areWanted() ? take().thenApply(Token::text) : CompletableFuture.completedFuture("");
  }

  /** Drops the rejected token with this text, unless it was already replaced. */
  public void dropText(String text) {
    drop(new Token(text));
  }

  /** Whether a call was rejected because of its token, so that a new token may help. */
  public boolean areRejectedBy(ErrorCode code) {
    return switch (code) {
      case INVALID_AUTH_TOKEN, AUTH_REVISION_OLD -> areWanted();
      // Authentication was enabled after this client learned that it was off.
      case USER_EMPTY -> areWanted();
      default -> false;
    };
  }

  /**
   * As {@link #areRejectedBy}, for a call that carried this token. Without one, a node that has
   * since enabled authentication takes the client certificate's name for the user.
   */
  public boolean isRejected(String token, ErrorCode code) {
    return areRejectedBy(code)
        || (code == ErrorCode.PERMISSION_DENIED && token.isEmpty() && areWanted());
  }

  private boolean mayLogIn() {
    return System.nanoTime() - rejectedNanos > REJECTION_BACKOFF.toNanos();
  }

  /**
   * Fetches a token. Called under the lock. A lost response is harmless: that token expires unused.
   */
  private CompletableFuture<Token> logIn() {
    // Other kinds of failure are transient, and may be retried at once.
    rejectedNanos = System.nanoTime() - 2 * REJECTION_BACKOFF.toNanos();
    return authenticateAsAny(logins.candidates())
        .thenApply(AuthenticateResponse::getToken)
        .thenApply(Token::new)
        .exceptionally(this::withoutToken);
  }

  private CompletableFuture<AuthenticateResponse> authenticateAs(Login as) {
    return authenticate.apply(
        AuthenticateRequest.newBuilder().setName(as.user()).setPassword(as.password()).build());
  }

  private CompletableFuture<AuthenticateResponse> authenticateAsAny(List<Login> candidates) {
    return authenticateAs(candidates.getFirst())
        .thenApply(response -> {
          logins.accept(candidates.getFirst());
          return response;
        })
        .exceptionallyCompose(failure ->
            Blocking.errorOf(failure).code() == ErrorCode.AUTH_FAILED && candidates.size() > 1
                ? authenticateAsAny(candidates.subList(1, candidates.size()))
                : CompletableFuture.failedFuture(failure));
  }

  private Token withoutToken(Throwable failure) {
    TrivetException error = Blocking.errorOf(failure);
    if (error.code() == ErrorCode.AUTH_NOT_ENABLED) {
      return Token.NONE;
    }
    if (error.code() == ErrorCode.AUTH_FAILED) {
      synchronized (this) {
        rejectedNanos = System.nanoTime();
      }
    } else {
      logins.noteMissingResponse();
    }
    throw new CompletionException(error);
  }
}
