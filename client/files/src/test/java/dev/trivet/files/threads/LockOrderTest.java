package dev.trivet.files.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.files.cache.MetadataCache;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LockOrderTest {
  private final ReentrantLock returns = LockOrder.newLock(LockRank.RETURNS);
  private final ReentrantLock follower = LockOrder.newFairLock(LockRank.FOLLOWER);
  private final ReentrantLock journal = LockOrder.newLock(LockRank.CHANGE_QUEUE);
  private final MetadataCache cache =
      new MetadataCache(
          _ -> {
            throw new UnsupportedOperationException();
          },
          () -> 0,
          _ -> {},
          _ -> new IllegalStateException(),
          1 << 20);
  private final List<Throwable> reported = new ArrayList<>();

  @BeforeEach
  void collectReports() {
    Thread.currentThread().setUncaughtExceptionHandler((_, error) -> reported.add(error));
  }

  @AfterEach
  void stopCollecting() {
    Thread.currentThread().setUncaughtExceptionHandler(null);
  }

  @Test
  void locksMayBeTakenInOrderAndAgain() {
    under(returns, () -> under(follower, () -> inCache(() -> under(journal, this::retake))));
    under(returns, () -> {});

    assertThat(reported).isEmpty();
  }

  private void retake() {
    under(returns, () -> assertThat(returns.getHoldCount()).isEqualTo(2));
  }

  @Test
  void anEarlierLockUnderALaterOneIsAViolation() {
    assertThatThrownBy(() -> under(follower, () -> under(returns, () -> {})))
        .isInstanceOf(AssertionError.class)
        .hasMessageEndingWith("RETURNS is taken under FOLLOWER");
    assertThat(returns.isLocked()).isFalse();
  }

  @Test
  void anEarlierLockUnderTheCachesMonitorIsAViolation() {
    assertThatThrownBy(() -> inCache(() -> under(follower, () -> {})))
        .hasMessageEndingWith("FOLLOWER is taken under CACHE");
  }

  @Test
  void theCachesMonitorUnderALaterLockIsAViolation() {
    assertThatThrownBy(() -> under(journal, () -> inCache(() -> {})))
        .hasMessageEndingWith("CACHE is taken under CHANGE_QUEUE");
  }

  @Test
  void aLockThatIsOnlyTriedMayBeOutOfOrderButCountsAsHeld() {
    under(
        journal,
        () -> {
          assertThat(follower.tryLock()).isTrue();
        });

    assertThatThrownBy(() -> under(returns, () -> {})).hasMessageEndingWith("under FOLLOWER");
    follower.unlock();
  }

  @Test
  void aViolationIsReportedEvenIfAFutureSwallowsIt() {
    var _ =
        CompletableFuture.runAsync(
            () -> under(journal, () -> under(returns, () -> {})), Runnable::run);

    assertThat(reported).singleElement().isInstanceOf(AssertionError.class);
  }

  private void inCache(Runnable action) {
    cache.run(() -> {
      action.run();
      return true;
    });
  }

  private static void under(ReentrantLock lock, Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }
}
