package dev.trivet.client;

import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch that survives connection failures. When its stream breaks, it resumes after the last
 * delivered event, at another node if necessary. Every event is delivered once and in order.
 *
 * <p>It requests progress notifications. Otherwise a watch on idle keys could try to resume at a
 * revision that has been compacted, although it has missed nothing.
 *
 * <p>Invariant: only {@code stream} is read, and a new stream is opened only after the previous one
 * is abandoned. The fields are guarded by this object's lock. The listener is called outside that
 * lock, by one thread at a time, and a slow listener applies backpressure.
 */
public final class Watch implements AutoCloseable {
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
  private static final long PAUSE_MILLIS = 200;

  /** The errors with which a node cancels a valid watch because of its own state. */
  private static final Set<ErrorCode> OF_THE_NODE =
      EnumSet.of(ErrorCode.INTERNAL, ErrorCode.RESTORING, ErrorCode.TOO_MANY_REQUESTS);

  private final WatchGrpc.WatchStub stub;
  private final WatchCreateRequest request;
  private final Consumer<WatchResponse> listener;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final ClientContext clientContext;
  private WatchPosition watchPosition;

  /** Whether a new token was requested since the last message arrived. */
  private boolean isRenewed;

  /** The current stream; null while none is open. */
  private @Nullable Stream stream;

