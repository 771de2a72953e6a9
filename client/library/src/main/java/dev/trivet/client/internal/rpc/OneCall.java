package dev.trivet.client.internal.rpc;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.routing.LeaderHint;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A single attempt of a unary call, which ends in one response or one error. */
public final class OneCall<A> implements StreamObserver<A> {
  private final RequestSentTracker requestSentTracker = new RequestSentTracker();
  private final LeaderHint hint;
  private final @Nullable TrivetException unreachableBefore;
  private final boolean isWrite;
  private final Consumer<A> onResponse;
  private final Consumer<TrivetException> onError;
  private @Nullable A response;

  private OneCall(
      LeaderHint hint, boolean isWrite, Consumer<A> onResponse, Consumer<TrivetException> onError) {
    this.hint = hint;
    this.unreachableBefore = hint.lastUnreachable();
    this.isWrite = isWrite;
    this.onResponse = onResponse;
    this.onError = onError;
  }

  /**
   * Starts the call. Exactly one of the callbacks runs, on a connection thread.
   *
   * @param number the request id to send; null for none
   * @param onError receives OUTCOME_UNKNOWN if a write may have been applied
   */
  public static <Q, A> ClientCall<Q, A> start(
      ClientContext clientContext,
      MethodDescriptor<Q, A> method,
      Q request,
      boolean isWrite,
      Deadline deadline,
      @Nullable ByteString number,
      Consumer<A> onResponse,
      Consumer<TrivetException> onError) {
    OneCall<A> observer = new OneCall<>(clientContext.hint(), isWrite, onResponse, onError);
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadline(deadline)
            .withOption(CallRules.NUMBER, number == null ? CallRules.NO_NUMBER : number)
            .withStreamTracerFactory(observer.requestSentTracker);
    ClientCall<Q, A> call = clientContext.channel().newCall(method, options);
    ClientCalls.asyncUnaryCall(call, request, observer);
    return call;
  }

  @Override
  public void onNext(A value) {
    response = value;
  }

  @Override
  public void onError(Throwable failure) {
    if (!(failure instanceof StatusRuntimeException status)) {
      onError.accept(ErrorCode.INTERNAL.exception(failure.toString(), failure));
      return;
    }
    boolean hasLeft = requestSentTracker.mayHaveLeft();
    TrivetException error = StatusMapper.of(status, isWrite && hasLeft);
    if (error.code() == ErrorCode.UNREACHABLE && !hasLeft) {
      hint.noteUnreachable(error);
    }
    onError.accept(
        error.code() == ErrorCode.DEADLINE_EXCEEDED && !hasLeft ? neverSent(error) : error);
  }

  /** Whether an attempt ended at its deadline, before it had left this process. */
  public static boolean hasTimedOutUnsent(TrivetException error) {
    return error.code() == ErrorCode.UNREACHABLE
        && error.getCause() instanceof TrivetException cause
        && cause.code() == ErrorCode.DEADLINE_EXCEEDED;
  }

  /** A call may spend all its time waiting for a token, and only that request learns the reason. */
  private TrivetException neverSent(TrivetException timeout) {
    TrivetException reason = hint.lastUnreachable();
    return ErrorCode.UNREACHABLE.exception(
        "no node accepted the request in time"
            + (reason == null || Objects.equals(reason, unreachableBefore)
                ? ""
                : ": " + reason.getMessage()),
        timeout);
  }

  @Override
  public void onCompleted() {
    A value = response;
    if (value == null) {
      onError.accept(ErrorCode.INTERNAL.exception("a node closed the call without a response"));
    } else {
      onResponse.accept(value);
    }
  }
}
