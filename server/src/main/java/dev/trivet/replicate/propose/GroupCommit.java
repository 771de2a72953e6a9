package dev.trivet.replicate.propose;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.proto.log.Batch;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.log.EntryFormat;
import dev.trivet.replicate.propose.PendingProposals.Waiting;
import dev.trivet.replicate.ratis.RaftSettings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts all waiting commands into one log entry. The next entry fills while one is in flight, so a
 * busy node pays for one Raft round per batch. A second entry is sent concurrently only when enough
 * bytes wait to overlap network and disk time. {@link BatchLinger} decides when an entry is sent.
 *
 * <p>Every wait is bounded: a command that Raft has not accepted in time fails with {@code
 * NO_LEADER}, and one that was accepted but not applied fails with {@code DEADLINE_EXCEEDED}.
 *
 * <p>Entries are built on one event loop, after it has read all pending input. {@link #propose} is
 * thread-safe, and wakes no other thread when it is called from that event loop.
 *
 * <p>Two small entries in flight would lower the throughput by a quarter to a third.
 */
public final class GroupCommit implements AutoCloseable {
  /** Passes a batch to Raft. The future completes with Raft's response, or fails with its error. */
  public interface EntrySink {
    CompletableFuture<Void> append(PendingProposals batch, byte[] entry);
  }

  /**
   * The clocks that group commit uses.
   *
   * @param stamps the source of entry timestamps
   * @param monotonic nanoseconds like {@link System#nanoTime}, for waits
   */
  public record Clocks(InstantSource stamps, LongSupplier monotonic) {}

  static final int MAX_COMMAND_BYTES = RaftSettings.MAX_ENTRY_BYTES / 2;
  static final long MAX_QUEUED_BYTES = 64L << 20;

  private static final int MAX_COMMANDS = 4096;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final int MAX_QUEUED = 16_384;
  private static final int MAX_IN_FLIGHT = 2;

  /** Below this size, a second entry doubles the cost without making anything durable sooner. */
  private static final long SECOND_ENTRY_BYTES = 256 << 10;

  private static final Duration OVERDUE_EVERY = Duration.ofMillis(200);

  /** An entry that takes this long keeps mounts from renewing their sessions. */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Resets every session to its full timeout. */
  private static final Command EXTENSION =
      Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()).build();

  /** An entry for which Raft has not responded yet. Equal only to itself. */
  private record Flight(PendingProposals batch, long sinceNanos) {}

  private final EntrySink sink;
  private final ScheduledExecutorService network;
  private final Clocks clocks;
  private final Duration timeout;
  private final Consumer<Throwable> onFatal;
  private final Queue<Waiting> queue = new ArrayBlockingQueue<>(MAX_QUEUED);
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Set<Flight> flights = ConcurrentHashMap.newKeySet();
  private final BatchLinger batchLinger = new BatchLinger();
  private final LatencyHistogram latency = new LatencyHistogram();
  private final Duty duty =
      Duty.named("proposal-timeouts", Schedule.timeCritical(OVERDUE_EVERY))
          .running(this::awaitCheck);

  /** Whether the event loop is scheduled to check the queue. */
  private final AtomicBoolean isCalled = new AtomicBoolean();

  /** Whether an entry has stalled since the last one was built. */
  private volatile boolean hasStalled;

  /** The timer for the end of the linger delay. Confined to the event loop. */
  private @Nullable Future<?> alarm;

  private volatile boolean isClosed;

  /**
   * @param network a single thread that may pass entries to Raft
   */
  public GroupCommit(
      EntrySink sink,
      ScheduledExecutorService network,
      Clocks clocks,
      Duration timeout,
      Consumer<Throwable> onFatal) {
    this.onFatal = onFatal;
    this.sink = sink;
    this.network = network;
    this.clocks = clocks;
    this.timeout = timeout;
  }

  public void start() {
    start(new DutyRunner(onFatal));
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  /** One future for each command, in their order. */
  public List<CompletableFuture<Committed>> propose(List<Command> commands) {
    List<CompletableFuture<Committed>> outcomes = new ArrayList<>(commands.size());
    commands.forEach(command -> outcomes.add(enqueue(command)));
    call();
    return outcomes;
  }

  /** How long entries were in flight. */
  public LatencyHistogram latency() {
    return latency;
  }

  /** The commands that are queued or in flight. */
  public int pendingCount() {
    return queue.size() + flights.stream().mapToInt(flight -> flight.batch().size()).sum();
  }

  private void call() {
    if (isCalled.compareAndSet(false, true)) {
      network.execute(() -> {
        isCalled.set(false);
        appendWaiting();
      });
    }
  }

  private CompletableFuture<Committed> enqueue(Command command) {
    int bytes = command.getSerializedSize();
    if (bytes > MAX_COMMAND_BYTES) {
      return CompletableFuture.failedFuture(ErrorCode.REQUEST_TOO_LARGE.exception());
    }
    if (isClosed) {
      return CompletableFuture.failedFuture(ErrorCode.STOPPING.exception());
    }
    Waiting waiting =
        new Waiting(command, new CompletableFuture<>(), clocks.monotonic().getAsLong());
    long total = queuedBytes.addAndGet(bytes);
    if (total > MAX_QUEUED_BYTES || !queue.offer(waiting)) {
      queuedBytes.addAndGet(-bytes);
      return CompletableFuture.failedFuture(ErrorCode.TOO_MANY_REQUESTS.exception());
    }
    if (isClosed) {
      failQueued();
    }
    return waiting.future();
  }

  @Override
  public void close() {
    isClosed = true;
    duty.close();
    failQueued();
  }

  /** Builds and submits the entries that may be sent now. Runs on the event loop. */
  private void appendWaiting() {
    try {
      while (!isClosed && maySend()) {
        appendNext();
      }
    } catch (RuntimeException | Error e) {
      onFatal.accept(e);
      failQueued();
    }
  }

  private boolean maySend() {
    if (queue.isEmpty()) {
      return false;
    }
    int inFlight = flights.size();
    if (inFlight > 0) {
      return inFlight < MAX_IN_FLIGHT && queuedBytes.get() >= SECOND_ENTRY_BYTES;
    }
    long wait = batchLinger.wait(queue.size(), clocks.monotonic().getAsLong());
    Future<?> last = alarm;
    if (wait == 0) {
      if (last != null) {
        last.cancel(false);
        alarm = null;
      }
      return true;
    }
    if (last == null || last.isDone()) {
      alarm = network.schedule(this::appendWaiting, wait, TimeUnit.NANOSECONDS);
    }
    return false;
  }

  private void appendNext() {
    List<Waiting> taken = new ArrayList<>();
    int bytes = 0;
    for (Waiting next = queue.poll(); next != null; next = queue.poll()) {
      bytes += next.command().getSerializedSize();
      if (!next.future().isDone()) {
        taken.add(next);
      }
      if (taken.size() == MAX_COMMANDS || bytes >= MAX_BATCH_BYTES) {
        break;
      }
    }
    queuedBytes.addAndGet(-bytes);
    if (!taken.isEmpty()) {
      if (hasStalled) {
        hasStalled = false;
        taken.addFirst(afterStall());
      }
      batchLinger.began(taken.size());
      submit(new PendingProposals(clocks.stamps().millis(), taken));
    }
  }

  /**
   * The first command of the entry after a stall. The log's time has advanced by the whole stall,
   * and this entry must not expire the sessions that could not be renewed meanwhile.
   */
  private Waiting afterStall() {
    return new Waiting(EXTENSION, new CompletableFuture<>(), clocks.monotonic().getAsLong());
  }

  private void submit(PendingProposals batch) {
    byte[] entry =
        EntryFormat.encode(
            Batch.newBuilder()
                .setTimeMillis(batch.stampedMillis())
                .addAllCommands(batch.commands())
                .build());
    Flight flight = new Flight(batch, clocks.monotonic().getAsLong());
    flights.add(flight);
    var _ =
        sink.append(batch, entry)
            .whenComplete((_, failure) -> {
              ended(flight);
              if (failure instanceof TrivetException known) {
                batch.fail(known);
              } else if (!batch.hasResponded()) {
                batch.fail(
                    ErrorCode.OUTCOME_UNKNOWN.exception(
                        "the log responded before the command was applied here"));
              }
            });
  }

  /**
   * Records that an entry is no longer in flight. The next one is built on the event loop, because
   * the calling thread has other work.
   */
  private void ended(Flight flight) {
    int waiting = queue.size();
    long now = clocks.monotonic().getAsLong();
    if (now - flight.sinceNanos() > STALL_NANOS) {
      hasStalled = true;
    }
    latency.record(now - flight.sinceNanos());
    batchLinger.ended(flight.batch().size(), waiting, now - flight.sinceNanos(), now);
    flights.remove(flight);
    if (!queue.isEmpty()) {
      call();
    }
  }

  /** The duty waits for the event loop, so it also shows when that is blocked. */
  private void awaitCheck() throws InterruptedException, ExecutionException {
    var _ = network.submit(this::failOverdue).get();
  }

  /**
   * Fails overdue commands. Those still queued after a stuck entry were never passed to Raft, which
   * is certain only because this runs on the event loop, like the building of entries.
   */
  public void failOverdue() {
    long oldest = clocks.monotonic().getAsLong() - timeout.toNanos();
    for (Flight flight : flights) {
      if (flight.sinceNanos() - oldest < 0) {
        flight
            .batch()
            .fail(
                ErrorCode.DEADLINE_EXCEEDED.exception(
                    "the command is not applied after " + timeout));
      }
    }
    for (Waiting next : queue) {
      if (next.queuedNanos() - oldest >= 0) {
        return;
      }
      next.future()
          .completeExceptionally(
              ErrorCode.NO_LEADER.exception("the log has taken no command for " + timeout));
    }
  }

  private void failQueued() {
    for (Waiting next = queue.poll(); next != null; next = queue.poll()) {
      queuedBytes.addAndGet(-next.command().getSerializedSize());
      next.future().completeExceptionally(ErrorCode.STOPPING.exception());
    }
  }
}
