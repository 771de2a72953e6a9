package dev.trivet.files.data;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Distinguishes a mount that waits for the cluster from an idle one. Thread-safe. */
public final class CallActivity {
  private final AtomicInteger waits = new AtomicInteger();
  private final AtomicBoolean wasActive = new AtomicBoolean();

  /** A wait begins that only the cluster can end. Needs an {@link #end}. */
  public void begin() {
    waits.incrementAndGet();
  }

  public void end() {
    wasActive.set(true);
    waits.decrementAndGet();
  }

  /** Records a wait that is over, such as a failed attempt of a call. */
  public void waited() {
    wasActive.set(true);
  }

  /** Whether there was a wait at any time since this was last called. */
  public boolean poll() {
    boolean isWaiting = waits.get() > 0;
    return wasActive.getAndSet(false) || isWaiting;
  }
}
