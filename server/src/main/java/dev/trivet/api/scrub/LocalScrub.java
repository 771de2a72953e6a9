package dev.trivet.api.scrub;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.Scrubber;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.NodeScrubGrpc;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.StartScrubRequest;
import dev.trivet.store.Directories;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node's scrubs, one at a time, and keeps the last report in a file. Serves the other
 * members on the peer port. Thread-safe; owns the thread {@code scrub}.
 */
public final class LocalScrub extends NodeScrubGrpc.NodeScrubImplBase implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalScrub.class);
  private static final long DEFAULT_BYTES_PER_SECOND = 32 << 20;
  private static final long MIN_BYTES_PER_SECOND = 64 << 10;
  private static final int BARRIER_ATTEMPTS = 10;
  private static final Duration BARRIER_PAUSE = Duration.ofMillis(100);

  private final Store store;
  private final ExtentStorage extents;
  private final Scrubber scrubber;
  private final Path file;
  private final Supplier<CompletableFuture<Long>> readBarrier;
  private final InstantSource clock = InstantSource.system();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("scrub").daemon().factory());

  private ScrubReport last;
  private @Nullable ScrubPass running;

  /**
   * @param file holds the last report
   * @param readBarrier completes when the store has every write that was acknowledged before
   */
  public LocalScrub(
      Store store,
      ExtentStorage extents,
      Scrubber scrubber,
      Path file,
      Supplier<CompletableFuture<Long>> readBarrier) {
    this.store = store;
    this.extents = extents;
    this.scrubber = scrubber;
    this.file = file;
    this.readBarrier = readBarrier;
    this.last = load(file);
  }

  /** The running scrub's report, or else the last one's. Does not block. */
  public synchronized ScrubReport report() {
    return running == null ? last : running.report();
  }

  /** The report of the last scrub that has ended, even while another runs. Does not block. */
  public synchronized ScrubReport lastReport() {
    return last;
  }

  /** Starts a scrub unless one is running. */
  synchronized ScrubReport start(StartScrubRequest request) {
    long rate =
        request.getBytesPerSecond() == 0 ? DEFAULT_BYTES_PER_SECOND : request.getBytesPerSecond();
    if (rate < MIN_BYTES_PER_SECOND) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the rate is %d bytes per second; it must be at least %d"
              .formatted(rate, MIN_BYTES_PER_SECOND));
    }
    if (thread.isShutdown()) {
      throw ErrorCode.STOPPING.exception();
    }
    if (running == null) {
      ScrubReport start =
          ScrubReport.newBuilder()
              .setState(ScrubReport.State.RUNNING)
              .setStartedMillis(clock.millis())
              .build();
      ScrubPass pass = new ScrubPass(store, extents, scrubber, rate, start);
      running = pass;
      thread.execute(() -> run(pass));
    }
    return report();
  }

  @Override
  public void startScrub(StartScrubRequest request, StreamObserver<ScrubReport> observer) {
    Calls.answer(observer, () -> start(request));
  }

  @Override
  public void getScrub(GetScrubRequest request, StreamObserver<ScrubReport> observer) {
    Calls.answer(observer, this::report);
  }

  private void run(ScrubPass pass) {
    // What a restart finds if the pass does not end.
    save(failed(pass.report(), "the node stopped"));
    ScrubReport result;
    try {
      boolean isUpToDate = catchUp();
      // The findings are useful even without a quorum, but they must not count as complete.
      pass.run();
      if (!isUpToDate) {
        throw ErrorCode.UNREACHABLE.exception(
            "it could not catch up with a leader, so recent writes may be unchecked");
      }
      result =
          pass.report().toBuilder()
              .setState(ScrubReport.State.FINISHED)
              .setFinishedMillis(clock.millis())
              .build();
      LOG.info(
          "the scrub finished: {} extents checked, {} repaired, {} missing, {} metadata problems",
          result.getCheckedExtents(),
          result.getRepairedExtents(),
          result.getMissingExtents(),
          result.getProblemCount());
    } catch (InterruptedException _) {
      return;
    } catch (RuntimeException e) {
      if (thread.isShutdown()) {
        return;
      }
      LOG.warn("the scrub failed", e);
      result = failed(pass.report(), String.valueOf(e.getMessage()));
    }
    save(result);
    synchronized (this) {
      last = result;
      running = null;
    }
  }

  /** Waits for the acknowledged writes, whose extents a lagging follower would otherwise skip. */
  private boolean catchUp() throws InterruptedException {
    for (int attempt = 0; attempt < BARRIER_ATTEMPTS; attempt++) {
      try {
        Calls.awaitBarrier(readBarrier.get());
        return true;
      } catch (TrivetException _) {
        Thread.sleep(BARRIER_PAUSE);
      }
    }
    return false;
  }

  private static ScrubReport failed(ScrubReport report, String reason) {
    return report.toBuilder().setState(ScrubReport.State.FAILED).setError(reason).build();
  }

  private void save(ScrubReport report) {
    try {
      Path draft = file.resolveSibling(file.getFileName() + ".new");
      Directories.replaceFile(file, draft, ByteBuffer.wrap(report.toByteArray()));
    } catch (IOException e) {
      LOG.warn("failed to write {}", file, e);
    }
  }

  private static ScrubReport load(Path file) {
    try {
      return ScrubReport.parseFrom(Files.readAllBytes(file));
    } catch (NoSuchFileException _) {
      return ScrubReport.newBuilder().setState(ScrubReport.State.NEVER_RUN).build();
    } catch (IOException e) {
      return failed(ScrubReport.getDefaultInstance(), "its report is unreadable: " + e);
    }
  }

  /** Interrupts a running scrub, and waits briefly for it to leave the store. */
  @Override
  public void close() {
    synchronized (this) {
      thread.shutdownNow();
    }
    try {
      var _ = thread.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
