package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import dev.trivet.ratis.ReplacesCall;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.NullMarked;

/**
 * Wakes the apply thread with a permit that lasts. Ratis's signal is lost if it comes between that
 * thread's check of the commit index and its wait, and the entry is then applied 100 ms late.
 */
@NullMarked
final class LostWakeUp {
  private LostWakeUp() {}

  @Replaces("StateMachineUpdater#notifyUpdater")
  static void wake(StateMachineUpdater updater) {
    LockSupport.unpark(thread(updater));
  }

  /** The result makes the caller check its conditions again. */
  @ReplacesCall(in = "StateMachineUpdater#waitForCommit", of = "await")
  static boolean await(AwaitForSignal signal, long time, TimeUnit unit)
      throws InterruptedException {
    LockSupport.parkNanos(signal, unit.toNanos(time));
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return false;
  }

  @Accesses("StateMachineUpdater#updater")
  private static native Thread thread(StateMachineUpdater updater);
}
