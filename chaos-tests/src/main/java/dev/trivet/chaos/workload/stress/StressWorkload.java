package dev.trivet.chaos.workload.stress;

import static java.util.stream.Collectors.toMap;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.workload.HistoryWorkload;
import dev.trivet.chaos.workload.ledger.MountPauses;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.chaos.workload.stress.Status.Field;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a team for each role of the stress program on one volume, and ends and pauses a mount under
 * them about once a minute. One thread supervises the teams and the mounts.
 */
public final class StressWorkload implements HistoryWorkload {
  public static final String EXCLUSIVE = "stress";
  public static final String SHARED = "shared-stress";

  /** The names of all stress workloads. */
  public static final List<String> NAMES =
      Stream.of(VolumeKind.values()).map(kind -> kind.workload).toList();

  private static final String RESULTS = "mounts behave as the manual says";
  private static final String PROGRESS = "every call on a mount returns";
  private static final String COVERAGE = "the stress program checks every role, and a crash";
  private static final long MIN_CHECKS = 100;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration SLOW_SYNC_WAIT = Duration.ofSeconds(15);
  private static final Duration FIRST_CHECK_WAIT = Duration.ofSeconds(60);
  private static final Duration NEXT_CHECK_WAIT = Duration.ofSeconds(8);

  private final String name;
  private final VolumeKind kind;
  private final List<String> endpoints;
  private final long seed;
  private final Path workDirectory;
  private final StressMounts mounts;
  private final List<RoleProcesses> teams = new CopyOnWriteArrayList<>();
  private final List<Finding> findings = new CopyOnWriteArrayList<>();
  private volatile long startNanos;
  private volatile boolean isStopping;
  private @Nullable Thread supervisor;

