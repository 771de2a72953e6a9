package dev.trivet.state.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.IssueToken;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RenewToken;
import dev.trivet.proto.log.TokenRecord;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.leases.DueTable;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authentication tokens: 16 letters, a dot and a number. In etcd the number is the log index at
 * which the token was issued. Here it counts tokens, for the same purpose: a node that has applied
 * fewer is lagging, and a node that has applied enough and does not know the token rejects it.
 *
 * <p>A token expires 300 seconds of log time after it was issued or renewed, identically on all
 * nodes. Nodes propose renewals for tokens that are in use.
 *
 * <p>From feature level 10 on, the log and the store hold only the hash of a token's letters.
 */
public final class AuthTokens {
  /** As etcd's {@code --auth-token-ttl}. */
  public static final long TTL_MILLIS = 300_000;

  /** Issuing a token costs a slow hash, so this many are not issued by accident within one TTL. */
  static final int MAX_TOKENS = 50_000;

  /** The row with the ids of the latest logouts, oldest first. */
  private static final byte[] LOGOUTS = "auth-logouts".getBytes(US_ASCII);

  /** An open watch looks at them ten times a second, and each has cost a login. */
  private static final int MAX_LOGOUTS = 256;

  private AuthTokens() {}

  /**
   * The stored form of a token's letters. They are random, so a fast hash without a salt is enough.
   */
  public static ByteString hash(String secret) {
    return ByteString.copyFrom(Hashing.sha256().hashString(secret, US_ASCII).asBytes());
  }

  /** The hash of a stored token's letters, at any feature level. */
  public static ByteString hashOf(TokenRecord token) {
    return token.getSecret().isEmpty() ? token.getSecretSha256() : hash(token.getSecret());
  }

  private static TokenRecord hashed(TokenRecord token) {
    return token.toBuilder().clearSecret().setSecretSha256(hashOf(token)).build();
  }

  static void hashAll(EntryContext context) {
    AuthRows.forEach(
        context.rows(),
        Table.AUTH_TOKEN,
        TokenRecord.parser(),
        token ->
            context
                .rows()
                .put(
                    Table.AUTH_TOKEN,
                    AuthRows.tokenKey(token.getId()),
                    hashed(token).toByteArray()));
  }

  /** Ends a token, and remembers that it did not just expire. */
  static void logOut(EntryContext context, long id) {
    TokenRecord token = AuthRows.token(context.rows(), id);
    if (token != null) {
      end(context, token);
      List<Long> ids = logouts(context.rows());
      ids.add(id);
      List<Long> latest = ids.subList(Math.max(0, ids.size() - MAX_LOGOUTS), ids.size());
      ByteBuffer row = ByteBuffer.allocate(latest.size() * Long.BYTES);
      latest.forEach(row::putLong);
      context.rows().put(Table.META, LOGOUTS, row.array());
    }
  }

  static List<Long> logouts(Rows rows) {
    List<Long> ids = new ArrayList<>();
    byte[] row = rows.get(Table.META, LOGOUTS);
    for (int at = 0; row != null && at < row.length; at += Long.BYTES) {
      ids.add(ByteBuffer.wrap(row).getLong(at));
    }
    return ids;
  }

  static Outcome issue(EntryContext context, IssueToken command) {
    if (context.get(Counter.AUTH_ENABLED) == 0) {
      return EntryContext.reject(ErrorCode.AUTH_NOT_ENABLED);
    }
    UserRecord user = AuthRows.user(context.rows(), command.getUser());
    if (user == null || !isCurrent(user, command)) {
      return EntryContext.reject(ErrorCode.AUTH_FAILED);
    }
    if (context.get(Counter.AUTH_TOKENS) >= MAX_TOKENS) {
      return EntryContext.reject(ErrorCode.TOO_MANY_REQUESTS);
    }
    TokenRecord token =
        TokenRecord.newBuilder()
            .setId(context.next(Counter.AUTH_TOKEN_ID))
            .setSecret(command.getSecret())
            .setSecretSha256(command.getSecretSha256())
            .setUser(command.getUser())
            .build();
    context.next(Counter.AUTH_TOKENS);
    write(
        context,
        FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_7 ? hashed(token) : token);
    return Outcome.newBuilder()
        .setAuth(
            AuthResult.newBuilder()
                .setRevision(context.get(Counter.REVISION))
                .setToken(token.getSecret() + "." + Long.toUnsignedString(token.getId())))
        .build();
  }

  private static boolean isCurrent(UserRecord user, IssueToken command) {
    HashedPassword password = user.getPassword();
    return user.hasPassword()
        && !password.getHash().isEmpty()
        && password.getSalt().equals(command.getSalt());
  }

  /** Does nothing if the token no longer exists. */
  static Outcome renew(EntryContext context, RenewToken command) {
    TokenRecord token = AuthRows.token(context.rows(), command.getId());
    if (token != null) {
      write(context, token);
    }
    return Outcome.newBuilder()
        .setAuth(AuthResult.newBuilder().setRevision(context.get(Counter.REVISION)))
        .build();
  }

  /** Removes an expired token. */
  public static void expire(EntryContext context, long id) {
    TokenRecord token = AuthRows.token(context.rows(), id);
    if (token == null) {
      throw new IllegalStateException("token " + id + " is due and does not exist");
    }
    end(context, token);
  }

  static void endOf(EntryContext context, String user) {
    end(context, token -> token.getUser().equals(user));
  }

  static void endAll(EntryContext context) {
    end(context, _ -> true);
  }

  /** Null when there is no such token, or none any more. */
  public static @Nullable TokenRecord find(Rows rows, long id) {
    return AuthRows.token(rows, id);
  }

  static void end(EntryContext context, Predicate<TokenRecord> which) {
    AuthRows.forEach(
        context.rows(),
        Table.AUTH_TOKEN,
        TokenRecord.parser(),
        token -> {
          if (which.test(token)) {
            end(context, token);
          }
        });
  }

  private static void end(EntryContext context, TokenRecord token) {
    context.rows().delete(Table.AUTH_TOKEN, AuthRows.tokenKey(token.getId()));
    DueTable.remove(context, DueTable.Kind.TOKEN, token.getId(), token.getExpiresMillis());
    context.set(Counter.AUTH_TOKENS, context.get(Counter.AUTH_TOKENS) - 1);
  }

  /** Writes the token with a full TTL from now. */
  private static void write(EntryContext context, TokenRecord token) {
    long expires = context.timeMillis() + TTL_MILLIS;
    DueTable.set(context, DueTable.Kind.TOKEN, token.getId(), token.getExpiresMillis(), expires);
    context
        .rows()
        .put(
            Table.AUTH_TOKEN,
            AuthRows.tokenKey(token.getId()),
            token.toBuilder().setExpiresMillis(expires).build().toByteArray());
  }
}
