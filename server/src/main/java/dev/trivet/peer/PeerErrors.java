package dev.trivet.peer;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Encodes a {@link TrivetException} between nodes, as a status and the metadata trivet-error. */
public final class PeerErrors {
  private static final Metadata.Key<String> ERROR =
      Metadata.Key.of("trivet-error", Metadata.ASCII_STRING_MARSHALLER);

  private PeerErrors() {}

  public static StatusRuntimeException toStatus(Throwable failure) {
    TrivetException known = known(failure);
    return status(known).asRuntimeException(trailers(known));
  }

  /** Completes a unary call with the result of a future, or with its encoded failure. */
  public static <T> void reply(CompletableFuture<T> response, StreamObserver<T> observer) {
    var _ =
        response.whenComplete((value, failure) -> {
          if (failure == null) {
            observer.onNext(value);
            observer.onCompleted();
          } else {
            observer.onError(toStatus(failure));
          }
        });
  }

  /** The exception that the other node threw; null for a transport failure. */
  public static @Nullable TrivetException thrownThere(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    Metadata trailers = cause == null ? null : Status.trailersFromThrowable(cause);
    String name = trailers == null ? null : trailers.get(ERROR);
    if (name == null || cause == null) {
      return null;
    }
    String text = Status.fromThrowable(cause).getDescription();
    return text == null ? named(name, "") : named(name, text);
  }

  /**
   * Rebuilds an error that another node reported.
   *
   * @param name the name of the error code
   * @param text the message; empty for the code's default text
   */
  public static TrivetException named(String name, String text) {
    try {
      ErrorCode code = ErrorCode.valueOf(name);
      return code.exception(text.isEmpty() ? code.text() : text);
    } catch (IllegalArgumentException _) {
      // An error code of a later version. Only its text is meaningful here.
      return ErrorCode.INTERNAL.exception(name + ": " + text);
    }
  }

  static Status status(TrivetException failure) {
    return failure.code().grpcCode().toStatus().withDescription(failure.getMessage());
  }

  static Metadata trailers(TrivetException failure) {
    Metadata trailers = new Metadata();
    trailers.put(ERROR, failure.code().name());
    return trailers;
  }

  /** The failure as an exception with an error code; INTERNAL if it has none. */
  public static TrivetException known(Throwable failure) {
    Throwable cause = failure;
    if (failure instanceof CompletionException && failure.getCause() != null) {
      cause = failure.getCause();
    }
    return cause instanceof TrivetException known
        ? known
        : ErrorCode.INTERNAL.exception(String.valueOf(cause), cause);
  }
}
