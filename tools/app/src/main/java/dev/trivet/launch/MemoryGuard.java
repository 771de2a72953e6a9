package dev.trivet.launch;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.cli.output.Errors;
import dev.trivet.errors.ErrorCode;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.ref.SoftReference;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * Ends a command that has run out of memory, with the error OUT_OF_MEMORY. The JVM's own flag for
 * this exits with 3, which scripts read as "not found", and never notices a thrashing collector.
 *
 * <p>Libraries swallow an OutOfMemoryError, and the command then hangs. So the guard also watches a
 * soft reference, which the JVM must clear before it throws one. cli.args keeps the JVM from
 * clearing it for its age.
 */
final class MemoryGuard {
  /** Most commands end before the first check, and do not pay for loading its classes. */
  private static final long CHECK_MILLIS = 2000;

  // The collector thrashes if it takes most of a window and leaves the old generation full.
  private static final long WINDOW_MILLIS = 10_000;
  private static final int MIN_COLLECTIONS = 5;
  private static final double MIN_TIME_SHARE = 0.8;
  private static final double MIN_HEAP_SHARE = 0.9;

  private static final int MAX_CAUSES = 16;
  private static final int EXIT_CODE = 1;
  private static final byte[] SHORT_MESSAGE = "the command ran out of memory\n".getBytes(UTF_8);

  /** The clock, and the totals of all collectors. */
  private record Sample(long millis, long collections, long collectionMillis) {
    static Sample now() {
      List<GarbageCollectorMXBean> all = ManagementFactory.getGarbageCollectorMXBeans();
      return new Sample(
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime()),
          all.stream().mapToLong(GarbageCollectorMXBean::getCollectionCount).sum(),
          all.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum());
    }
  }

  private final String[] arguments;
  private final SoftReference<Object> canary = new SoftReference<>(new Object());

  // Resolved early, because even that needs memory.
  private final Runtime runtime = Runtime.getRuntime();
  private final PrintStream err = System.err;

  /** Released to make room for the exit. */
  @SuppressWarnings("unused") // Only its size matters.
  private volatile byte @Nullable [] reserve = new byte[1 << 20];

  @GuardedBy("this") private byte @Nullable [] message;

  private MemoryGuard(String[] arguments) {
    this.arguments = arguments;
  }

  static void install(CommandLine commands, String[] arguments) {
    MemoryGuard guard = new MemoryGuard(arguments);
    // Also resolves the classes of the check.
    guard.exitIfOutOfMemory(new IllegalStateException());
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      guard.exitIfOutOfMemory(failure);
      guard.err.print("Exception in thread \"" + thread.getName() + "\" ");
      failure.printStackTrace(guard.err);
    });
    CommandLine.IExecutionExceptionHandler errors = commands.getExecutionExceptionHandler();
    commands.setExecutionExceptionHandler((failure, command, parsed) -> {
      guard.exitIfOutOfMemory(failure);
      return errors.handleExecutionException(failure, command, parsed);
    });
    var _ = Thread.ofPlatform().name("memory-guard").daemon().start(guard::watch);
  }

  private void exitIfOutOfMemory(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
      if (cause instanceof OutOfMemoryError) {
        exit();
      }
      cause = cause.getCause();
    }
  }

  private void watch() {
    try {
      Thread.sleep(CHECK_MILLIS);
      var _ = message();
      // Other collectors clear soft references early, and count concurrent work as time.
      if (ManagementFactory.getGarbageCollectorMXBeans().stream()
          .noneMatch(
              each -> each.getName().matches("MarkSweepCompact|PS MarkSweep|G1 Old Generation"))) {
        return;
      }
      boolean trustsCanary =
          ManagementFactory.getRuntimeMXBean()
              .getInputArguments()
              .contains("-XX:SoftRefLRUPolicyMSPerMB=1000000000");
      Sample start = Sample.now();
      while (!trustsCanary || canary.get() != null) {
        Thread.sleep(CHECK_MILLIS);
        Sample now = Sample.now();
        long millis = now.millis() - start.millis();
        if (now.collectionMillis() - start.collectionMillis() < MIN_TIME_SHARE * millis) {
          start = now;
        } else if (millis >= WINDOW_MILLIS
            && now.collections() - start.collections() >= MIN_COLLECTIONS
            && isHeapFull()) {
          break;
        }
      }
      exit();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** The largest pool is the old generation. */
  private static boolean isHeapFull() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .map(MemoryPoolMXBean::getUsage)
        .max(Comparator.comparingLong(MemoryUsage::getMax))
        .filter(old -> old.getUsed() >= MIN_HEAP_SHARE * old.getMax())
        .isPresent();
  }

  private synchronized byte[] message() {
    if (message == null) {
      StringWriter text = new StringWriter();
      var _ =
          Errors.tell(
              new PrintWriter(text),
              ErrorCode.OUT_OF_MEMORY.exception(),
              arguments,
              System.getenv("TRIVET_OUTPUT"));
      message = text.toString().getBytes(UTF_8);
    }
    return message;
  }

  /**
   * Shutdown hooks could hang, so none runs. The child of 'trivet lock' must not outlive its lock.
   */
  private synchronized void exit() {
    reserve = null;
    try {
      byte[] text = SHORT_MESSAGE;
      try {
        text = message();
      } finally {
        err.write(text, 0, text.length);
        err.flush();
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
      }
    } finally {
      runtime.halt(EXIT_CODE);
    }
  }
}
