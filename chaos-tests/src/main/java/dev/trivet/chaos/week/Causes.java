package dev.trivet.chaos.week;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** The times at which the manual lets a step replace containers. Confined to one thread. */
final class Causes {
  /** A fault's effect can come after everything has seemed settled. */
  private static final long MIN_FAULT_MILLIS = 20_000;

  private static final class Cause {
    final Predicate<Observer.Container> affected;
    final long beginMillis;
    final String subject;
    long endMillis = Long.MAX_VALUE;

    Cause(String subject, Predicate<Observer.Container> affected, long beginMillis) {
      this.subject = subject;
      this.affected = affected;
      this.beginMillis = beginMillis;
    }
  }

  private final List<Cause> causes = new ArrayList<>();
  private final LongSupplier clock;

  Causes(LongSupplier clock) {
    this.clock = clock;
  }

  /** It lasts until {@link #end} names its subject. */
  void begin(String subject, Predicate<Observer.Container> affected) {
    causes.add(new Cause(subject, affected, clock.getAsLong()));
  }

  void begin(App app) {
    begin(app.stack(), container -> container.service().equals(app.service()));
  }

  void end(String subject) {
    long least = subject.equals(Provider.SERVERS) ? MIN_FAULT_MILLIS : 0;
    causes.stream()
        .filter(cause -> cause.subject.equals(subject) && cause.endMillis == Long.MAX_VALUE)
        .forEach(cause -> cause.endMillis = Math.max(clock.getAsLong(), cause.beginMillis + least));
  }

  boolean explains(Observer.End end) {
    return causes.stream()
        .anyMatch(cause ->
            cause.affected.test(end.container())
                && cause.beginMillis <= end.missedMillis()
                && end.seenMillis() <= cause.endMillis);
  }
}
