package dev.trivet.chaos.week;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.set.SetCall;
import dev.trivet.chaos.history.set.SetResponse;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Runs the steps one after another, and judges the seven invariants. Confined to one thread. */
public final class Week {
  /**
   * What to run on.
   *
   * @param lab the program swarm-lab, whose three daemons are up
   * @param directory empty, for the files of this run
   * @param image Trivet's, on server 1
   * @param appImage the id of the stand-in for PostgreSQL, on all servers
   * @param limit for everything to converge
   */
  public record Settings(Path lab, Path directory, String image, String appImage, Duration limit) {}

  /** A step that was begun. Times are nanoseconds of the wall clock, as in the histories. */
  public record Done(Step step, long beginNanos, long endNanos, long settleMillis) {}

  /** The result of a week. */
  public record Report(
      Instant begin,
      List<Done> steps,
      Map<String, List<Operation<SetCall, SetResponse>>> histories,
      List<Judgement> judgements,
      List<String> transcript) {}

  private final Settings settings;
  private final PrintStream out;
  private final Lab lab;
  private final Records records;
  private final Observer observer;
  private final Causes causes;
  private final Convergence convergence;
  private final Provider provider;
  private final Operator operator;
  private final Restores restores;
  private final StatusWatch status;
  private final Mistakes mistakes;
  private final List<Done> done = new ArrayList<>();
  private final List<String> stops = new ArrayList<>();
  private final Set<String> readAtTheEnd = new HashSet<>();
  private boolean isStatusDue = true;
  private int settlements;

  public Week(Settings settings, PrintStream out, InstantSource clock) {
    this.settings = settings;
    this.out = out;
    lab = new Lab(settings.lab(), settings.directory(), clock);
    records = new Records(settings.directory().resolve("records"));
    observer = new Observer(lab);
    causes = new Causes(lab::now);
    convergence = new Convergence(lab, observer, records, settings.limit());
    provider = new Provider(lab, observer, causes, this::awaitServers);
    operator = new Operator(lab, provider, causes, records, settings.appImage());
    restores = new Restores(lab, provider, operator, observer, this::settle, settings.appImage());
    status = new StatusWatch(lab, provider, operator, records);
    mistakes = new Mistakes(lab, observer, provider, operator, records, convergence, this::settle);
  }

  /** The steps that plant one fault for each invariant. */
  public static List<Step> plantedSteps() throws IOException {
    return Step.parseAll(Installation.resource("planted.steps").lines().toList());
  }

  public Report run(List<Step> steps) throws IOException {
    say("installing Trivet");
    Installation.run(lab, records, settings.image());
    Instant begin = Instant.ofEpochMilli(lab.now());
    try (observer;
        status;
        S3Client s3 = new S3Client(lab, records)) {
      observer.start();
      s3.start();
      startApps();
      status.start();
      try {
        steps.forEach(this::run);
        finish();
      } catch (Stopped e) {
        say("stopped: " + e.getMessage());
        stops.add(String.valueOf(e.getMessage()));
      }
      readAll(s3);
    }
    return report(begin);
  }

  private void startApps() {
    say("deploying the applications");
    operator.deployAll();
    for (App app : List.of(App.DB, App.SPARED)) {
      // A new database may take longer than the limit of a week.
      new Convergence(lab, observer, records, Duration.ofMinutes(10))
          .await(() ->
              restores
                      .inContainer(
                          app,
                          "psql -U postgres -c 'create table if not exists elements (name text)'")
                      .isPresent()
                  ? List.of()
                  : List.of(app.service() + " does not start"));
    }
    settle();
  }

