package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Makes one thread's blocking read(2) return EINTR, which {@link Thread#interrupt} does not do for
 * a native call. A signal that comes before the read has begun is lost, so callers repeat it.
 */
final class ReadInterrupter {
  /** A real-time signal that neither the C library nor the JVM uses. */
  private static final int SIGNAL = 50;

  /** Installed when the first signal is sent. */
  private static final class Handler {
    private static final int SIGACTION_BYTES = 152;
    static final boolean IS_INSTALLED = install();

    /** The handler must do nothing, and getpid(2) serves for that. SA_RESTART is not set. */
    private static boolean install() {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment action = arena.allocate(SIGACTION_BYTES, 8);
        action.set(ValueLayout.ADDRESS, 0, Libc.address("getpid"));
        return Libc.call("sigaction", SIGNAL, action.address(), 0) == 0;
      }
    }
  }

  /** The pthread_t; 0 unless the thread is running. */
  private long thread;

  /** Called first by the thread, which must be a platform thread. */
  synchronized void attach() {
    thread = Libc.callForLong("pthread_self");
  }

  /** Called last by the thread: its pthread_t is invalid once it has ended. */
  synchronized void detach() {
    thread = 0;
  }

  synchronized void interrupt() {
    if (thread != 0 && Handler.IS_INSTALLED) {
      var _ = Libc.call("pthread_kill", thread, SIGNAL);
    }
  }
}