  /**
   * @param name one of {@link #NAMES}
   */
  public StressWorkload(String name, List<String> endpoints, long seed, Path workDirectory) {
    this.name = name;
    this.kind = VolumeKind.of(name);
    this.endpoints = List.copyOf(endpoints);
    this.seed = seed;
    this.workDirectory = workDirectory;
    this.mounts = new StressMounts(kind, workDirectory.resolve(name));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void start() throws IOException, InterruptedException {
    Path program = StressProgram.compile(workDirectory.resolve("stress-program"));
    mounts.open(name, endpoints);
    RoleProcesses.Setup setup =
        new RoleProcesses.Setup(List.of(program.toString()), seed, kind, mounts.directories());
    for (String role : RoleProcesses.ROLES) {
      teams.add(new RoleProcesses(setup, role, workDirectory.resolve(name).resolve(role)));
    }
  }

  /** The teams begin with the faults, so that their load does not delay other workloads' starts. */
  private Thread startedSupervisor() {
    if (supervisor == null) {
      startNanos = System.nanoTime();
      supervisor = Thread.ofPlatform().name(name).start(this::supervise);
    }
    return supervisor;
  }

  private void supervise() {
    Random random = new Random(seed + name.hashCode());
    try {
      superviseUntil(() -> teams.stream().allMatch(team -> hasMoreChecks(team, 0)));
      superviseFor(Duration.ofSeconds(random.nextInt(10, 20)), () -> false);
      // Even the shortest run includes one crash.
      endMount(random, true);
      while (true) {
        pauseMount(random);
        superviseFor(Duration.ofSeconds(random.nextInt(10, 40)), () -> false);
        if (isStopping || areTeamsFinished()) {
          break;
        }
        endMount(random, !kind.isShared() || random.nextInt(3) > 0);
      }
      teams.forEach(RoleProcesses::requestStop);
      superviseUntil(() -> false);
    } catch (IOException | TrivetException | IllegalStateException e) {
      report(RESULTS, List.of("the run could not go on: " + e.getMessage()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean areTeamsFinished() {
    return teams.stream().allMatch(RoleProcesses::isFinished);
  }

  private static long checks(RoleProcesses team) {
    return team.status().get(Field.CHECKS);
  }

  /** Also true of a finished team, so that nothing waits for it. */
  private static boolean hasMoreChecks(RoleProcesses team, long count) {
    return team.isFinished() || checks(team) > count;
  }

  /** Half of the ends come right after an outage, when the mount has the most left to store. */
  private void endMount(Random random, boolean kills) throws IOException, InterruptedException {
    int number = random.nextInt(mounts.directories().size());
    if (random.nextBoolean()) {
      long slowSyncs = total(Field.SLOW_SYNCS);
      superviseFor(SLOW_SYNC_WAIT, () -> total(Field.SLOW_SYNCS) > slowSyncs);
    }
    if (areTeamsFinished()) {
      return;
    }
    teams.forEach(team -> team.expectEndOf(mounts.directories().get(number)));
    log("%s to mount %d".formatted(kills ? "SIGKILL" : "SIGTERM", number));
    report(PROGRESS, kills ? mounts.kill(number) : mounts.restart(number));
  }

  /** Pauses a mount within its lease, and then beyond it. Only a shared one has a competitor. */
  private void pauseMount(Random random) throws IOException, InterruptedException {
    List<Path> directories = mounts.directories();
    int number = random.nextInt(directories.size());
    WorkloadMount mount = mounts.get(number);
    if (!goesOnFor(Duration.ofSeconds(15))) {
      return;
    }
    log("short pause of mount " + number);
    MountPauses.briefly(mount.process());
    if (!goesOnFor(Duration.ofSeconds(5))) {
      return;
    }
    log("long pause of mount " + number);
    if (kind.isShared()) {
      teams.forEach(team -> team.expectEndOf(directories.get(number)));
      report(
          RESULTS,
          MountPauses.untilFenced(
              mount.process(),
              directories.get(number),
              directories.get((number + 1) % kind.mounts)));
      report(PROGRESS, mounts.kill(number));
    } else if (MountPauses.untilLapsed(mount.process(), mount.volume(), endpoints)) {
      log("the mount has lapsed, and must go on");
    }
  }

  private boolean goesOnFor(Duration duration) throws IOException, InterruptedException {
    superviseFor(duration, () -> false);
    return !isStopping && !areTeamsFinished();
  }

  private void superviseFor(Duration duration, BooleanSupplier endsEarly)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + duration.toNanos();
    superviseUntil(() -> isStopping || System.nanoTime() - end > 0 || endsEarly.getAsBoolean());
  }

  /** Also returns when no team is left. */
  private void superviseUntil(BooleanSupplier condition) throws IOException, InterruptedException {
    while (!condition.getAsBoolean() && !areTeamsFinished()) {
      for (RoleProcesses team : teams) {
        report(RESULTS, team.supervise());
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private void report(String promise, List<String> violations) {
    for (String violation : violations) {
      findings.add(new Finding(promise, "seed " + seed + ", " + violation, List.of()));
      log("seed " + seed + ", " + violation);
    }
  }

  private void log(String message) {
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    System.err.printf("%s after %d s: %s%n", name, seconds, message);
  }

  /**
   * Lets each team make a check before the next fault, or faults would take up most of a run. The
   * wait is limited, because a team may be resting or waiting for a mount.
   */
  @Override
  public void awaitProgress() throws InterruptedException {
    long end =
        System.nanoTime() + (supervisor == null ? FIRST_CHECK_WAIT : NEXT_CHECK_WAIT).toNanos();
    Map<RoleProcesses, Long> earlier =
        teams.stream().collect(toMap(team -> team, StressWorkload::checks));
    var _ = startedSupervisor();
    while (!earlier.isEmpty() && System.nanoTime() - end < 0) {
      Thread.sleep(POLL_INTERVAL);
      earlier.entrySet().removeIf(each -> hasMoreChecks(each.getKey(), each.getValue()));
    }
    endIfStuck();
  }

  /** Reports calls that never return, and then frees the mounts, which ends this workload. */
  private void endIfStuck() throws InterruptedException {
    List<String> stuck = Watchdog.DEFAULT.awaitSuspectCalls(teams);
    if (!stuck.isEmpty()) {
      report(PROGRESS, stuck);
      try {
        close();
      } catch (IOException e) {
        report(PROGRESS, List.of("the mounts could not be freed: " + e.getMessage()));
      }
    }
  }

  @Override
  public void stop() throws InterruptedException {
    isStopping = true;
    while (!startedSupervisor().join(Duration.ofSeconds(1))) {
      endIfStuck();
    }
  }

  private long total(Field field) {
    return total(teams, field);
  }

  private static long total(List<RoleProcesses> teams, Field field) {
    return teams.stream().mapToLong(team -> team.status().get(field)).sum();
  }

  @Override
  public Vacuity.Effort effort() {
    return new Vacuity.Effort(name, total(Field.CHECKS), 0, 0, MIN_CHECKS, 0);
  }

  @Override
  public List<Judgement> judge() {
    if (findings.isEmpty()) {
      report(COVERAGE, omissions(teams));
    }
    String summary =
        "%d checks in %d rounds, %d of them verified after a crash; %d processes killed"
            .formatted(
                total(Field.CHECKS),
                total(Field.ROUNDS_VERIFIED),
                total(Field.CRASHES_VERIFIED),
                total(Field.PROCESSES_KILLED));
    Outcome outcome = findings.isEmpty() ? Outcome.KEPT : Outcome.BROKEN;
    return List.of(new Judgement(name, outcome, List.copyOf(findings), summary));
  }

  /** What a run must have checked to prove anything, and has not. */
  static List<String> omissions(List<RoleProcesses> teams) {
    List<String> omissions = new ArrayList<>();
    for (RoleProcesses team : teams) {
      if (team.status().get(Field.ROUNDS_VERIFIED) == 0) {
        omissions.add(team.role() + ": no round was verified");
      }
    }
    if (total(teams, Field.CRASHES_VERIFIED) == 0) {
      omissions.add("nothing was verified after a crash");
    }
    return omissions;
  }

  @Override
  public void close() throws IOException {
    teams.forEach(RoleProcesses::close);
    if (supervisor != null) {
      supervisor.interrupt();
    }
    mounts.close();
  }
}
