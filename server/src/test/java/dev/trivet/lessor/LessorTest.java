package dev.trivet.lessor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.Committed;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader's rounds, turned by hand, when a disk or the log does not do as it should. */
final class LessorTest {
  private static final long LEASE = 7;
  private static final long TTL_SECONDS = 4;
  private static final long ROUND_NANOS = 200_000_000;

  /** More than a lease has. */
  private static final long LONG_ENTRY_NANOS = 2 * TTL_SECONDS * 1_000_000_000;

  private final MemoryDisk disk = new MemoryDisk();
  private final Store store = disk.open();
  private final Rounds rounds = new Rounds();
  private long nanos;

  private final SimulatedLessor lessor =
      new SimulatedLessor(
          store,
          OneNodeLog.SELF,
          (_, _) -> CompletableFuture.failedFuture(new UnsupportedOperationException()),
          rounds,
          () -> nanos,
          Runnable::run,
          this::get);
  private final BusyLog log = new BusyLog(store, lessor.listener());

  @BeforeEach
  void grant() {
    var _ =
        log.apply(
            List.of(
                Command.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS))
                    .build()));
    lessor.start(log);
  }

  @AfterEach
  void close() {
    rounds.shutdownNow();
    store.close();
  }

  @Test
  void aLeaderWhoseFirstReadOfTheLeasesFailsKeepsTheirTimeLater() {
    disk.failNextScan(Table.LEASE);
    turn(2);

    assertThat(lessor.renew(LEASE)).isCompletedWithValue(TTL_SECONDS);
  }

  @Test
  void aLeaseExpiresWithoutRenewals() {
    turn(1);
    assertThat(isLeaseThere()).isTrue();

    turn(5 * (int) TTL_SECONDS + 5);

    assertThat(isLeaseThere()).isFalse();
  }

  @Test
  void aLeaseWhoseRenewalWaitsForALongEntryLives() {
    turn(1);
    log.isBusy = true;
    CompletableFuture<Long> renewed = lessor.renew(LEASE);
    turn(5 * (int) TTL_SECONDS + 5);

    assertThat(renewed).isCompletedWithValue(TTL_SECONDS);
  }

  /** Its client gave the call up, and makes another one soon. */
  @Test
  void aLeaseThatCouldNotBeRenewedDuringALongEntryGetsItsFullTimeAfterwards() {
    turn(1);
    log.isBusy = true;
    // The first of these lasts as long as the entry.
    turn(5 * ((int) TTL_SECONDS - 1));

    assertThat(log.isBusy).isFalse();
    assertThat(lessor.renew(LEASE)).isCompletedWithValue(TTL_SECONDS);
  }

  private void turn(int times) {
    for (int i = 0; i < times; i++) {
      nanos += ROUND_NANOS;
      log.answer();
      rounds.round.run();
    }
  }

  private boolean isLeaseThere() {
    try (ReadView view = store.view()) {
      return LeaseQueries.ids(view).contains(LEASE);
    }
  }

  /**
   * What the lessor waits for comes when the long entry is applied, and all else a little later.
   */
  private <T> T get(CompletableFuture<T> result, long seconds)
      throws InterruptedException, ExecutionException {
    if (!result.isDone()) {
      nanos += LONG_ENTRY_NANOS;
      log.isBusy = false;
      log.held.removeLast().run();
    }
    return result.get();
  }

  private static final class Rounds extends ScheduledThreadPoolExecutor {
    private Runnable round = () -> {};

    Rounds() {
      super(1);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
        Runnable task, long first, long pause, TimeUnit unit) {
      round = task;
      return schedule(() -> {}, 0, unit);
    }
  }

  /** Does not respond while it applies an entry. */
  private static final class BusyLog extends OneNodeLog {
    private final Deque<Runnable> held = new ArrayDeque<>();
    private boolean isBusy;

    BusyLog(Store store, AppliedListener listener) {
      super(store, listener);
    }

    /** What waited for the long entry, unless that is still applied. */
    void answer() {
      while (!isBusy && !held.isEmpty()) {
        held.removeFirst().run();
      }
    }

    private <T> CompletableFuture<T> afterwards(Supplier<CompletableFuture<T>> step) {
      if (!isBusy) {
        return step.get();
      }
      CompletableFuture<T> answer = new CompletableFuture<>();
      held.add(() -> answer.complete(step.get().join()));
      return answer;
    }

    @Override
    public synchronized CompletableFuture<Committed> propose(Command command) {
      return afterwards(() -> super.propose(command));
    }

    @Override
    public CompletableFuture<Long> confirmLeadership() {
      return afterwards(super::confirmLeadership);
    }
  }
}
