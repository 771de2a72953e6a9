package dev.trivet.replicate.ratis;

import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The group of a Ratis server's threads.
 *
 * <p>Ratis closes the log without waiting for the leader's thread. If that thread is handling an
 * event, it fails on the closed log. It was about to end, so that is not reported as an error.
 */
public final class RaftThreads extends ThreadGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RaftThreads.class);

  private final BooleanSupplier isClosing;

  public RaftThreads(String name, BooleanSupplier isClosing) {
    super(name);
    this.isClosing = isClosing;
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    if (failure instanceof IllegalStateException && isClosing.getAsBoolean()) {
      LOG.debug("thread {} failed while the replica was closing", thread.getName(), failure);
    } else {
      super.uncaughtException(thread, failure);
    }
  }
}
