package dev.trivet.api.auth;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.grpc.CertificateName;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.EndToken;
import dev.trivet.proto.log.Principal;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.ForwardingLog;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.StoreException;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Intercepts every call. It rejects callers who may not use the method, records the caller in the
 * call's context, and adds the user's name to the commands that the call proposes.
 *
 * <p>A token is checked whenever it is needed, not once per call, so each request of a stream is
 * authorized by the token's and the user's current state. Watches and election observers outlive
 * their tokens, and hold a {@link LastingAccess} instead.
 */
public final class AuthInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** etcd's JSON gateway sends this with each call. The certificate is then not the caller's. */
  private static final Metadata.Key<String> GATEWAY =
      Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

  private static final String AUTHENTICATE = "etcdserverpb.Auth/Authenticate";
  private static final String BEARER = "Bearer ";
  private static final Context.Key<Caller> CALLER = Context.key("caller");

  /**
   * The caller of a call that requires a user but began while authentication was off on this node.
   */
  private static final Context.Key<Caller> UNJUDGED = Context.key("unjudged caller");

  /** How long a barrier counts as recent enough for {@link #maybeRefreshRules}. */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Logger LOG = LoggerFactory.getLogger(AuthInterceptor.class);

  private final Supplier<AccessRules> rules;
  private final Store store;
  private final CommandLog log;
  private final Tokens tokens;
  private final Caller anonymous = new Caller(this, CallerCredential.NONE);

  /** When a barrier of {@link #maybeRefreshRules} was last passed. */
  private volatile long refreshedNanos = System.nanoTime() - FRESH_NANOS;

  AuthInterceptor(Supplier<AccessRules> rules, Store store, CommandLog log, Tokens tokens) {
    this.rules = rules;
    this.store = store;
    this.log = log;
    this.tokens = tokens;
  }

  /** Whether authentication is on, as far as this node knows. */
  public boolean isOn() {
    return rules.get().isEnabled();
  }

  /** The caller of the current call. Must be called from the service method. */
  public Caller caller() {
    Caller known = CALLER.get();
    return known == null ? anonymous : known;
  }

  /**
   * The current call's context for a later cleanup, when its token may have expired. In that
   * context the caller is the token's current user, whose permissions are checked as usual. May
   * block.
   *
   * @throws TrivetException INVALID_AUTH_TOKEN, AUTH_REVISION_OLD
   */
  public Context contextForLater() {
    CallerCredential callerCredential = caller().proof();
    if (!isOn() || !(callerCredential instanceof CallerCredential.Token)) {
      return Context.current();
    }
    settle(callerCredential);
    try (ReadView view = store.view()) {
      String user = requirePrincipal(callerCredential, view, rules()).getUser();
      return Context.current()
          .withValue(CALLER, new Caller(this, new CallerCredential.Certificate(user)));
    }
  }

  /**
   * The user whose credential a call carries, for the audit log; empty if this node knows none.
   * Never waits, and authorizes nothing.
   */
  public String userOf(Metadata headers, Attributes connection) {
    CallerCredential credential = proof(headers, connection);
    if (credential instanceof CallerCredential.None) {
      return "";
    }
    try (ReadView view = store.viewAtOnce()) {
      return view == null ? "" : requirePrincipal(credential, view, rules()).getUser();
    } catch (TrivetException | StoreException _) {
      return "";
    }
  }

  /**
   * Wraps a log for services, so that each command carries the name of the caller that proposes it.
   */
  public CommandLog signing(CommandLog target) {
    return new SigningLog(this, target);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (call.getMethodDescriptor().getFullMethodName().equals(AUTHENTICATE)) {
      return Contexts.interceptCall(
          ClientAddress.record(call.getAttributes())
              .withValue(Authentication.IS_SESSION, headers.containsKey(Authentication.SESSION)),
          call,
          headers,
          (same, sent) -> authorize(same, sent, next));
    }
    return authorize(call, headers, next);
  }

  private <Q, A> ServerCall.Listener<Q> authorize(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    RequiredAccess requiredAccess =
        RequiredAccess.of(call.getMethodDescriptor().getFullMethodName());
    if (!isOn()
        && (requiredAccess == RequiredAccess.ROOT
            || requiredAccess == RequiredAccess.VIEWER
            || requiredAccess == RequiredAccess.USER_OR_MORE)) {
      refreshRules();
    }
    CallerCredential callerCredential = proof(headers, call.getAttributes());
    if (!isOn()
        && requiredAccess != RequiredAccess.USER
        && callerCredential.equals(CallerCredential.NONE)) {
      return next.startCall(call, headers);
    }
    Context admitted;
    try {
      admitted = admit(requiredAccess, callerCredential);
    } catch (TrivetException rejection) {
      Statuses.close(call, rejection);
      return new ServerCall.Listener<>() {};
    }
    return Contexts.interceptCall(admitted, call, headers, next);
  }

  /**
   * Waits for a read barrier, because authentication may have been enabled while this node was down
   * or partitioned. Calls that are not authorized later need this. Without a quorum, the node uses
   * the rules that it has.
   */
  private void refreshRules() {
    if (log.leadership().leader() != null) {
      try {
        var _ = Calls.await(log.readBarrier());
      } catch (TrivetException e) {
        LOG.debug("goes by the rules that are known here", e);
      }
    }
  }

  /**
   * Refreshes the rules for long-lived operations that are authorized only at their start and may
   * start ten thousand times in a row, so a barrier from the last second is enough. A caller within
   * a second after authentication was enabled gets no more access than one just before.
   *
   * @throws TrivetException NO_LEADER if there is a leader and this node does not catch up with it;
   *     another node may succeed
   */
  void maybeRefreshRules() {
    if (isOn()
        || System.nanoTime() - refreshedNanos < FRESH_NANOS
        || log.leadership().leader() == null) {
      return;
    }
    try {
      var _ = Calls.await(log.readBarrier());
      // The barrier's end, not its start: if barriers take a second, each watch would need its own.
      refreshedNanos = System.nanoTime();
    } catch (TrivetException e) {
      if (log.leadership().leader() != null) {
        throw ErrorCode.NO_LEADER.exception(ErrorCode.NO_LEADER.text(), e);
      }
      LOG.debug("goes by the rules that are known here", e);
    }
  }

  /**
   * A token, even an invalid one, takes precedence over a certificate. The certificate of a proxy
   * that identifies itself as etcd's gateway is not its users' credential.
   */
  private static CallerCredential proof(Metadata headers, Attributes connection) {
    String token = headers.get(TOKEN);
    if (token == null) {
      token = headers.get(AUTHORIZATION);
    }
    if (token != null) {
      String bare = token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
      return bare.isEmpty() ? CallerCredential.NONE : new CallerCredential.Token(bare);
    }
    String name = connection.get(CertificateName.OF_CONNECTION);
    return name == null || headers.containsKey(GATEWAY)
        ? CallerCredential.NONE
        : new CallerCredential.Certificate(name);
  }

  /** As for a call that requires a user. It may begin while authentication seems to be off. */
  static Context contextOf(Caller caller) {
    return Context.ROOT.withValues(CALLER, caller, UNJUDGED, caller);
  }

  /** Checks that the caller may use the method, and returns the call's context. */
  private Context admit(RequiredAccess requiredAccess, CallerCredential callerCredential) {
    Caller caller = new Caller(this, callerCredential);
    if (!isOn() && requiredAccess == RequiredAccess.USER) {
      return Context.current().withValues(CALLER, caller, UNJUDGED, caller);
    }
    switch (requiredAccess) {
      case USER, USER_OR_MORE -> caller.requireUser();
      case ROOT -> caller.requireRoot();
      case VIEWER -> caller.requireViewer();
      case NOTHING, PER_REQUEST -> {}
    }
    return Context.current().withValue(CALLER, caller);
  }

  /**
   * Checks, after the barrier, a caller that was accepted while authentication seemed to be off.
   */
  private CompletableFuture<Long> authorizeAfter(CompletableFuture<Long> barrier) {
    Caller unjudged = UNJUDGED.get();
    return unjudged == null
        ? barrier
        : barrier.thenCompose(index ->
            isOn()
                ? CompletableFuture.supplyAsync(
                    () -> {
                      unjudged.requireUser();
                      return index;
                    },
                    Calls.ASIDE)
                : CompletableFuture.completedFuture(index));
  }

  /** Ends a valid stored token, if the feature level allows it. May block. */
  void logOut(String token) {
    long id = SimpleTokens.idOf(token);
    if (id == 0) {
      return;
    }
    Calls.awaitBarrier(log.readBarrier());
    try (ReadView view = store.view()) {
      if (FeatureLevel.in(view) < FeatureLevel.VERSION_0_7
          || tokens.principal(token, view, rules()) == null) {
        return;
      }
    }
    Command command = Command.newBuilder().setEndToken(EndToken.newBuilder().setId(id)).build();
    var _ = Calls.accepted(Calls.await(log.propose(command)));
  }

  AccessRules rules() {
    return rules.get();
  }

  ReadView view() {
    return store.view();
  }

  /**
   * The principal of a credential; the anonymous one if there is no credential.
   *
   * @throws TrivetException INVALID_AUTH_TOKEN, AUTH_REVISION_OLD
   */
  Principal requirePrincipal(CallerCredential callerCredential, Rows rows, AccessRules current) {
    return switch (callerCredential) {
      case CallerCredential.None() -> Principal.getDefaultInstance();
      case CallerCredential.Token(String text) -> {
        Principal principal = tokens.principal(text, rows, current);
        if (principal == null) {
          throw ErrorCode.INVALID_AUTH_TOKEN.exception();
        }
        yield principal;
      }
      case CallerCredential.Certificate certificate -> principal(certificate);
    };
  }

  private static Principal principal(CallerCredential.Certificate certificate) {
    return Principal.newBuilder()
        .setUser(certificate.user())
        .setAuthRevision(Long.MAX_VALUE)
        .build();
  }

  /** Completes when this node knows the credential, if any node does. */
  CompletableFuture<Long> settled(CallerCredential callerCredential) {
    return callerCredential instanceof CallerCredential.Token(String text) && isOn()
        ? read(rows -> tokens.isAhead(text, rows))
            .thenCompose(
                isAhead -> isAhead ? log.readBarrier() : CompletableFuture.completedFuture(0L))
        : CompletableFuture.completedFuture(0L);
  }

  /**
   * Reads on this thread, which may be an event loop, if a view is available at once. None is while
   * a snapshot replaces the store, and the holder of an open view may need this thread to finish.
   */
  private <T> CompletableFuture<T> read(Function<Rows, T> request) {
    ReadView view = store.viewAtOnce();
    return view == null
        ? CompletableFuture.supplyAsync(() -> response(store.view(), request), Calls.ASIDE)
        : CompletableFuture.completedFuture(view).thenApply(rows -> response(rows, request));
  }

  private static <T> T response(ReadView view, Function<Rows, T> request) {
    try (view) {
      return request.apply(view);
    }
  }

  void settle(CallerCredential callerCredential) {
    CompletableFuture<Long> settled = settled(callerCredential);
    if (!settled.isDone()) {
      var _ = Calls.await(settled);
    }
  }

  /** See {@link #signing}. */
  private static final class SigningLog extends ForwardingLog {
    private final AuthInterceptor guard;

    SigningLog(AuthInterceptor guard, CommandLog target) {
      super(target);
      this.guard = guard;
    }

    @Override
    public CompletableFuture<Committed> propose(Command command) {
      CallerCredential callerCredential = guard.caller().proof();
      if (guard.isOn()) {
        return guard
            .settled(callerCredential)
            .thenCompose(_ -> proposeFor(callerCredential, command));
      }
      // Authentication may be on when the command is applied, which then rejects an anonymous one.
      return switch (callerCredential) {
        case CallerCredential.None() -> target.propose(command);
        case CallerCredential.Certificate certificate ->
            target.propose(command.toBuilder().setAskedBy(principal(certificate)).build());
        case CallerCredential.Token _ ->
            target
                .readBarrier()
                .thenCompose(_ ->
                    guard.isOn() ? proposeFor(callerCredential, command) : target.propose(command));
      };
    }

    private CompletableFuture<Committed> proposeFor(
        CallerCredential callerCredential, Command command) {
      return guard
          .read(rows -> requirePrincipal(callerCredential, rows, command))
          .thenCompose(
              principal -> target.propose(command.toBuilder().setAskedBy(principal).build()));
    }

    private Principal requirePrincipal(
        CallerCredential callerCredential, Rows rows, Command command) {
      AccessRules current = guard.rules();
      Principal principal = guard.requirePrincipal(callerCredential, rows, current);
      requireUser(command, current, principal);
      return principal;
    }

    /**
     * Requires a user for a command with a request id. Unauthenticated clients could otherwise fill
     * the deduplication table and crowd out all others.
     */
    private static void requireUser(Command command, AccessRules current, Principal principal) {
      ErrorCode rejection = command.hasRequest() ? current.rejectUser(principal) : null;
      if (rejection != null) {
        throw rejection.exception();
      }
    }

    @Override
    public CompletableFuture<Long> readBarrier() {
      return guard.authorizeAfter(target.readBarrier());
    }
  }
}