  private void run(Step step) {
    String title = "step " + (done.size() + 1) + ": " + step;
    say(title);
    lab.comment(title + " (" + Instant.ofEpochMilli(lab.now()) + ")");
    long began = lab.now();
    long ended = began;
    try {
      switch (step.kind()) {
        case DEPLOY, ROLLBACK, SCALE, REDEPLOY, JOB -> operator.run(step);
        case SNAPSHOT, BACKUP, RESTORE, CLONE, DRILL -> restores.run(step);
        case SECOND_REPLICA, START_FIRST, REMOVE_DANGLING, SHRINK_SLOTS, SHUT_DOWN_ALL -> {
          mistakes.run(step);
          isStatusDue = true;
        }
        case PLANT -> new Plants(lab, observer, causes, operator, status).run(step);
        default -> {
          isStatusDue = true;
          provider.run(step);
        }
      }
      ended = lab.now();
      Duration pause = step.pause();
      if (pause == null) {
        settle();
      } else {
        lab.sleep(pause);
      }
    } finally {
      done.add(new Done(step, Invariants.nanos(began), Invariants.nanos(ended), lab.now() - ended));
    }
  }

  private void awaitServers() {
    convergence.await(convergence::serverProblems);
    // The next fault must find three copies of everything.
    lab.type(1, "trivet cluster status --wait-healthy 60");
  }

  private void settle() {
    lab.comment("wait until everything has settled");
    // Swarm and the observer need a moment to show the step's first effects.
    long since = lab.now() + 3_000;
    convergence.await(() -> {
      List<String> problems = new ArrayList<>(convergence.appProblems(operator, provider, since));
      if (!provider.hasFault() && problems.isEmpty()) {
        problems.addAll(convergence.serverProblems());
      }
      return problems;
    });
    settlements++;
    if (provider.hasFault()) {
      return;
    }
    List<App> working =
        Stream.of(App.values()).filter(app -> !operator.current(app).isBroken()).toList();
    working.forEach(app -> causes.end(app.stack()));
    provider.repair();
    mistakes.requireSameSlots();
    if (isStatusDue && working.size() == App.values().length) {
      isStatusDue = false;
      status.requireNoProblem();
    }
  }

  private void finish() {
    say("ending the faults");
    lab.comment("the week is over");
    provider.end();
    for (App app : App.values()) {
      var _ = operator.fix(app);
    }
    isStatusDue = true;
    settle();
  }

  /** After a stop, as much as still runs. */
  private void readAll(S3Client s3) {
    try {
      restores.read(Records.S3, () -> s3.readAll(provider.healthyServer()));
      readAtTheEnd.add(Records.S3);
      for (App app : App.WITH_DATA) {
        if (stops.isEmpty() || !observer.running(app.service()).isEmpty()) {
          restores.read(app);
          readAtTheEnd.add(app.stack());
        }
      }
    } catch (Stopped e) {
      stops.add(String.valueOf(e.getMessage()));
    }
  }

  private Report report(Instant begin) {
    Map<String, List<Operation<SetCall, SetResponse>>> histories = new LinkedHashMap<>();
    List<Judgement> judgements = new ArrayList<>();
    for (String target :
        Stream.concat(App.WITH_DATA.stream().map(App::stack), Stream.of(Records.S3)).toList()) {
      List<Records.Attempt> attempts = records.attempts(target);
      judgements.add(
          Invariants.presence(
              target,
              Invariants.history(
                  target, attempts, restores.discarded(target), restores.reads(target)),
              readAtTheEnd.contains(target)));
      histories.put(target, Invariants.history(target, attempts, List.of(), List.of()));
    }
    judgements.add(Invariants.oneWriter(records.writes()));
    judgements.add(Invariants.ownData(records.origins(), mistakes.violations()));
    judgements.add(Invariants.versions(records.starts(), operator.rollbacks()));
    judgements.add(Invariants.replacements(observer.ends(), causes));
    judgements.add(
        Invariants.judge(
            "convergence",
            "everything converges without help",
            stops,
            settlements,
            "settled " + settlements + " times"));
    judgements.add(status.judgement());
    return new Report(begin, List.copyOf(done), histories, judgements, lab.transcript());
  }

  private void say(String text) {
    out.printf("%tT week: %s%n", lab.now(), text);
  }
}
