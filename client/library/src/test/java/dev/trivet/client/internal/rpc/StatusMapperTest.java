package dev.trivet.client.internal.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

final class StatusMapperTest {
  @Test
  void aTrailerNamesTheErrorWhateverTheStatus() {
    Metadata trailers = new Metadata();
    trailers.put(StatusMapper.ERROR, "NO_LEADER");

    var error = StatusMapper.of(Status.UNAVAILABLE.asRuntimeException(trailers), true);

    assertThat(error.code()).isEqualTo(ErrorCode.NO_LEADER);
  }

  @Test
  void aNodesErrorDetailsAreReadFromItsTrailer() {
    Metadata trailers = new Metadata();
    trailers.put(StatusMapper.ERROR, "NO_LEADER");
    trailers.put(StatusMapper.MESSAGE, "waits for n1 – näher".getBytes(UTF_8));

    var error = StatusMapper.of(Status.UNAVAILABLE.asRuntimeException(trailers), true);

    assertThat(error).hasMessage("waits for n1 – näher");
  }

  @Test
  void aWriteThatLostItsConnectionHasAnUnknownOutcome() {
    var error = StatusMapper.of(Status.UNAVAILABLE.asRuntimeException(), true);

    assertThat(error.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }

  @Test
  void aCallThatNeverLeftIsUnreachable() {
    var error = StatusMapper.of(Status.UNAVAILABLE.asRuntimeException(), false);

    assertThat(error.code()).isEqualTo(ErrorCode.UNREACHABLE);
  }

  @Test
  void aStatusWithoutADescriptionIsDescribedByItsCodeAndCause() {
    Status closed = Status.UNKNOWN.withCause(new ClosedChannelException());

    assertThat(StatusMapper.of(Status.UNAVAILABLE.asRuntimeException(), false))
        .hasMessage("UNAVAILABLE");
    assertThat(StatusMapper.of(closed.asRuntimeException(), false))
        .hasMessage("UNKNOWN: java.nio.channels.ClosedChannelException");
  }

  @Test
  void aConnectionThatEndsAsTheCallBeginsIsLostAndNotABug() {
    Status closed = Status.UNKNOWN.withCause(new ClosedChannelException());

    assertThat(StatusMapper.of(closed.asRuntimeException(), false).code())
        .isEqualTo(ErrorCode.UNREACHABLE);
    assertThat(StatusMapper.of(closed.asRuntimeException(), true).code())
        .isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    assertThat(StatusMapper.of(Status.UNKNOWN.asRuntimeException(), false).code())
        .isEqualTo(ErrorCode.INTERNAL);
  }
}
