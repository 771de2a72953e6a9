package dev.trivet.bench.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * The rows that time a database's commits: 8 KiB to a preallocated log and an fdatasync, up to 50
 * times a second.
 */
final class CommitLog {
  private static final int PAGE_BYTES = 8192;
  private static final int PAGES = 128;
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** Writes to other files. */
  interface Load {
    Rate run() throws IOException, InterruptedException;
  }

  private final Path file;
  private final Stopwatch stopwatch;
  private final SplittableRandom random = new SplittableRandom();
  private final byte[] page = new byte[PAGE_BYTES];
  private long commits;

  CommitLog(Path file, Stopwatch stopwatch) {
    this.file = file;
    this.stopwatch = stopwatch;
  }

  Rate alone(Duration duration) throws IOException, InterruptedException {
    LongStream.Builder micros = LongStream.builder();
    try (FileChannel log = FileChannel.open(file, CREATE, WRITE)) {
      fill(log);
      return stopwatch
          .during(duration, 1, (_, _) -> micros.add(pauseAndCommit(log)))
          .withCommits(micros.build());
    }
  }

  /** The load's rate, with the latency of the commits that ran meanwhile. */
  Rate beside(Load load) throws IOException, InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    try (FileChannel log = FileChannel.open(file, CREATE, WRITE);
        ExecutorService thread = Executors.newSingleThreadExecutor()) {
      fill(log);
      Future<LongStream> micros = thread.submit(() -> commitUntil(isOver, log));
      Rate rate;
      try {
        rate = load.run();
      } finally {
        isOver.set(true);
      }
      return rate.withCommits(micros.get());
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
  }

  private LongStream commitUntil(AtomicBoolean isOver, FileChannel log) throws IOException {
    LongStream.Builder micros = LongStream.builder();
    do {
      micros.add(pauseAndCommit(log));
    } while (!isOver.get());
    return micros.build();
  }

  /** Syncs every page, so that the measurement starts with a log that is already in use. */
  private void fill(FileChannel log) throws IOException {
    for (int i = 0; i < PAGES; i++) {
      commit(log);
    }
  }

  /** Returns the commit's duration in microseconds. */
  private long pauseAndCommit(FileChannel log) throws IOException {
    LockSupport.parkNanos(PAUSE.toNanos());
    long began = System.nanoTime();
    commit(log);
    return Math.ceilDiv(System.nanoTime() - began, 1000);
  }

  private void commit(FileChannel log) throws IOException {
    random.nextBytes(page);
    LargeFile.write(log, ByteBuffer.wrap(page), commits++ % PAGES * PAGE_BYTES);
    log.force(false);
  }
}
