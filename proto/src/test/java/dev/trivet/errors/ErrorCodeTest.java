package dev.trivet.errors;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ErrorCodeTest {
  @Test
  void exitCodeFourPromisesThatNothingWasApplied() {
    for (ErrorCode code : ErrorCode.values()) {
      boolean isNotApplied = code.effect() == Effect.NOT_APPLIED || code.effect() == Effect.BLOCKED;
      assertThat(code.exitCode() == 4).as(code.name()).isEqualTo(isNotApplied);
    }
  }

  @Test
  void anErrorThatMayFollowAnAppliedAttemptIsNotTheRequestsResult() {
    assertThat(
            List.of(
                ErrorCode.REQUEST_FORGOTTEN,
                ErrorCode.ANSWER_FORGOTTEN,
                ErrorCode.PERMISSION_DENIED,
                ErrorCode.INTERNAL))
        .extracting(ErrorCode::effect)
        .containsOnly(Effect.FAILED);
  }
}
