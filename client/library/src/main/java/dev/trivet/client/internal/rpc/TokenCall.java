package dev.trivet.client.internal.rpc;

import dev.trivet.client.internal.rpc.Tokens.Token;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call that carries an authentication token. It starts once a token is available, and buffers the
 * caller's actions until then. If a node rejects the token, a call with a single request and no
 * response yet is retried once with a new token; nothing was applied. Other calls fail, and get a
 * new token when they are opened again.
 *
 * <p>Invariant: {@code said} holds every action that a future attempt must replay. This object's
 * lock guards the fields, and is never held while the caller's listener runs.
 */
final class TokenCall<Q, A> extends ClientCall<Q, A> {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final Tokens tokens;
  private final MethodDescriptor<Q, A> method;
  private final CallOptions options;
  private final Channel next;
  private final List<Consumer<ClientCall<Q, A>>> said = new ArrayList<>();

  /** Whether the current attempt may be retried. */
  private boolean mayRepeat;

  /** The current attempt; null while waiting for a token. */
  private @Nullable ClientCall<Q, A> attempt;

  private boolean isOver;
  private Listener<A> listener = new Listener<>() {};
  private Metadata headers = new Metadata();

  TokenCall(Tokens tokens, MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    this.tokens = tokens;
    this.method = method;
    this.options = options;
    this.next = next;
    // Nodes cache their response to a request id, so IdempotentWrite retries with a new one.
    this.mayRepeat =
        method.getType().clientSendsOneMessage()
            && options.getOption(CallRules.NUMBER).equals(CallRules.NO_NUMBER);
  }

  @Override
  public void start(Listener<A> caller, Metadata sent) {
    synchronized (this) {
      listener = caller;
      headers = sent;
    }
    beginWithToken();
  }

  private void beginWithToken() {
    CompletableFuture<Token> token = tokens.take();
    Deadline end = options.getDeadline();
    if (end != null && !token.isDone()) {
      // A call that begins after its deadline is ended by gRPC and never leaves this process.
      long millis = Math.max(0, end.timeRemaining(TimeUnit.MILLISECONDS)) + 1;
      CompletableFuture<Token> timed = token.copy();
      BackgroundThreads.onTimeout(
          timed, Duration.ofMillis(millis), () -> timed.complete(Token.NONE));
      token = timed;
    }
    var _ =
        token.whenComplete((found, failure) -> {
          if (failure == null) {
            begin(found);
          } else {
            fail(Blocking.errorOf(failure));
          }
        });
  }

  private synchronized void begin(Token token) {
    if (isOver) {
      return;
    }
    Metadata sent = new Metadata();
    sent.merge(headers);
    if (!token.isNone()) {
      sent.put(TOKEN, token.text());
    }
    ClientCall<Q, A> begun = next.newCall(method, options);
    attempt = begun;
    begun.start(new ResponseListener(token, mayRepeat), sent);
    said.forEach(each -> each.accept(begun));
    if (!mayRepeat) {
      said.clear();
    }
  }

  /** Fails a call that was never sent, or whose attempts were all rejected. */
  private void fail(TrivetException error) {
    // An unknown outcome is that of the token request, not of this call.
    ErrorCode code = error.code().effect() == Effect.UNKNOWN ? ErrorCode.UNREACHABLE : error.code();
    TrivetException reported = code.exception(String.valueOf(error.getMessage()), error);
    close(
        code.grpcCode().toStatus().withDescription(reported.getMessage()),
        StatusMapper.trailersOf(reported));
  }

  private void close(Status status, Metadata trailers) {
    Listener<A> caller;
    synchronized (this) {
      if (isOver) {
        return;
      }
      isOver = true;
      said.clear();
      caller = listener;
    }
    // A blocking caller waits on its own executor, and would miss a callback on another.
    Executor chosen = options.getExecutor();
    Executor executor = chosen == null ? BackgroundThreads::callBack : chosen;
    executor.execute(() -> caller.onClose(status, trailers));
  }

  private synchronized void say(Consumer<ClientCall<Q, A>> word) {
    ClientCall<Q, A> running = attempt;
    if (running == null || mayRepeat) {
      said.add(word);
    }
    if (running != null) {
      word.accept(running);
    }
  }

  @Override
  public void request(int messages) {
    say(call -> call.request(messages));
  }

  @Override
  public void halfClose() {
    say(ClientCall::halfClose);
  }

  @Override
  public void sendMessage(Q message) {
    say(call -> call.sendMessage(message));
  }

  @Override
  public void setMessageCompression(boolean isEnabled) {
    say(call -> call.setMessageCompression(isEnabled));
  }

  @Override
  public synchronized boolean isReady() {
    ClientCall<Q, A> running = attempt;
    return running != null && running.isReady();
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    ClientCall<Q, A> running;
    synchronized (this) {
      running = attempt;
      mayRepeat = false;
    }
    if (running == null) {
      close(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
    } else {
      running.cancel(message, cause);
    }
  }

  /**
   * Listens to one attempt, on gRPC's threads, one callback at a time.
   *
   * <p>Headers are held back until the next event, because the caller must not see those of an
   * attempt that is retried.
   */
  private final class ResponseListener extends ForwardingClientCallListener<A> {
    private final Token token;
    private boolean mayBeRejected;
    private @Nullable Metadata heldBack;

    ResponseListener(Token token, boolean mayBeRejected) {
      this.token = token;
      this.mayBeRejected = mayBeRejected;
    }

    @Override
    protected Listener<A> delegate() {
      synchronized (TokenCall.this) {
        return listener;
      }
    }

    @Override
    public void onHeaders(Metadata arrived) {
      if (mayBeRejected) {
        heldBack = arrived;
      } else {
        super.onHeaders(arrived);
      }
    }

    @Override
    public void onMessage(A message) {
      if (mayBeRejected) {
        mayBeRejected = false;
        synchronized (TokenCall.this) {
          mayRepeat = false;
          said.clear();
        }
      }
      releaseHeaders();
      super.onMessage(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (isRejection(status, trailers)) {
        tokens.drop(token);
        if (mayBeRejected && isRepeated()) {
          beginWithToken();
          return;
        }
      }
      releaseHeaders();
      super.onClose(status, trailers);
    }

    private boolean isRejection(Status status, Metadata trailers) {
      return !status.isOk()
          && tokens.isRejected(
              token.text(), StatusMapper.of(status.asRuntimeException(trailers), false).code());
    }

    private boolean isRepeated() {
      synchronized (TokenCall.this) {
        if (!mayRepeat) {
          return false;
        }
        mayRepeat = false;
        attempt = null;
        return true;
      }
    }

    private void releaseHeaders() {
      Metadata arrived = heldBack;
      heldBack = null;
      if (arrived != null) {
        super.onHeaders(arrived);
      }
    }
  }
}
