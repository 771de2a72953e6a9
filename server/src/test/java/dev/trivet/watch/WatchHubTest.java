package dev.trivet.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.store.LogPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class WatchHubTest {
  private final Queue<Throwable> fatal = new ConcurrentLinkedQueue<>();

  @AfterEach
  void theDispatcherCouldContinue() {
    assertThat(fatal).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void everyWatcherGetsEachWantedRevisionOnceInOrder(long seed) {
    Random random = new Random(seed);
    History history = new History();
    List<Watcher> watchers = new ArrayList<>();
    try (WatchHub hub = new WatchHub(history, 1 + random.nextInt(40), System::nanoTime)) {
      hub.start(fatal::add);

      for (int step = 0; step < 600; step++) {
        switch (random.nextInt(8)) {
          case 0 -> watchers.add(new Watcher(hub, history, random));
          case 1 -> anyOf(watchers, random, Watcher::pause);
          case 2 -> anyOf(watchers, random, Watcher::proceed);
          case 3 -> cancelRarely(watchers, random);
          default -> hub.onApplied(history.append(random));
        }
      }
      watchers.forEach(Watcher::proceed);
      long end = history.currentRevision();

      for (Watcher watcher : watchers) {
        await("seed " + seed)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(2))
            .atMost(Duration.ofSeconds(30))
            .until(() -> watcher.isCancelled() || watcher.watch.deliveredRevision() >= end);
        watcher.check("seed " + seed, end);
      }
    }
  }

  @Test
  void howeverManyWatchOnlySomeHoldEventsBackAtOnceAndNoneAfterARound() {
    History history = new History();
    List<Watcher> watchers = new ArrayList<>();
    List<Long> holding = new ArrayList<>();
    Interest counting = _ -> holding.add(watchers.stream().filter(Watcher::isUnflushed).count());
    try (WatchHub hub = new WatchHub(history)) {
      hub.begin();
      for (int i = 0; i < 2 * Deliveries.MAX_UNFLUSHED + 1; i++) {
        watchers.add(new Watcher(hub, 0, counting));
      }

      hub.onApplied(history.append(new Random(1)));
      var _ = hub.round();

      assertThat(holding).allMatch(count -> count < Deliveries.MAX_UNFLUSHED);
      assertThat(watchers).allMatch(each -> each.calls() == 1).noneMatch(Watcher::isUnflushed);
    }
  }

  @Test
  void aWatcherOfCompactedHistoryGetsTheCompactedRevision() {
    History history = new History();
    Random random = new Random(1);
    for (int i = 0; i < 10; i++) {
      history.append(random);
    }
    history.compact(6);
    try (WatchHub hub = new WatchHub(history)) {
      hub.start(fatal::add);

      Watcher behind = new Watcher(hub, 5, event -> true);
      Watcher at = new Watcher(hub, 6, event -> true);

      await().until(() -> behind.compactedRevision() == 6);
      await().until(() -> at.watch.deliveredRevision() == history.currentRevision());
      assertThat(at.compactedRevision()).isZero();
    }
  }

  @Test
  void aNodeFullOfWatchersRejectsOneMoreUntilOneGoes() {
    try (WatchHub hub = new WatchHub(new History())) {
      hub.begin();
      Watch first = new Watcher(hub, 0, event -> true).watch;
      for (int i = 1; i < WatchHub.MAX_WATCHES; i++) {
        new Watcher(hub, 0, event -> true);
      }

      assertThatThrownBy(() -> new Watcher(hub, 0, event -> true))
          .isInstanceOfSatisfying(
              TrivetException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_REQUESTS));
      first.cancel();
      hub.round();
      assertThat(new Watcher(hub, 0, event -> true).watch).isNotNull();
    }
  }

  /** The apply thread is in the midst of it when the node's first watcher comes. */
  @Test
  void aWatcherAddedDuringAnApplyGetsThatEntryEvenIfNoneFollows() throws InterruptedException {
    Random random = new Random(1);
    for (int round = 0; round < 20; round++) {
      History history = new History();
      try (WatchHub hub = new WatchHub(history)) {
        hub.start(fatal::add);
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < 50_000; i++) {
          changes.addAll(history.append(random).changes());
        }
        Applied entry = new Applied(new LogPosition(1, 2), List.of(), changes);
        CountDownLatch begun = new CountDownLatch(1);
        Thread applying =
            Thread.ofPlatform()
                .start(() -> {
                  begun.countDown();
                  hub.onApplied(entry);
                });
        begun.await();
        Watcher late = new Watcher(hub, history.currentRevision(), event -> true);
        applying.join();

        awaitSoon(() -> late.calls() > 0);
      }
    }
  }

  private static void awaitSoon(Callable<Boolean> condition) {
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(30))
        .until(condition);
  }

  @Test
  void anUnreadableRevisionFailsOnlyTheWatchersThatNeedIt() {
    History history = new History();
    Random random = new Random(1);
    for (int i = 0; i < 10; i++) {
      history.append(random);
    }
    try (WatchHub hub = new WatchHub(history)) {
      hub.start(fatal::add);
      Watcher newest = new Watcher(hub, 0, event -> true);
      history.breakReads();
      Watcher behind = new Watcher(hub, 2, event -> true);

      await().until(() -> behind.failure() != null);
      hub.onApplied(history.append(random));

      await().until(() -> newest.calls() == 1);
    }
  }

  @Test
  void aRestoredStateIsCaughtUpWith() {
    History history = new History();
    Random random = new Random(1);
    try (WatchHub hub = new WatchHub(history)) {
      hub.start(fatal::add);
      Watcher watcher = new Watcher(hub, 2, event -> true);
      for (int i = 0; i < 10; i++) {
        history.append(random);
      }

      hub.onRestored();

      await().until(() -> watcher.watch.deliveredRevision() == history.currentRevision());
    }
  }

  @Test
  void aLaterWatcherMissesNoRevisionThatCameInASnapshot() {
    History history = new History();
    Random random = new Random(1);
    AtomicLong nanos = new AtomicLong();
    try (WatchHub hub = new WatchHub(history, 100, () -> nanos.addAndGet(1_000_000_000))) {
      hub.begin();
      var _ = new Watcher(hub, 100, event -> true);
      hub.onApplied(history.append(random));
      var _ = history.append(random);
      hub.onRestored();
      hub.onApplied(history.append(random));
      settle(hub);

      Watcher later = new Watcher(hub, 2, event -> true);
      settle(hub);

      assertThat(later.got).extracting(KeysChanged::revision).contains(2L, 3L, 4L);
    }
  }

  private static void settle(WatchHub hub) {
    boolean isMore = true;
    while (isMore) {
      isMore = hub.round() || hub.isAwake();
    }
  }

  @Test
  void whatCameByASnapshotOfKeysIsCaughtUpWith() {
    History history = new History();
    Random random = new Random(1);
    try (WatchHub hub = new WatchHub(history)) {
      hub.start(fatal::add);
      Watcher watcher = new Watcher(hub, 2, event -> true);
      for (int i = 0; i < 10; i++) {
        history.append(random);
      }

      hub.onApplied(
          new Applied(
              new LogPosition(1, 99),
              List.of(),
              List.of(new Change.Restored(history.currentRevision()))));

      await().until(() -> watcher.watch.deliveredRevision() == history.currentRevision());
    }
  }

  @Test
  void aSlightlyLaggingWatcherIsServedFromMemory() {
    History history = new History();
    Random random = new Random(1);
    try (WatchHub hub = new WatchHub(history)) {
      hub.start(fatal::add);
      Watcher slow = new Watcher(hub, 2, event -> true);
      Watcher quick = new Watcher(hub, 2, event -> true);
      slow.pause();
      for (int i = 0; i < 10; i++) {
        hub.onApplied(history.append(random));
      }
      await().until(() -> quick.watch.deliveredRevision() == history.currentRevision());

      slow.proceed();

      await().until(() -> slow.watch.deliveredRevision() == history.currentRevision());
      assertThat(slow.got).isEqualTo(quick.got);
      assertThat(history.reads()).isZero();
    }
  }

  @Test
  void changesSoonAfterOneThatWentToManyGoToEachAtOnce() {
    History history = new History();
    Random random = new Random(1);
    AtomicLong now = new AtomicLong();
    List<Watcher> watchers = new ArrayList<>();
    try (WatchHub hub = new WatchHub(history, 1_000, now::get)) {
      hub.start(fatal::add);
      for (int i = 0; i < 300; i++) {
        watchers.add(new Watcher(hub, 2, event -> true));
      }
      // The first one may come before the dispatcher has admitted them; the second goes to all.
      Watcher last = watchers.getLast();
      for (long revision = 2; revision <= 3; revision++) {
        long applied = revision;
        now.addAndGet(20_000_000);
        hub.onApplied(history.append(random));
        await().until(() -> last.watch.deliveredRevision() == applied);
      }
      for (int i = 0; i < 4; i++) {
        hub.onApplied(history.append(random));
        // One that is caught up with shows that the dispatcher has looked around since.
        Watcher late = new Watcher(hub, 2, event -> true);
        await().pollInterval(Duration.ofMillis(2)).until(() -> late.calls() > 0);
      }

      now.addAndGet(20_000_000);

      await().until(() -> last.watch.deliveredRevision() == 7);
      assertThat(watchers).allMatch(watcher -> watcher.calls() == 3);
    }
  }

  private static void cancelRarely(List<Watcher> watchers, Random random) {
    if (random.nextInt(4) == 0) {
      anyOf(watchers, random, Watcher::cancel);
    }
  }

  private static void anyOf(List<Watcher> watchers, Random random, Consumer<Watcher> action) {
    if (!watchers.isEmpty()) {
      action.accept(watchers.get(random.nextInt(watchers.size())));
    }
  }
}
