package dev.trivet.api.auth;

import dev.trivet.api.port.grpc.CertificateName;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import io.grpc.Attributes;
import io.grpc.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The caller of a connection whose requests are too frequent for a store look-up each. Checks are
 * repeated when the access rules change, and otherwise every 250 ms. Not thread-safe.
 */
public final class ConnectionCaller {
  private static final long VALID_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int MAX_RESULTS = 64;

  private final AuthInterceptor guard;
  private final Caller caller;
  private final Map<Object, Object> results = new HashMap<>();
  private @Nullable AccessRules checkedRules;
  private long checkedNanos;
  private String user = "";

  /**
   * Authenticates a connection. May block.
   *
   * @param token if empty, the connection's certificate identifies the caller
   */
  public ConnectionCaller(AuthInterceptor guard, String token, Attributes connection) {
    this.guard = guard;
    this.caller = new Caller(guard, credential(token, connection));
    guard.maybeRefreshRules();
    requireUser();
  }

  private static CallerCredential credential(String token, Attributes connection) {
    if (!token.isEmpty()) {
      return new CallerCredential.Token(token);
    }
    String name = connection.get(CertificateName.OF_CONNECTION);
    return name == null ? CallerCredential.NONE : new CallerCredential.Certificate(name);
  }

  /** Requires that the credential is still valid. May block. */
  @SuppressWarnings("ReferenceEquality") // The rules are immutable, and replaced when they change.
  public void requireUser() {
    AccessRules rules = guard.rules();
    long now = System.nanoTime();
    if (rules == checkedRules && now - checkedNanos < VALID_NANOS) {
      return;
    }
    results.clear();
    user = "";
    if (rules.isEnabled()) {
      caller.requireUser();
      try (ReadView view = guard.view()) {
        user = caller.userName(view);
        if (Counter.AUTH_REVISION.in(view) != rules.revision()) {
          // New rules are published before their rows, which may revoke the token.
          return;
        }
      }
    }
    checkedRules = rules;
    checkedNanos = now;
  }

  /** Empty while authentication is off. */
  public String user() {
    return user;
  }

  /** A context in which the methods of gRPC services act for this caller. */
  public Context newContext() {
    return AuthInterceptor.contextOf(caller);
  }

  /** For checks that must not be cached. */
  public Caller uncached() {
    return caller;
  }

  /**
   * Runs a check on the current rows, or returns its recent result. Rejections are not cached.
   *
   * @param key identifies the check; use a record type of your own
   */
  public <T> T authorize(Object key, BiFunction<Caller, Rows, T> check) {
    @SuppressWarnings("unchecked") // A key belongs to one check.
    T result = (T) results.get(key);
    if (result == null) {
      try (ReadView view = guard.view()) {
        result = check.apply(caller, view);
      }
      if (results.size() >= MAX_RESULTS) {
        results.clear();
      }
      results.put(key, result);
    }
    return result;
  }
}
