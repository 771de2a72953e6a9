package dev.trivet.client.internal.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.client.internal.session.SessionRetries.Mode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class SessionCallsTest {
  private final AtomicLong now = new AtomicLong();
  private final SessionClock clock =
      new SessionClock(now::get, Duration.ofSeconds(15), Duration.ZERO, 0);
  private final List<Long> sequences = new ArrayList<>();
  private final List<Long> reportedIndexes = new ArrayList<>();

  @Test
  void aMountRepeatsAnUndecidedMutationWithItsNumberAndReportsEachAttempt() {
    SessionCalls calls =
        failing(
            Mode.WAIT,
            ErrorCode.OUTCOME_UNKNOWN,
            ErrorCode.INVALID_AUTH_TOKEN,
            ErrorCode.INVALID_AUTH_TOKEN,
            ErrorCode.INTERNAL);
    calls.continueAfter(6);

    calls.mutate(MutateRequest.newBuilder());
    calls.mutate(MutateRequest.newBuilder());

    assertThat(sequences).containsExactly(7L, 7L, 7L, 7L, 7L, 8L);
    assertThat(reportedIndexes).containsExactly(0L, 0L, 0L, 0L, 99L, 99L);
  }

  @Test
  void aCommandGivesUpInAnOutageAndSaysWhetherFilesMayHaveChanged() {
    ErrorCode[] outage = {ErrorCode.OUTCOME_UNKNOWN, ErrorCode.NO_LEADER};

    assertFails(
        ErrorCode.OUTCOME_UNKNOWN,
        () -> failing(Mode.FAIL, outage).mutate(MutateRequest.newBuilder()));
    assertFails(ErrorCode.UNREACHABLE, () -> failing(Mode.FAIL, outage).attributes(1));
  }

  @Test
  void aMountWaitsOutRejectedCredentialsAndACommandDoesNot() {
    for (ErrorCode code :
        List.of(ErrorCode.AUTH_FAILED, ErrorCode.PERMISSION_DENIED, ErrorCode.USER_EMPTY)) {
      ErrorCode[] minutes = {code, code, code, code, ErrorCode.NO_ENTRY};

      assertFails(ErrorCode.NO_ENTRY, () -> failing(Mode.WAIT, minutes).attributes(1));
      assertFails(code, () -> failing(Mode.FAIL, minutes).attributes(1));
    }
  }

  @Test
  void aMountDoesNotWaitForeverForOneExtent() {
    SessionCalls calls =
        failing(Mode.WAIT, ErrorCode.EXTENT_UNAVAILABLE, ErrorCode.EXTENT_UNAVAILABLE);

    assertFails(ErrorCode.EXTENT_UNAVAILABLE, () -> calls.attributes(1));
  }

  @Test
  void nothingIsSentOnceTheSessionHasExpired() {
    SessionCalls calls = failing(Mode.WAIT, ErrorCode.SESSION_EXPIRED);

    assertFails(ErrorCode.SESSION_EXPIRED, () -> calls.attributes(1));
    assertFails(ErrorCode.SESSION_EXPIRED, () -> calls.mutate(MutateRequest.newBuilder()));

    assertThat(sequences).isEmpty();
  }

  /** Each attempt takes 40 seconds of the test's clock. Mutations succeed after the errors. */
  private SessionCalls failing(Mode mode, ErrorCode... errors) {
    Deque<ErrorCode> left = new ArrayDeque<>(List.of(errors));
    SessionTransport transport =
        new SessionTransport() {
          @Override
          public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
            now.addAndGet(Duration.ofSeconds(40).toNanos());
            if (request instanceof MutateRequest mutation) {
              sequences.add(mutation.getSequence());
            }
            ErrorCode error = left.poll();
            if (error != null) {
              throw error
                  .grpcCode()
                  .toStatus()
                  .asRuntimeException(StatusMapper.trailersOf(error.exception()));
            }
            return method.parseResponse(
                MutateResponse.newBuilder().setLogIndex(99).build().toByteString().newInput());
          }
        };
    SessionListener listener =
        new SessionListener() {
          @Override
          public void mutated(MutateRequest request, long logIndex) {
            reportedIndexes.add(logIndex);
          }
        };
    return new SessionCalls(1, transport, new SessionRetries(clock, mode, listener, now::get));
  }

  private static void assertFails(ErrorCode code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
