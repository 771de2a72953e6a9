package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SessionResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class VolumeSessionTest {
  @Test
  void aSessionWhoseAnswerWasLostIsFoundAgainAndRenewedBeforeItIsUsed() throws IOException {
    LostOpening cluster = new LostOpening();
    try (SmallNode node = SmallNode.with(cluster);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        VolumeSession session =
            VolumeSession.open(
                client.channel(), "volume", "test", Duration.ofSeconds(15), System::nanoTime)) {
      long id = session.calls().sessionId();

      assertThat(id).isNotZero();
      assertThat(cluster.calls()).containsExactly("open " + id, "open " + id, "renew " + id);
    }
  }

  @Test
  void openingIsRetriedBeyondTheTimeToLiveOnlyWithALongerTimeout() throws IOException {
    assertThatThrownBy(() -> openAfterLosingAMinute(Duration.ZERO))
        .isInstanceOf(TrivetException.class);
    assertThat(openAfterLosingAMinute(Duration.ofMinutes(5))).isNotZero();
  }

  /** Returns the session's id. */
  private static long openAfterLosingAMinute(Duration timeout) throws IOException {
    LostOpening cluster = new LostOpening();
    LongSupplier clock = () -> cluster.calls().isEmpty() ? 0 : Duration.ofMinutes(1).toNanos();
    var request = VolumeSession.request("volume", "test", Duration.ofSeconds(15));
    try (SmallNode node = SmallNode.with(cluster);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        VolumeSession session = VolumeSession.open(client.channel(), request, timeout, clock)) {
      return session.calls().sessionId();
    }
  }

  @Test
  void aCallThatHasWaitedForMinutesFailsOnlyIfRenewalsStayRejected() throws IOException {
    GrantedSessions rejecting =
        new GrantedSessions() {
          @Override
          public void renewSession(
              RenewSessionRequest request, StreamObserver<SessionResponse> observer) {
            observer.onError(Status.UNAUTHENTICATED.asRuntimeException());
          }
        };
    AtomicLong now = new AtomicLong();
    AtomicInteger polls = new AtomicInteger();
    // No time passes for the renewing thread, so that only this one gets rejections.
    Thread test = Thread.currentThread();
    LongSupplier clock = () -> Thread.currentThread().equals(test) ? now.get() : 0;
    try (SmallNode node = SmallNode.with(rejecting);
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        VolumeSession session =
            VolumeSession.open(client.channel(), "volume", "test", Duration.ofMinutes(5), clock)) {
      now.addAndGet(Duration.ofMinutes(5).toNanos());

      boolean isCertain =
          session.awaitCertain(() -> {
            polls.incrementAndGet();
            now.addAndGet(Duration.ofMinutes(2).toNanos());
            return session.renewNow();
          });

      assertThat(isCertain).isFalse();
      assertThat(polls).as("rejections before the call failed").hasValueGreaterThan(1);
    }
  }

  @Test
  void aSessionIsOverWhenAnErrorEndedTheThreadThatRenewsIt() throws IOException {
    Thread test = Thread.currentThread();
    LongSupplier failingForTheOther =
        () -> {
          if (Thread.currentThread() != test) {
            throw new IllegalStateException("as a test wants it");
          }
          return System.nanoTime();
        };
    try (SmallNode node = SmallNode.with(new GrantedSessions());
        TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
        VolumeSession session =
            VolumeSession.open(
                client.channel(), "volume", "test", Duration.ofSeconds(6), failingForTheOther)) {
      await().dontCatchUncaughtExceptions().atMost(30, TimeUnit.SECONDS).until(session::isFenced);

      assertThat(session.isOver()).isTrue();
    }
  }
}
