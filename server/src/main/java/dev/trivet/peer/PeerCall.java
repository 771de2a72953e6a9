package dev.trivet.peer;

import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A unary call to another node, as a future that fails only with {@link TrivetException}.
 *
 * @param life cancels the call. It is never the context of a client's request, because other
 *     callers may share the call, or it may outlast that request
 */
public record PeerCall(PeerNetwork peers, Member member, CallOptions options, Context life) {
  /** Options for a call whose callbacks never block, and so run on the event loop. */
  public static CallOptions prompt(Duration limit) {
    return CallOptions.DEFAULT
        .withDeadlineAfter(limit)
        .withExecutor(MoreExecutors.directExecutor());
  }

  /** Fails with the other node's error, or with UNREACHABLE if it does not respond. */
  public <Q, A> CompletableFuture<A> start(MethodDescriptor<Q, A> method, Q request) {
    return start(method, request, ErrorCode.UNREACHABLE, "did not respond");
  }

  /** The same, with another error and text for a node that does not respond. */
  public <Q, A> CompletableFuture<A> start(
      MethodDescriptor<Q, A> method, Q request, ErrorCode silence, String text) {
    FirstResponse<A> response =
        new FirstResponse<>(
            new CompletableFuture<>(),
            failure -> {
              TrivetException there = PeerErrors.thrownThere(failure);
              return there != null
                  ? there
                  : silence.exception(
                      member.name() + " " + text + ": " + failure.getMessage(), failure);
            });
    try {
      life.run(() ->
          ClientCalls.asyncUnaryCall(
              peers.channel(member).newCall(method, options), request, response));
    } catch (RuntimeException e) {
      // For example, the channel is shut down.
      response.onError(e);
    }
    return response.future();
  }
}
