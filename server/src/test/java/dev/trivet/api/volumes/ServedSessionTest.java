package dev.trivet.api.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.api.volumes.ScriptedSession.Frame;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.VolumesGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The limits of a session's connection. After each test, the node has all its memory back. */
final class ServedSessionTest {
  private static final int MUTATE = SessionFrames.typeOf(VolumesGrpc.getMutateMethod());
  private static final int MIB = 1 << 20;

  private final ScriptedSession session = new ScriptedSession();
  private final CompletableFuture<Void> commit = new CompletableFuture<>();

  ServedSessionTest() {
    session.beforeMutation = () -> commit;
  }

  @AfterEach
  void allMemoryIsReleased() {
    commit.complete(null);
    assertThat(session.usedBytes()).isZero();
    session.close();
  }

  @Test
  void aMessageBeyondTheLimitEndsTheConnection() {
    assertEnds(
        ErrorCode.REQUEST_TOO_LARGE,
        ScriptedSession.frames(MUTATE, 1, new byte[SessionFrames.MAX_MESSAGE_BYTES + 1]));
  }

  @Test
  void aMessageInsideAnotherEndsTheConnection() {
    assertEnds(
        ErrorCode.UNREADABLE_REQUEST,
        List.of(mutation(1, MIB).getFirst(), mutation(2, 0).getFirst()));
  }

  @Test
  void anUnfinishedMessageGetsLessTimeThanAnIdleConnection() {
    session.serve(List.of());
    assertThat(session.timeoutNanos).isGreaterThan(Duration.ofSeconds(10).toNanos());

    session.serve(mutation(1, MIB).subList(0, 5));

    assertThat(session.timeoutNanos).isLessThanOrEqualTo(Duration.ofSeconds(10).toNanos());
    assertThat(session.responses).isEmpty();
  }

  @Test
  void callsBeyondTheLimitOfAConnectionFailAndTheOthersCountUntilTheyEnd() {
    List<Frame> frames = new ArrayList<>();
    for (int number = 1; number <= 258; number++) {
      frames.addAll(mutation(number, 0));
    }

    session.serve(frames);

    assertThat(session.responses).map(MessageReader.Message::number).containsExactly(257L, 258L);
    assertThat(session.responses).map(this::codeOf).containsOnly(ErrorCode.TOO_MANY_REQUESTS);
    assertThat(session.usedBytes()).isGreaterThanOrEqualTo(256 << 10);
  }

  @Test
  void allConnectionsShareOneLimitOfMemory() {
    for (int connection = 0; connection < 10; connection++) {
      session.serve(mutation(1, 3 * MIB));
    }
    assertThat(session.responses).isEmpty();

    assertEnds(ErrorCode.TOO_MANY_REQUESTS, mutation(1, 3 * MIB));

    assertThat(session.usedBytes()).isBetween(30 * MIB, 32 * MIB);
  }

  @Test
  void anUnknownOrUnreadableCallFailsAloneAndTheConnectionGoesOn() {
    commit.complete(null);
    List<Frame> frames = new ArrayList<>(ScriptedSession.frames(200, 1, new byte[0]));
    frames.addAll(ScriptedSession.frames(MUTATE, 2, new byte[] {-1}));
    frames.addAll(mutation(3, 0));

    session.serve(frames);

    assertThat(session.responses.subList(0, 2))
        .map(this::codeOf)
        .containsExactly(ErrorCode.UNIMPLEMENTED, ErrorCode.UNREADABLE_REQUEST);
    assertThat(session.responses.getLast().type()).isEqualTo(SessionFrames.RESULT);
  }

  /** The inputs next to the fuzzer's seed, without the fuzzer. */
  @Test
  void noChangedOrMissingByteCausesAnInternalError() {
    byte[] seed = SessionFuzzTarget.seeds().getFirst();
    assertThat(SessionFuzzTarget.check(seed))
        .map(MessageReader.Message::type)
        .hasSize(9)
        .containsOnly(SessionFrames.FEED, SessionFrames.RESULT);

    for (int i = 0; i < seed.length; i++) {
      byte[] changed = seed.clone();
      changed[i] ^= (byte) (1 << (i % 8));
      var _ = SessionFuzzTarget.check(i % 4 == 3 ? Arrays.copyOf(seed, i) : changed);
    }
  }

  private static List<Frame> mutation(long number, int nameBytes) {
    MutateRequest.Builder request = MutateRequest.newBuilder().setSessionId(1);
    request
        .addOperationsBuilder()
        .getMakeNodeBuilder()
        .setParent(1)
        .setMode(0100644)
        .setName(ByteString.copyFromUtf8(number + "x".repeat(nameBytes)));
    return ScriptedSession.frames(MUTATE, number, request.build().toByteArray());
  }

  private ErrorCode codeOf(MessageReader.Message failure) {
    assertThat(failure.type()).isEqualTo(SessionFrames.FAILURE);
    return Frames.decodeError(failure.body().asReadOnlyByteBuffer()).code();
  }

  private void assertEnds(ErrorCode code, List<Frame> frames) {
    assertThatThrownBy(() -> session.serve(frames))
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
