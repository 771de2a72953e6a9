package dev.trivet.chaos.week;

import java.time.Duration;
import java.util.Set;

/** Faults that break one invariant each, behind the operator's back. Confined to one thread. */
final class Plants {
  private final Lab lab;
  private final Observer observer;
  private final Causes causes;
  private final Operator operator;
  private final StatusWatch status;

  Plants(Lab lab, Observer observer, Causes causes, Operator operator, StatusWatch status) {
    this.lab = lab;
    this.observer = observer;
    this.causes = causes;
    this.operator = operator;
    this.status = status;
  }

  void run(Step step) {
    Observer.Container database = observer.running(App.DB.service()).getFirst();
    switch (step.arguments().getFirst()) {
      case "lost-write" ->
          lab.type(
              database.server(),
              "docker exec %s psql -U postgres -c 'delete from elements'".formatted(database.id()));
      case "second-writer" ->
          lab.type(
              database.server(),
              "docker exec -e HOSTNAME=planted %s timeout 4 sh /records/writer || [ $? = 124 ]"
                  .formatted(database.id()));
      case "foreign-data" ->
          lab.type(
              database.server(), "docker exec %s sh /records/origin /tmp".formatted(database.id()));
      case "old-version" -> {
        causes.begin(App.PLAIN);
        lab.sleep(Duration.ofSeconds(10));
        lab.type(
            1,
            "docker service update --detach --no-resolve-image --env-add VERSION=0 "
                + App.PLAIN.service());
      }
      case "killed-container" -> {
        Observer.Container holder = observer.running(App.SPARED.service()).getFirst();
        lab.type(holder.server(), "docker kill " + holder.id());
      }
      case "silent-status" -> silenceStatus();
      case "paused-server" -> lab.type(1, "docker node update --availability pause n3");
      default -> throw new AssertionError(step);
    }
  }

  private void silenceStatus() {
    lab.type(1, "cp /usr/local/bin/trivet /srv/trivet; install /bin/true /usr/local/bin/trivet");
    operator.deployNext(App.PLAIN, Set.of(), true);
    long end = lab.now() + Duration.ofMinutes(3).toMillis();
    while (!status.wasChecked(App.PLAIN) && lab.now() < end) {
      Lab.pause(Duration.ofSeconds(1));
    }
    lab.type(1, "install /srv/trivet /usr/local/bin/trivet");
    var _ = operator.fix(App.PLAIN);
  }
}
