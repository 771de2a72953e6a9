package dev.trivet.api.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.HashedPassword;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class PasswordsTest {
  @Test
  void aFloodFromOneAddressDoesNotKeepAnotherFromLoggingIn() throws Exception {
    try (Passwords passwords = new Passwords()) {
      HashedPassword stored = passwords.hash("right").get();
      List<CompletableFuture<Boolean>> flood = new ArrayList<>();
      from("192.0.2.1")
          .run(() -> {
            for (int i = 0; i < 200; i++) {
              flood.add(passwords.isRight("wrong", stored));
            }
          });

      CompletableFuture<Boolean> login =
          from("192.0.2.2").call(() -> passwords.isRight("right", stored));

      assertThat(login.get()).isTrue();
      assertThatThrownBy(() -> Calls.await(flood.getLast()))
          .isInstanceOfSatisfying(
              TrivetException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_REQUESTS));
    }
  }

  @Test
  void aBurstOfLoginsSharesItsHashesButOtherPasswordsDoNot() throws Exception {
    try (Passwords passwords = new Passwords()) {
      HashedPassword stored = passwords.hash("right").get();
      HashedPassword changed = passwords.hash("changed").get();

      List<CompletableFuture<Boolean>> burst =
          Stream.generate(() -> passwords.isRight("right", stored)).limit(8).toList();

      assertThat(burst).allMatch(CompletableFuture::join);
      long hashes = passwords.verificationCount();
      assertThat(hashes).as("one for each thread").isLessThanOrEqualTo(2);
      assertThat(passwords.isRight("right", changed).get()).isFalse();
      assertThat(passwords.isRight("wrong", stored).get()).isFalse();
      assertThat(passwords.isRight("wrong", stored).get()).isFalse();
      assertThat(passwords.verificationCount()).isEqualTo(hashes + 3);
    }
  }

  @Test
  void thePasswordOfACallerThatHasGoneIsNotHashed() throws Exception {
    try (Passwords passwords = new Passwords();
        Context.CancellableContext call = from("192.0.2.1").withCancellation()) {
      call.cancel(null);

      CompletableFuture<Boolean> login = call.call(() -> passwords.isRight("any", null));

      assertThatThrownBy(() -> Calls.await(login)).hasMessageContaining("stopped waiting");
    }
  }

  @Test
  void aCheckThatOutlastsItsCallerServesOneRetryWithTheSamePassword() throws Exception {
    try (Passwords passwords = new Passwords()) {
      HashedPassword stored = passwords.hash("right").get();
      // A check succeeds if it had begun when its caller left.
      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptions()
          .until(() -> {
            CompletableFuture<Boolean> check;
            try (Context.CancellableContext call = Context.ROOT.withCancellation()) {
              check = call.call(() -> passwords.isRight("right", stored));
              Thread.sleep(2);
            }
            return !check.isDone() && check.get();
          });

      assertThat(passwords.isRight("wrong", stored).get()).isFalse();
      try (Context.CancellableContext gone = Context.ROOT.withCancellation()) {
        // Nothing is hashed for this caller, so only the earlier result can let it in.
        gone.cancel(null);
        assertThat(gone.call(() -> passwords.isRight("right", stored)).get()).isTrue();
        assertThatThrownBy(() -> gone.call(() -> passwords.isRight("right", stored)).get())
            .hasMessageContaining("stopped waiting");
      }
    }
  }

  @Test
  void sourcesTakeTurnsAndTheLongestLosesItsNewestItem() {
    FairQueue<String> queue = new FairQueue<>(3);
    List.of("a1", "a2", "a3").forEach(item -> assertThat(queue.add("a", item)).isNull());

    assertThat(queue.add("a", "a4")).isEqualTo("a4");
    assertThat(queue.add("b", "b1")).isEqualTo("a3");
    assertThat(List.of(queue.remove(), queue.remove(), queue.remove()))
        .containsExactly("a1", "b1", "a2");
  }

  /** The context of a call from an address. Nothing connects to it. */
  private static Context from(String address) {
    return ClientAddress.record(
        Attributes.newBuilder()
            .set(
                Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                new InetSocketAddress(InetAddress.ofLiteral(address), 1))
            .build());
  }
}
