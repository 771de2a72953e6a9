package dev.trivet.chaos.week;

import dev.trivet.chaos.check.Judgement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Checks that {@code trivet swarm status} tells the truth. Thread-safe. */
final class StatusWatch implements AutoCloseable {
  private static final Duration LONG_OUTAGE = Duration.ofSeconds(75);
  private static final Duration RECOVERY = Duration.ofMinutes(2);
  private static final String STATUS = "timeout 100 trivet swarm status";

  private final Lab lab;
  private final Provider provider;
  private final Operator operator;
  private final Records records;
  private final List<String> violations = new CopyOnWriteArrayList<>();

  /** The beginning of the last outage that was checked. */
  private final Map<App, Long> checkedOutages = new ConcurrentHashMap<>();

  private final AtomicInteger checks = new AtomicInteger();
  private volatile boolean isClosed;

  StatusWatch(Lab lab, Provider provider, Operator operator, Records records) {
    this.lab = lab;
    this.provider = provider;
    this.operator = operator;
    this.records = records;
  }

  void start() {
    Thread.ofVirtual()
        .name("status-watch")
        .start(() -> {
          while (!isClosed) {
            Stream.of(App.values()).forEach(this::checkOutage);
            Lab.pause(Duration.ofSeconds(3));
          }
        });
  }

  private long silentSince(App app) {
    return Math.max(
        operator.expectedSince(app), records.lastAcknowledgements().getOrDefault(app.stack(), 0L));
  }

  private void checkOutage(App app) {
    long since = silentSince(app);
    if (since > lab.now() - LONG_OUTAGE.toMillis() || wasChecked(app)) {
      return;
    }
    boolean findsNoProblem = lab.attempt(provider.healthyServer(), STATUS).isOk();
    // The service may have been starting just then.
    Lab.pause(Duration.ofSeconds(findsNoProblem ? 10 : 0));
    if (findsNoProblem && silentSince(app) == since) {
      violations.add(
          "it found no problem although %s had served no client since %s"
              .formatted(app.service(), Instant.ofEpochMilli(since)));
    }
    checks.incrementAndGet();
    checkedOutages.put(app, since);
  }

  /** Whether the status was asked during the application's present outage. */
  boolean wasChecked(App app) {
    return checkedOutages.getOrDefault(app, 0L) == silentSince(app);
  }

  /** For a swarm that has settled. */
  void requireNoProblem() {
    long end = lab.now() + RECOVERY.toMillis();
    Lab.Ended status = lab.attempt(1, STATUS);
    while (!status.isOk() && lab.now() < end) {
      Lab.pause(Duration.ofSeconds(5));
      status = lab.attempt(1, STATUS);
    }
    checks.incrementAndGet();
    if (!status.isOk()) {
      violations.add("after everything had settled, it still said: " + status.output());
    }
  }

  Judgement judgement() {
    return Invariants.judge(
        "status",
        "the status reports a problem if and only if there is one",
        violations,
        checks.get(),
        checks + " checks");
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
