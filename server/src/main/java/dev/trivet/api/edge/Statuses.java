package dev.trivet.api.edge;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.EtcdTexts;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Refusal;
import dev.trivet.store.StoreException;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts exceptions and rejections to gRPC statuses by their error code.
 *
 * <p>Each status carries the code's name in the trailer {@link #ERROR_NAME}, from which Trivet's
 * clients recover the code. etcd's clients compare descriptions, so for etcd's errors the
 * description is exactly the code's text or one of etcd's variants of it, and the message goes into
 * a trailer. For other errors the description is the message. An exception without a code is a bug:
 * it is logged with its stack trace, and the caller gets only a generic error.
 */
public final class Statuses {
  /** The trailer that holds the name of an {@link ErrorCode}. */
  public static final Metadata.Key<String> ERROR_NAME =
      Metadata.Key.of("trivet-error", Metadata.ASCII_STRING_MARSHALLER);

  /** The trailer that holds the human-readable message, in UTF-8, if the description is fixed. */
  public static final Metadata.Key<byte[]> MESSAGE =
      Metadata.Key.of("trivet-message-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final Logger LOG = LoggerFactory.getLogger(Statuses.class);
  private static final String ETCD_PREFIX = "etcdserver: ";

  private Statuses() {}

  /**
   * The status for an exception, after unwrapping future wrappers. A status from another node that
   * names an error code keeps its code and its description.
   */
  public static StatusRuntimeException of(Throwable thrown) {
    TrivetException known = classify(thrown);
    return build(known.code(), messageOf(known));
  }

  /** Ends a call with the status for an exception. */
  public static void close(ServerCall<?, ?> call, Throwable thrown) {
    StatusRuntimeException rejection = of(thrown);
    Metadata trailers = rejection.getTrailers();
    call.close(rejection.getStatus(), trailers == null ? new Metadata() : trailers);
  }

  /** The status for a rejection by the state machine. */
  public static StatusRuntimeException ofRejection(Refusal rejection) {
    ErrorCode code = rowNamed(rejection.getCode());
    if (code == null) {
      LOG.error("a rejection has the unknown error code '{}': {}", rejection.getCode(), rejection);
      return build(ErrorCode.INTERNAL, ErrorCode.INTERNAL.text());
    }
    return build(code, rejection.getMessage());
  }

  /**
   * Converts a failure to an exception with an error code, for protocols without gRPC statuses. A
   * failure without a code is logged and becomes {@code INTERNAL}. A future's timeout means that
   * the outcome is unknown, not that nothing will happen.
   */
  public static TrivetException classify(Throwable thrown) {
    Throwable cause = unwrap(thrown);
    if (cause instanceof TrivetException known) {
      return known;
    }
    if (cause instanceof StatusRuntimeException remote) {
      Metadata trailers = remote.getTrailers();
      ErrorCode code = trailers == null ? null : rowNamed(trailers.get(ERROR_NAME));
      if (code != null) {
        // A denial's own message says which right is missing.
        byte[] message =
            trailers != null && code == ErrorCode.PERMISSION_DENIED ? trailers.get(MESSAGE) : null;
        String description =
            message == null ? remote.getStatus().getDescription() : new String(message, UTF_8);
        return code.exception(description == null ? code.text() : description, remote);
      }
    }
    if (cause instanceof TimeoutException) {
      return ErrorCode.OUTCOME_UNKNOWN.exception(ErrorCode.OUTCOME_UNKNOWN.text(), cause);
    }
    if (cause instanceof StoreException) {
      // Some calls read after they have written, so the write may have been applied.
      LOG.error("the store could not be read", cause);
      return ErrorCode.OUTCOME_UNKNOWN.exception(
          "this node cannot read its store; use another node", cause);
    }
    LOG.error("No row of ErrorCode for what was thrown", thrown);
    return ErrorCode.INTERNAL.exception(ErrorCode.INTERNAL.text(), thrown);
  }

  /**
   * Formats an error code as Go prints a gRPC status, for where etcd's API embeds one in a text.
   */
  public static String inGo(ErrorCode code) {
    String name =
        Stream.of(code.grpcCode().name().split("_"))
            .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
            .collect(Collectors.joining());
    return "rpc error: code = " + name + " desc = " + code.text();
  }

  private static Throwable unwrap(Throwable thrown) {
    Throwable inner = thrown;
    while (inner instanceof CompletionException || inner instanceof ExecutionException) {
      Throwable cause = inner.getCause();
      if (cause == null) {
        break;
      }
      inner = cause;
    }
    return inner;
  }

  private static String messageOf(TrivetException known) {
    String message = known.getMessage();
    return message == null ? "" : message;
  }

  private static @Nullable ErrorCode rowNamed(@Nullable String name) {
    for (ErrorCode code : ErrorCode.values()) {
      if (code.name().equals(name)) {
        return code;
      }
    }
    return null;
  }

  private static StatusRuntimeException build(ErrorCode code, String message) {
    boolean isFixed = code.text().startsWith(ETCD_PREFIX) || message.isEmpty();
    Metadata trailers = new Metadata();
    trailers.put(ERROR_NAME, code.name());
    if (isFixed && EtcdTexts.areOf(code, message)) {
      return Status.fromCode(code.grpcCode()).withDescription(message).asRuntimeException(trailers);
    }
    if (isFixed && !message.isEmpty()) {
      trailers.put(MESSAGE, message.getBytes(UTF_8));
    }
    return Status.fromCode(code.grpcCode())
        .withDescription(isFixed ? code.text() : message)
        .asRuntimeException(trailers);
  }
}
