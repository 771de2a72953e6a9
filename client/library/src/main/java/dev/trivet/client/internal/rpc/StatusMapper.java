package dev.trivet.client.internal.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Optional;

/** Maps gRPC statuses to error codes, and decides whether a failed write may have been applied. */
public final class StatusMapper {
  /** The trailer of a failed call that holds the name of its error code. */
  public static final Metadata.Key<String> ERROR =
      Metadata.Key.of("trivet-error", Metadata.ASCII_STRING_MARSHALLER);

  /** "name=host:port" of the leader, in headers or trailers; empty while there is none. */
  public static final Metadata.Key<String> LEADER =
      Metadata.Key.of("trivet-leader", Metadata.ASCII_STRING_MARSHALLER);

  /** The node's message beyond the error code's fixed text, in UTF-8. */
  static final Metadata.Key<byte[]> MESSAGE =
      Metadata.Key.of("trivet-message-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** The error codes that etcd servers identify only by their text. */
  private static final List<ErrorCode> OF_ETCD =
      List.of(
          ErrorCode.AUTH_FAILED,
          ErrorCode.AUTH_NOT_ENABLED,
          ErrorCode.AUTH_REVISION_OLD,
          ErrorCode.INVALID_AUTH_TOKEN,
          ErrorCode.PERMISSION_DENIED,
          ErrorCode.USER_EMPTY);

  private StatusMapper() {}

  /**
   * The error of a failed call.
   *
   * @param mayHaveApplied true for a write whose request may have left this process: losing the
   *     connection or the deadline then means that its outcome is unknown
   */
  public static TrivetException of(StatusRuntimeException failure, boolean mayHaveApplied) {
    String text = describe(failure.getStatus());
    Metadata trailers = failure.getTrailers();
    String name = trailers == null ? null : trailers.get(ERROR);
    if (trailers != null && name != null) {
      for (ErrorCode code : ErrorCode.values()) {
        if (code.name().equals(name)) {
          byte[] message = trailers.get(MESSAGE);
          return code.exception(
              explained(message == null ? text : new String(message, UTF_8)), failure);
        }
      }
    }
    Optional<ErrorCode> rejection = rejectionIn(text);
    if (rejection.isPresent()) {
      return rejection.get().exception(explained(text), failure);
    }
    Status.Code status =
        isConnectionLost(failure.getStatus())
            ? Status.Code.UNAVAILABLE
            : failure.getStatus().getCode();
    ErrorCode code =
        switch (status) {
          case UNAVAILABLE -> mayHaveApplied ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.UNREACHABLE;
          case DEADLINE_EXCEEDED, CANCELLED ->
              mayHaveApplied ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.DEADLINE_EXCEEDED;
          case UNIMPLEMENTED -> ErrorCode.UNIMPLEMENTED;
          case PERMISSION_DENIED, UNAUTHENTICATED -> ErrorCode.NOT_PERMITTED;
          case INVALID_ARGUMENT, OUT_OF_RANGE -> ErrorCode.INVALID_ARGUMENT;
          // Without a trailer, this client may have rejected a large response to an applied write.
          case RESOURCE_EXHAUSTED ->
              mayHaveApplied ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.TOO_MANY_REQUESTS;
          case DATA_LOSS -> ErrorCode.DATA_CORRUPT;
          default -> mayHaveApplied ? ErrorCode.OUTCOME_UNKNOWN : ErrorCode.INTERNAL;
        };
    return code.exception(text, failure);
  }

  /** The failure of a call from which {@link #of} recovers an error. */
  public static StatusRuntimeException toStatus(TrivetException error) {
    Metadata trailers = new Metadata();
    trailers.put(ERROR, error.code().name());
    return error
        .code()
        .grpcCode()
        .toStatus()
        .withDescription(error.getMessage())
        .withCause(error)
        .asRuntimeException(trailers);
  }

  private static String describe(Status status) {
    String description = status.getDescription();
    if (description != null) {
      return description;
    }
    return status.getCode() + (status.getCause() == null ? "" : ": " + status.getCause());
  }

  /** etcd's text for a missing user does not name the cause. It stays last: see rejectionIn. */
  private static String explained(String text) {
    return text.equals(ErrorCode.USER_EMPTY.text())
        ? "authentication is on and no user was given: " + text
        : text;
  }

  /** gRPC reports UNKNOWN if a connection closes just as a call starts on it. */
  static boolean isConnectionLost(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        || (status.getCode() == Status.Code.UNKNOWN
            && status.getCause() instanceof ClosedChannelException);
  }

  /**
   * The authentication or permission error that a node's text denotes; empty for any other text.
   */
  static Optional<ErrorCode> rejectionIn(String text) {
    return OF_ETCD.stream().filter(code -> text.endsWith(code.text())).findFirst();
  }

  /** The trailers from which {@link #of} recovers an error. */
  public static Metadata trailersOf(TrivetException error) {
    Metadata trailers = new Metadata();
    trailers.put(ERROR, error.code().name());
    trailers.put(MESSAGE, String.valueOf(error.getMessage()).getBytes(UTF_8));
    return trailers;
  }
}
