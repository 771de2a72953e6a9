package dev.trivet.duties;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.api.DutyStatus;
import dev.trivet.proto.api.DutyStatus.State;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

@Timeout(120)
final class DutyRunnerTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Schedule USUAL = Schedule.every(SECOND);
  private static final Duration TOO_LONG = USUAL.limit().plus(DutyClock.LONGEST_GAP);

  private final AtomicLong nanos = new AtomicLong();
  private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();
  private final DutyRunner runner =
      new DutyRunner(
          nanos::get, () -> Instant.ofEpochSecond(1000, nanos.get()), fatal::complete, _ -> {});
  private final Progress progress = new Progress();
  private final Queue<SubstituteLoggingEvent> logged = new ArrayDeque<>();
  private final Logger log =
      new EventRecordingLogger(new SubstituteLogger("test", logged, false), logged);

  /** What the duty of {@link #failing} throws. */
  private @Nullable Exception failure = new IOException("of volume secret");

  @Test
  void theBackoffDoublesToItsLimitAndEndsWithASuccess() {
    DutyLoop loop = failing(USUAL);

    assertThat(pauses(loop, 6)).containsExactly(1L, 2L, 4L, 8L, 10L, 10L);
    assertThat(status().getConsecutiveFailures()).isEqualTo(6);
    assertThat(status().getLastError()).isEqualTo("IOException");
    assertThat(status().getLastSuccessMillis()).isZero();

    failure = null;
    assertThat(loop.step()).isEqualTo(SECOND);
    pass(Duration.ofSeconds(20));
    assertThat(status().getState()).isEqualTo(State.IDLE);
    assertThat(status().getLastSuccessAgeMillis()).isEqualTo(20_000);
    assertThat(MetricsPage.render(List.of(runner::addMetrics)).lines())
        .contains(
            "trivet_duty_last_success_time_seconds{duty=\"work\"} 1035",
            "trivet_duty_consecutive_failures{duty=\"work\"} 0",
            "trivet_duty_failures_total{duty=\"work\"} 6",
            "trivet_duty_overdue{duty=\"work\"} 0");
    assertThat(fatal).isNotDone();
  }

  @Test
  void eachCauseOfAnOutageIsLoggedOnceAndSoIsItsEnd() {
    DutyLoop loop = failing(USUAL);

    pauses(loop, 5);
    failure = ErrorCode.NO_LEADER.exception();
    pauses(loop, 5);
    failure = null;
    pauses(loop, 5);

    assertThat(logged)
        .filteredOn(event -> event.getLevel() != Level.DEBUG)
        .map(event -> event.getLevel() + " " + event.getMarkers().getFirst().getName())
        .containsExactly(
            "WARN " + DutyEvents.DEFAULT.failed().getName(),
            "INFO " + DutyEvents.DEFAULT.postponed().getName(),
            "INFO Duties.recovered");
  }

  @Test
  void aDutyThatFailsInTurnsDoesNotFloodTheLog() {
    DutyLoop loop = failing(USUAL);

    for (int second = 0; second < 100; second++) {
      failure = second % 2 == 0 ? new IOException() : null;
      pauses(loop, 1);
    }

    assertThat(logged)
        .map(SubstituteLoggingEvent::getLevel)
        .filteredOn(level -> level != Level.DEBUG)
        .containsExactly(Level.WARN, Level.INFO, Level.WARN, Level.INFO);
  }

  @Test
  void aFailureNeverDelaysATimeCriticalDuty() {
    assertThat(pauses(failing(Schedule.timeCritical(SECOND)), 100)).containsOnly(1L);
  }

  @Test
  void aRareDutyIsRetriedBeforeItsNextTurn() {
    Schedule daily = Schedule.every(Duration.ofDays(1)).startingAfter(Duration.ofMinutes(10));

    assertThat(pauses(failing(daily), 70)).startsWith(600L, 1200L).endsWith(86_400L);
  }

  @Test
  void aDutyThatFailsForLongIsOverdueUntilItSucceeds() {
    DutyLoop loop = failing(USUAL);

    loop.step();
    pass(TOO_LONG);
    assertThat(status().getIsOverdue()).as("after one failure").isFalse();
    loop.step();
    assertThat(status().getIsOverdue()).isTrue();
    failure = null;
    loop.step();
    assertThat(status().getIsOverdue()).isFalse();
  }

  @Test
  void onlyFailuresOfAnUnavailableClusterAreExcused() {
    DutyLoop loop = failing(USUAL);
    runner.excuseUnavailabilityWhile(() -> true);

    for (Exception outage : List.of(new TimeoutException(), ErrorCode.NO_LEADER.exception())) {
      failure = outage;
      pauses(loop, 50);
      assertThat(status().getIsOverdue()).isFalse();
    }
    failure = new IOException();
    loop.step();
    assertThat(status().getIsOverdue()).as("the outage does not count").isFalse();
    pauses(loop, 50);
    assertThat(status().getIsOverdue()).isTrue();
  }

  @Test
  void timeoutsCountWhileTheyAreNotExcused() {
    failure = new TimeoutException();

    pauses(failing(USUAL), 50);

    assertThat(status().getIsOverdue()).isTrue();
  }

  @Test
  void aStepIsStalledOnlyWhileItShowsNoProgress() {
    List<State> states = new ArrayList<>();

    step(() -> {
      for (int i = 0; i < 5; i++) {
        pass(USUAL.limit());
        states.add(status().getState());
        progress.note();
      }
      pass(TOO_LONG.multipliedBy(2));
      states.add(status().getState());
      progress.note();
      states.add(status().getState());
    });

    assertThat(states)
        .hasSize(7)
        .containsOnlyOnce(State.STALLED)
        .endsWith(State.STALLED, State.RUNNING);
  }

  @Test
  void anAllowanceCountsFromItsAnnouncement() {
    List<State> states = new ArrayList<>();

    step(() -> {
      pass(TOO_LONG.multipliedBy(2));
      states.add(status().getState());
      progress.allow(SECOND);
      states.add(status().getState());
    });

    assertThat(states).containsExactly(State.STALLED, State.RUNNING);
  }

  @Test
  void aDutyCannotBeStartedTwice() {
    try (Duty duty = runner.start(Duty.named("work", USUAL).running(() -> {}))) {
      assertThatThrownBy(() -> runner.start(duty)).hasMessageContaining("was started before");
    }
  }

  @Test
  void anInterruptedWaitForTheEndFailsAndKeepsTheInterrupt() {
    try (Duty duty = runner.start(Duty.named("work", USUAL).running(() -> {}))) {
      Thread.currentThread().interrupt();

      boolean hasEnded = duty.awaitEnd(Duration.ofHours(1));

      assertThat(Thread.interrupted()).isTrue();
      assertThat(hasEnded).isFalse();
    }
  }

  @Test
  void theRunnerTellsTheTimeOfItsWallClock() {
    assertThat(runner.wallMillis()).isEqualTo(1_000_000);
  }

  @Test
  void anAllowanceLastsForOneStep() {
    List<Boolean> overdue = new ArrayList<>();
    DutyLoop loop =
        step(() -> {
          if (overdue.isEmpty()) {
            progress.allow(Duration.ofHours(1));
          }
          pass(Duration.ofHours(1));
          overdue.add(status().getIsOverdue());
        });

    loop.step();

    assertThat(overdue).containsExactly(false, true);
  }

  @Test
  void neitherAPausedProcessNorALongIntervalMakesADutyOverdue() {
    List<Boolean> overdue = new ArrayList<>();

    step(() -> {
      nanos.addAndGet(Duration.ofDays(1).toNanos());
      overdue.add(status().getIsOverdue());
    });
    pass(Duration.ofDays(1));
    overdue.add(status().getIsOverdue());

    assertThat(overdue).containsExactly(false, false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anErrorIsFatalAndEndsTheDuty(boolean isWrapped) {
    Error error = new OutOfMemoryError("as the test wants it");
    Duty duty =
        Duty.named("work", USUAL.startingAtOnce())
            .running(() -> {
              if (isWrapped) {
                CompletableFuture.failedFuture(error).get();
              }
              throw error;
            });

    runner.start(duty);

    assertThat(fatal.join()).isSameAs(error);
    await().until(duty::hasEnded);
    assertThat(status().getState()).isEqualTo(State.CRASHED);
    assertThat(status().getIsOverdue()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLackOfNetworkBuffersFailsOnlyOneStep(boolean isWrapped) {
    Error error = new OutOfMemoryError("Cannot reserve 4194304 bytes of direct buffer memory");
    AtomicInteger steps = new AtomicInteger();
    Duty duty =
        Duty.named("work", USUAL)
            .running(() -> {
              if (steps.incrementAndGet() == 1) {
                if (isWrapped) {
                  CompletableFuture.failedFuture(error).get();
                }
                throw error;
              }
            });
    DutyLoop loop = new DutyLoop(duty, runner, log);

    assertThat(loop.step()).isEqualTo(SECOND);
    assertThat(loop.status().getLastError()).isEqualTo("OutOfMemoryError");
    assertThat(loop.step()).isEqualTo(SECOND);
    assertThat(loop.status().getConsecutiveFailures()).isZero();
    assertThat(fatal).isNotDone();
  }

  @Test
  void aStalledDutyHoldsUpNoOtherAndEndsWhenItIsClosed() throws InterruptedException {
    CountDownLatch stalls = new CountDownLatch(1);
    AtomicInteger steps = new AtomicInteger();
    Duty.Step stall =
        () -> {
          stalls.countDown();
          new CountDownLatch(1).await();
        };
    try (Duty _ = runner.start(Duty.named("stalled", USUAL.startingAtOnce()).running(stall));
        Duty other = runner.start(Duty.named("other", USUAL).running(steps::incrementAndGet))) {
      stalls.await();

      other.wake();
      await().until(() -> steps.get() == 1 && status().getState() == State.IDLE);
      await().until(() -> nanos.addAndGet(SECOND.toNanos()) > 0 && steps.get() > 1);
    }

    await().until(() -> runner.duties().isEmpty());
    assertThat(fatal).isNotDone();
  }

  @Test
  void aClosedRunnerEndsItsDutiesOnTheirThreadsAndStepsNoLaterOne() {
    CompletableFuture<String> endedOn = new CompletableFuture<>();
    AtomicInteger steps = new AtomicInteger();
    runner.start(
        Duty.named("early", USUAL)
            .endingWith(() -> endedOn.complete(Thread.currentThread().getName()))
            .running(steps::incrementAndGet));

    runner.closeAll();
    Duty late = runner.repeat("late", SECOND, () -> SECOND.multipliedBy(steps.incrementAndGet()));

    await().until(late::hasEnded);
    assertThat(endedOn.join()).isEqualTo("early");
    assertThat(steps).hasValue(0);
  }

  @Test
  void aFinishedDutyIsNoLongerListed() {
    Duty duty = runner.start(Duty.named("once", USUAL.startingAtOnce()).paced(() -> null));

    await().until(duty::hasEnded);

    assertThat(runner.statuses()).isEmpty();
  }

  @Test
  void anErrorOfAFutureGoesToTheThreadsHandlerAndAnExceptionDoesNot() throws InterruptedException {
    Error error = new InternalError();
    List<Throwable> handled = new ArrayList<>();

    Thread.ofPlatform()
        .uncaughtExceptionHandler((_, thrown) -> handled.add(thrown))
        .start(() -> {
          Failures.escalateError(null);
          Failures.escalateError(new CompletionException(new IOException()));
          Failures.escalateError(new CompletionException(error));
        })
        .join();

    assertThat(handled).containsExactly(error);
  }

  @Test
  void aBugIsAWarningAndEachFailureIsNamedByItsCode() {
    DutyLoop loop = failing(USUAL);
    List<String> names = new ArrayList<>();

    for (Exception each :
        List.of(
            ErrorCode.INTERNAL.exception(),
            ErrorCode.INVALID_ARGUMENT.exception(),
            Status.UNAVAILABLE.asRuntimeException(),
            new CancellationException())) {
      failure = each;
      loop.step();
      names.add(status().getLastError());
    }

    assertThat(names)
        .containsExactly("INTERNAL", "INVALID_ARGUMENT", "UNAVAILABLE", "CancellationException");
    assertThat(logged)
        .map(SubstituteLoggingEvent::getLevel)
        .containsExactly(Level.WARN, Level.INFO, Level.INFO, Level.INFO);
  }

  @Test
  void anExcuseThatFailsIsNoExcuse() {
    failure = new TimeoutException();
    runner.excuseUnavailabilityWhile(() -> {
      throw new IllegalStateException();
    });

    pauses(failing(USUAL), 50);

    assertThat(status().getIsOverdue()).isTrue();
  }

  @Test
  void theLimitOfFailuresCountsFromTheFirstOne() {
    DutyLoop loop = failing(USUAL);
    pass(TOO_LONG);

    loop.step();
    pass(USUAL.limit().minus(DutyClock.LONGEST_GAP));
    loop.step();
    assertThat(status().getIsOverdue()).isFalse();
    assertThat(status().getState()).isEqualTo(State.FAILING);
    pass(DutyClock.LONGEST_GAP);
    loop.step();
    assertThat(status().getIsOverdue()).isTrue();
  }

  @Test
  void aWakeEndsOnePauseButNoBackoff() {
    Duty duty = Duty.named("work", USUAL).running(() -> {});
    Duration pause = Duration.ofNanos(10);

    duty.wake();
    assertThat(duty.pause(pause, /* isBackoff= */ false, nanos::incrementAndGet)).isTrue();
    assertThat(nanos.getAndSet(0)).isLessThan(10);
    assertThat(duty.pause(pause, /* isBackoff= */ false, nanos::incrementAndGet)).isTrue();
    assertThat(nanos.getAndSet(0)).isGreaterThan(10);
    duty.wake();
    assertThat(duty.pause(pause, /* isBackoff= */ true, nanos::incrementAndGet)).isTrue();
    assertThat(nanos.get()).isGreaterThan(10);
  }

  @Test
  void aSleepingDutyCanBeWokenAndStopped() throws Exception {
    Queue<Thread> steps = new ConcurrentLinkedQueue<>();
    Duty duty =
        Duty.named("work", Schedule.every(Duration.ofDays(1)).startingAtOnce())
            .running(() -> steps.add(Thread.currentThread()));
    assertThat(duty.awaitEnd(SECOND)).as("before its start").isTrue();
    assertThat(duty.hasEnded()).isFalse();
    runner.start(duty);

    await().until(() -> steps.size() == 1 && isSleeping(steps.element()));
    duty.wake();
    await().until(() -> steps.size() == 2 && isSleeping(steps.element()));
    assertThat(duty.awaitEnd(Duration.ofMillis(1))).isFalse();
    assertThat(duty.hasEnded()).isFalse();
    assertThat(runner.duties()).containsExactly(duty);
    duty.stop();

    assertThat(duty.awaitEnd(Duration.ofMinutes(1))).isTrue();
    assertThat(steps).hasSize(2);
  }

  @Test
  void aFailureOfAStoppedDutyIsNotCounted() {
    DutyLoop loop = failing(USUAL);

    loop.duty().stop();

    assertThat(loop.step()).isNull();
    assertThat(status().getTotalFailures()).isZero();
  }

  private static boolean isSleeping(Thread thread) {
    return thread.getState() == Thread.State.TIMED_WAITING;
  }

  private DutyLoop failing(Schedule schedule) {
    return runner.add(
        Duty.named("work", schedule)
            .running(() -> {
              if (failure != null) {
                throw failure;
              }
            }),
        log);
  }

  /** Runs a duty's first step on this thread. */
  private DutyLoop step(Duty.Step step) {
    DutyLoop loop = runner.add(Duty.named("work", USUAL).showing(progress).running(step), log);
    loop.step();
    return loop;
  }

  /** Runs steps with their pauses, and returns those in seconds. */
  private List<Long> pauses(DutyLoop loop, int steps) {
    List<Long> seconds = new ArrayList<>();
    for (int i = 0; i < steps; i++) {
      Duration pause = requireNonNull(loop.step());
      seconds.add(pause.toSeconds());
      nanos.addAndGet(pause.toNanos());
    }
    return seconds;
  }

  /** Lets time pass in a running process, whose status is read regularly. */
  private void pass(Duration time) {
    for (long i = 0; i < time.dividedBy(DutyClock.LONGEST_GAP); i++) {
      nanos.addAndGet(DutyClock.LONGEST_GAP.toNanos());
      var _ = status();
    }
  }

  private DutyStatus status() {
    return runner.statuses().getFirst();
  }
}
