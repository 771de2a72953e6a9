package dev.trivet.backup.format;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Decides how long the requests to one server are retried. That is minutes while the server is
 * known to exist. It is seconds before the first contact, when a failure is more likely a mistake
 * than an outage, and after a request was given up, so that the command's clean-up ends soon.
 * Thread-safe.
 */
public final class Retries {
  private static final int BRIEF_ATTEMPTS = 6;
  private static final int MAX_DOUBLINGS = 5;

  /**
   * The times of a transfer.
   *
   * @param stall how long a request may make no progress
   * @param outage how long a request is retried
   * @param firstPause the longest pause after the first failure, which then doubles a few times
   */
  public record Limits(Duration stall, Duration outage, Duration firstPause) {
    public static final Limits DEFAULT =
        new Limits(Duration.ofSeconds(60), Duration.ofMinutes(3), Duration.ofMillis(250));
  }

  private enum Server {
    UNKNOWN,
    KNOWN,
    GIVEN_UP
  }

  private final Limits limits;
  private final Consumer<String> notes;
  private final AtomicReference<Server> server = new AtomicReference<>(Server.UNKNOWN);

  /**
   * Begins before the first contact.
   *
   * @param notes learns why a request takes long
   */
  public Retries(Limits limits, Consumer<String> notes) {
    this.limits = limits;
    this.notes = notes;
  }

  public Limits limits() {
    return limits;
  }

  /** The server has responded, if only with an error. */
  public void noteContact() {
    server.compareAndSet(Server.UNKNOWN, Server.KNOWN);
  }

  public void noteSuccess() {
    server.set(Server.KNOWN);
  }

  /** Call it before a request's first attempt. */
  public Backoff begin() {
    return new Backoff();
  }

  /** The pauses between the attempts of one request. Confined to one thread. */
  public final class Backoff {
    private final long beganNanos = System.nanoTime();
    private int failures;

    private Backoff() {}

    /** Pauses after a failure. Returns false instead if the request is to be given up. */
    public boolean await(String reason) {
      failures++;
      if (System.nanoTime() - beganNanos >= limits.outage().toNanos()
          || (failures >= BRIEF_ATTEMPTS && server.get() != Server.KNOWN)) {
        server.compareAndSet(Server.KNOWN, Server.GIVEN_UP);
        return false;
      }
      if (failures == BRIEF_ATTEMPTS) {
        notes.accept("still retrying: " + reason);
      }
      long longest = limits.firstPause().toNanos() << Math.min(failures - 1, MAX_DOUBLINGS);
      try {
        Thread.sleep(Duration.ofNanos(ThreadLocalRandom.current().nextLong(longest / 2, longest)));
        return true;
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
  }
}
