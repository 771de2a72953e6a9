package dev.trivet.lessor;

import dev.trivet.duties.Duty;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.CommandLog;
import dev.trivet.store.Store;
import dev.trivet.store.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** The real {@link Lessor} with its renewals and deadlines, on a simulated thread and network. */
public final class SimulatedLessor {
  /** An RPC to the leader, which runs {@link #renewHere}. */
  @FunctionalInterface
  public interface Calls {
    CompletableFuture<long[]> renew(Member leader, long[] ids);
  }

  /** How the lessor's thread waits. */
  @FunctionalInterface
  public interface Waits {
    <T> T get(CompletableFuture<T> result, long seconds)
        throws InterruptedException, ExecutionException, TimeoutException;
  }

  private record OverCalls(Calls calls) implements LeaderCalls {
    @Override
    public void follow(Member current) {}

    @Override
    public CompletableFuture<long[]> renew(Member current, long[] ids) {
      return calls.renew(current, ids);
    }

    @Override
    public CompletableFuture<Long> remainingMillis(Member current, long id) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }
  }

  private record OverWaits(Waits waits) implements LessorThread.Waits {
    @Override
    public <T> T get(CompletableFuture<T> result, long seconds)
        throws InterruptedException, ExecutionException, TimeoutException {
      return waits.get(result, seconds);
    }
  }

  private final Lessor lessor;
  private final ScheduledExecutorService executor;

  public SimulatedLessor(
      Store store,
      Member self,
      Calls calls,
      ScheduledExecutorService executor,
      LongSupplier nanos,
      Executor afterAPause,
      Waits waits) {
    this.executor = executor;
    this.lessor =
        new Lessor(
            store,
            self.id(),
            new OverCalls(calls),
            new LessorThread(nanos, afterAPause, new OverWaits(waits)));
  }

  public AppliedListener listener() {
    return lessor;
  }

  public void start(CommandLog log) {
    Duty duty = lessor.follow(log);
    long millis = duty.schedule().interval().toMillis();
    var _ =
        executor.scheduleWithFixedDelay(() -> step(duty), millis, millis, TimeUnit.MILLISECONDS);
  }

  private static void step(Duty duty) {
    try {
      var _ = duty.step();
    } catch (ExecutionException | TimeoutException | TrivetException | StoreException _) {
      // The simulated faults cause these, and the next step retries.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      throw new IllegalStateException("a step of the lessor failed", e);
    }
  }

  public CompletableFuture<Long> renew(long id) {
    return lessor.renew(id);
  }

  public CompletableFuture<long[]> renewHere(long[] ids) {
    return lessor.renewHere(ids);
  }
}
