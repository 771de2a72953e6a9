package dev.trivet.api.auth;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.Calls;
import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.IssueToken;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.RenewToken;
import dev.trivet.proto.log.TokenRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.AuthTokens;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Rows;
import java.security.MessageDigest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tokens that are issued through the log, and so are valid on every member: 16 letters, a dot and a
 * number. As in etcd, a token identifies its user at the newest auth revision.
 *
 * <p>A token in use is renewed through the log in the background, at most once a minute.
 */
final class SimpleTokens implements Tokens {
  private static final int SECRET_LETTERS = 16;
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final long RENEW_AFTER_MILLIS = 60_000;
  private static final long ASK_AGAIN_NANOS = 10_000_000_000L;
  private static final int MAX_ASKED = 10_000;

  private final CommandLog log;
  private final SteadyClock clock;
  private final RandomGenerator random;

  /** When this node last proposed to renew a token, by its id. */
  private final Map<Long, Long> asked = new ConcurrentHashMap<>();

  /**
   * @param clock only decides when to renew; the log decides when a token expires
   */
  SimpleTokens(CommandLog log, SteadyClock clock, RandomGenerator random) {
    this.log = log;
    this.clock = clock;
    this.random = random;
  }

  @Override
  public AuthResult give(VerifiedLogin password) {
    String secret = secret();
    IssueToken.Builder command =
        IssueToken.newBuilder().setUser(password.user()).setSalt(password.kept().getSalt());
    if (password.featureLevel() >= FeatureLevel.VERSION_0_7) {
      command.setSecretSha256(AuthTokens.hash(secret));
    } else {
      command.setSecret(secret);
    }
    AuthResult issued =
        Calls.accepted(
                Calls.await(log.propose(Command.newBuilder().setIssueToken(command).build())))
            .getAuth();
    String number = issued.getToken().substring(issued.getToken().indexOf('.'));
    return issued.toBuilder().setToken(secret + number).build();
  }

  /** A new token's letters. */
  private String secret() {
    StringBuilder secret = new StringBuilder(SECRET_LETTERS);
    for (int i = 0; i < SECRET_LETTERS; i++) {
      secret.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return secret.toString();
  }

  @Override
  public @Nullable Principal principal(String token, Rows rows, AccessRules rules) {
    long id = idOf(token);
    TokenRecord known = id == 0 ? null : AuthTokens.find(rows, id);
    if (known == null || !isSame(known, token)) {
      return null;
    }
    maybeRenew(known, rows);
    return Principal.newBuilder()
        .setUser(known.getUser())
        .setAuthRevision(rules.revision())
        .build();
  }

  @Override
  public boolean isAhead(String token, Rows rows) {
    return idOf(token) > Counter.AUTH_TOKEN_ID.in(rows);
  }

  private void maybeRenew(TokenRecord token, Rows rows) {
    long logMillis = Counter.LOG_TIME.in(rows);
    if (clock.millis() < logMillis) {
      // A leader's clock is ahead of this node's, and tokens expire by the leader's.
      clock.catchUp(logMillis);
    }
    long left = token.getExpiresMillis() - clock.millis();
    if (left > AuthTokens.TTL_MILLIS - RENEW_AFTER_MILLIS) {
      return;
    }
    long now = System.nanoTime();
    Long before = asked.get(token.getId());
    if (before != null && now - before < ASK_AGAIN_NANOS) {
      return;
    }
    if (asked.size() >= MAX_ASKED) {
      asked.clear();
    }
    asked.put(token.getId(), now);
    var _ =
        log.propose(
            Command.newBuilder()
                .setRenewToken(RenewToken.newBuilder().setId(token.getId()))
                .build());
  }

  /** The token's id; 0 if it has none. */
  static long idOf(String token) {
    int dot = token.indexOf('.');
    if (dot != SECRET_LETTERS || token.length() > SECRET_LETTERS + 19) {
      return 0;
    }
    try {
      return Math.max(0, Long.parseLong(token, dot + 1, token.length(), 10));
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  /** Compares in constant time. */
  private static boolean isSame(TokenRecord known, String token) {
    ByteString hash = AuthTokens.hash(token.substring(0, SECRET_LETTERS));
    return MessageDigest.isEqual(AuthTokens.hashOf(known).toByteArray(), hash.toByteArray())
        && token.substring(SECRET_LETTERS + 1).equals(Long.toString(known.getId()));
  }
}
