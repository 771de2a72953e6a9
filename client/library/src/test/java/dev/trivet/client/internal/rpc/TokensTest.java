package dev.trivet.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.AuthenticateResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class TokensTest {
  @Test
  void anOutdatedPasswordWhoseCheckTimesOutDoesNotHideTheValidOne() {
    Logins logins = new Logins(new Login("driver", "old"), null);
    logins.offer(new Login("driver", "new"), false);
    Tokens tokens =
        new Tokens(
            logins,
            request ->
                request.getPassword().equals("new")
                    ? CompletableFuture.completedFuture(
                        AuthenticateResponse.newBuilder().setToken("token").build())
                    : CompletableFuture.failedFuture(ErrorCode.DEADLINE_EXCEEDED.exception()));

    assertThat(tokens.text()).isCompletedExceptionally();
    assertThat(tokens.text()).isCompletedWithValue("token");
  }
}