  private Watch(
      ClientContext clientContext, WatchCreateRequest request, Consumer<WatchResponse> listener) {
    // A node that lost its leader then ends the stream, and the watch moves to another node.
    Metadata headers = new Metadata();
    headers.put(HAS_LEADER, "true");
    this.stub =
        WatchGrpc.newStub(clientContext.channel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    this.clientContext = clientContext;
    this.request = request.toBuilder().setProgressNotify(true).setFragment(true).build();
    this.listener = listener;
    this.watchPosition = new WatchPosition(request.getStartRevision(), 0);
  }

  static Watch open(
      ClientContext clientContext, WatchCreateRequest request, Consumer<WatchResponse> listener) {
    Watch watch = new Watch(clientContext, request, listener);
    watch.connect();
    return watch;
  }

  /**
   * Returns a future that completes when the watch is closed. It fails with a {@link
   * TrivetException} if the watch cannot continue: COMPACTED if the revision to resume at is gone,
   * STOPPING if the client was closed, INTERNAL if the listener threw a non-retryable exception, or
   * the error with which the node rejected the watch.
   */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /** Ends the watch. A running listener call is not interrupted. */
  @Override
  public void close() {
    finish(null);
  }

  private void connect() {
    Stream next;
    synchronized (this) {
      if (ended.isDone()) {
        return;
      }
      next = new Stream(watchPosition);
      stream = next;
    }
    next.open();
    if (ended.isDone()) {
      // Closed while the stream was being opened, so nothing else will cancel it.
      next.cancel();
    }
  }

  /**
   * Reconnects after a backoff. Cancels the current stream, which is still open if a message
   * rejected the watch.
   */
  private void connectLater() {
    cancelStream();
    if (clientContext.later(this::connect, PAUSE_MILLIS) == null) {
      finish(ErrorCode.STOPPING.exception("the client is closed"));
    }
  }

  /** Retries with a new token, but only once until a message arrives. */
  private void rejected(TrivetException error) {
    boolean isTriedAgain;
    synchronized (this) {
      isTriedAgain = !isRenewed && clientContext.tokens().areRejectedBy(error.code());
      isRenewed = true;
    }
    if (isTriedAgain) {
      connectLater();
    } else {
      finish(error);
    }
  }

  private void cancelled(WatchResponse response) {
    String reason = response.getCancelReason();
    if (response.getCompactRevision() > 0) {
      finish(ErrorCode.COMPACTED.exception());
      return;
    }
    if (OF_THE_NODE.stream().anyMatch(code -> code.text().equals(reason))) {
      clientContext.hint().forget();
      connectLater();
      return;
    }
    TrivetException error =
        StatusMapper.of(
            Status.FAILED_PRECONDITION
                .withDescription("watch cancelled: " + reason)
                .asRuntimeException(),
            false);
    if (clientContext.tokens().areRejectedBy(error.code())) {
      // The rejection came in a message, not as the call's status, so the interceptor missed it.
      clientContext.tokens().drop();
      rejected(error);
    } else {
      finish(error);
    }
  }

  private void finish(@Nullable TrivetException error) {
    if (error == null) {
      ended.complete(null);
    } else {
      ended.completeExceptionally(error);
    }
    cancelStream();
  }

  private void cancelStream() {
    Stream open;
    synchronized (this) {
      open = stream;
      stream = null;
    }
    if (open != null) {
      open.cancel();
    }
  }

  private synchronized boolean isCurrent(Stream asked) {
    return stream == asked && !ended.isDone();
  }

  private synchronized void delivered(WatchResponse response) {
    List<Event> events = response.getEventsList();
    if (response.getCreated()) {
      // For a watch that starts in the past, the header has the newest revision, not the delivered
      // one.
      if (watchPosition.revision() == 0) {
        watchPosition = watchPosition.through(response.getHeader().getRevision());
      }
    } else if (events.isEmpty()) {
      if (!response.getFragment()) {
        watchPosition = watchPosition.through(response.getHeader().getRevision());
      }
    } else if (response.getFragment()) {
      watchPosition = watchPosition.inside(events);
    } else {
      watchPosition = watchPosition.through(events.getLast().getKv().getModRevision());
    }
  }

  /** One stream; calls come from one thread at a time. */
  private final class Stream implements ClientResponseObserver<WatchRequest, WatchResponse> {
    private final WatchPosition from;
    private final Fragments fragments;
    private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

    Stream(WatchPosition from) {
      this.from = from;
      this.fragments = new Fragments(from);
    }

    void open() {
      var requests = stub.watch(this);
      try {
        requests.onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(request.toBuilder().setStartRevision(from.revision()))
                .build());
      } catch (IllegalStateException e) {
        // Closed meanwhile: the stream's own end is reported to its observer.
        requests.onError(e);
      }
    }

    void cancel() {
      ClientCallStreamObserver<WatchRequest> open = call;
      if (open != null) {
        open.cancel("the watch does not need it any more", null);
      }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> requests) {
      call = requests;
    }

    @Override
    public void onNext(WatchResponse message) {
      if (!isCurrent(this)) {
        return;
      }
      if (message.getCanceled()) {
        cancelled(message);
        return;
      }
      synchronized (Watch.this) {
        isRenewed = false;
      }
      fragments.add(message).ifPresent(this::deliver);
    }

    private void deliver(WatchResponse response) {
      if (response.getEventsCount() > 0) {
        try {
          listener.accept(response);
        } catch (RuntimeException e) {
          if (e instanceof TrivetException error && RetryPolicy.isPassing(error.code())) {
            // The listener receives the same response again from the next stream.
            connectLater();
          } else {
            finish(ErrorCode.INTERNAL.exception("the watch's listener failed: " + e, e));
          }
          return;
        }
      }
      delivered(response);
    }

    @Override
    public void onError(Throwable failure) {
      if (!isCurrent(this)) {
        return;
      }
      TrivetException error =
          failure instanceof StatusRuntimeException status
              ? StatusMapper.of(status, false)
              : ErrorCode.INTERNAL.exception(failure.toString(), failure);
      switch (error.code()) {
        // The request itself was rejected, and another node would reject it too.
        case COMPACTED, INVALID_ARGUMENT, NOT_PERMITTED, UNIMPLEMENTED -> finish(error);
        case AUTH_FAILED, PERMISSION_DENIED -> finish(error);
        case INVALID_AUTH_TOKEN, AUTH_REVISION_OLD, USER_EMPTY -> rejected(error);
        default -> connectLater();
      }
    }

    @Override
    public void onCompleted() {
      if (isCurrent(this)) {
        connectLater();
      }
    }
  }
}
