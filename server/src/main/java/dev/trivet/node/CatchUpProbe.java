package dev.trivet.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.replicate.CommandLog;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells without blocking whether a node is behind its cluster, by the test of {@code /readyz}: a
 * read barrier must succeed within a second. It runs barriers only while it is asked. Thread-safe.
 */
final class CatchUpProbe {
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CommandLog log;

  @GuardedBy("this") private @Nullable Future<Long> barrier;

  @GuardedBy("this") private long beganNanos;

  @GuardedBy("this") private boolean isBehind = true;

  CatchUpProbe(CommandLog log) {
    this.log = log;
  }

  synchronized boolean isBehind() {
    boolean isLate = System.nanoTime() - beganNanos > LIMIT_NANOS;
    if (barrier != null && (isLate || barrier.isDone())) {
      isBehind = barrier.state() != Future.State.SUCCESS;
    }
    if (barrier == null || (isLate && barrier.isDone())) {
      barrier = log.readBarrier();
      beganNanos = System.nanoTime();
    }
    return isBehind;
  }
}
