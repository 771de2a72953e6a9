package dev.trivet.mount.kernel;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Finds a request that does not end although the handler is not waiting for its storage.
 *
 * <p>It counts checks and not time, and starts over after a check that came late. So a paused
 * process or an overloaded machine never looks stuck. Used by one thread.
 */
final class Watchdog {
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration LATE = Duration.ofSeconds(2);
  private static final int MAX_DUMP_CHARS = 512 << 10;

  private final RequestHandler handler;
  private final LongSupplier oldestRequest;
  private final LongSupplier nanoTime;
  private long checkedNanos;
  private long suspect;
  private long checks;

  /**
   * @param oldestRequest the number of the oldest request that is being handled; 0 if none
   */
  Watchdog(RequestHandler handler, LongSupplier oldestRequest, LongSupplier nanoTime) {
    this.handler = handler;
    this.oldestRequest = oldestRequest;
    this.nanoTime = nanoTime;
    this.checkedNanos = nanoTime.getAsLong();
  }

  /** Must be called about four times a second, or more often. */
  boolean isStuck() {
    long elapsedNanos = nanoTime.getAsLong() - checkedNanos;
    if (elapsedNanos < INTERVAL.toNanos()) {
      return false;
    }
    checkedNanos += elapsedNanos;
    long oldest = oldestRequest.getAsLong();
    boolean isExcused = handler.hasWaited() || handler.isStalled() || elapsedNanos > LATE.toNanos();
    checks = isExcused || oldest == 0 || oldest != suspect ? 0 : checks + 1;
    suspect = oldest;
    return checks > handler.stuckLimit().dividedBy(INTERVAL);
  }

  /** The stacks of all threads. Virtual threads are included if a temporary file can be written. */
  static String dumpThreads() {
    String dump;
    try {
      dump = dumpThroughFile();
    } catch (IOException | RuntimeException _) {
      dump =
          Thread.getAllStackTraces().entrySet().stream()
              .map(each -> each.getKey() + " " + Arrays.toString(each.getValue()))
              .collect(Collectors.joining("\n"));
    }
    return dump.substring(0, Math.min(dump.length(), MAX_DUMP_CHARS));
  }

  private static String dumpThroughFile() throws IOException {
    Path directory = Files.createTempDirectory("trivet-threads");
    Path file = directory.toAbsolutePath().resolve("dump");
    try {
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
          .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
      return Files.readString(file);
    } finally {
      Files.deleteIfExists(file);
      Files.delete(directory);
    }
  }
}
