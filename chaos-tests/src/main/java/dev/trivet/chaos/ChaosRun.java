package dev.trivet.chaos;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.LogLines;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.RaftTerms;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.control.Recovery;
import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.NodeStatus;
import dev.trivet.chaos.environment.VolumeOwner;
import dev.trivet.chaos.fault.Evidence;
import dev.trivet.chaos.fault.FaultContext;
import dev.trivet.chaos.fault.FaultKind;
import dev.trivet.chaos.fault.Faults;
import dev.trivet.chaos.fault.InjectedFault;
import dev.trivet.chaos.fault.Schedule;
import dev.trivet.chaos.workload.HistoryWorkload;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** One run: clients work throughout, faults are injected in sequence, then all is checked. */
final class ChaosRun {
  private static final Duration FIRST_READY = Duration.ofMinutes(2);
  private static final long LAST_QUIET_MILLIS = 2_000;

  private final Environment environment;
  private final List<HistoryWorkload> workloads;
  private final Schedule schedule;
  private final Limits limits;
  private final Recovery recovery;
  private final JournalMonitor journal;
  private final RaftTerms terms = new RaftTerms();
  private final List<ChaosReport.Step> steps = new ArrayList<>();

  /**
   * The time limits, and what is checked.
   *
   * @param faults no fault starts after this, once the minimum number is reached
   * @param leastFaults the minimum number of faults, however long they take
   * @param recovery after a fault all nodes serve within this time
   * @param areLogsJudged whether a node's warning or error that is not known to be harmless is a
   *     finding
   * @param isJournalRequired whether the run fails unless the journal was used and replayed
   */
  record Limits(
      Duration faults,
      int leastFaults,
      Duration recovery,
      boolean areLogsJudged,
      boolean isJournalRequired) {}

  ChaosRun(
      Environment environment, List<HistoryWorkload> workloads, Schedule schedule, Limits limits) {
    this.environment = environment;
    this.workloads = List.copyOf(workloads);
    this.schedule = schedule;
    this.limits = limits;
    this.recovery = new Recovery(environment);
    this.journal = new JournalMonitor(environment);
  }

  ChaosReport run(long seed, List<ChaosReport.LeftOut> leftOut)
      throws IOException, InterruptedException {
    environment.startAll();
    String notReady = recovery.await(FIRST_READY).failure();
    if (!notReady.isEmpty()) {
      throw new IllegalStateException("the nodes do not serve: " + notReady);
    }
    observeTerms();
    Instant began = Instant.now();
    long beginNanos = System.nanoTime();
    for (HistoryWorkload workload : workloads) {
      workload.start();
    }
    inflictAll();
    Thread.sleep(LAST_QUIET_MILLIS);
    for (HistoryWorkload workload : workloads) {
      workload.stop();
    }
    List<ChaosReport.Work> works = new ArrayList<>();
    for (HistoryWorkload workload : workloads) {
      works.add(new ChaosReport.Work(workload.effort(), workload.operations()));
    }
    List<Judgement> judgements = judge(works);
    return new ChaosReport(
        seed,
        environment.name(),
        environment.nodes().stream().map(Node::name).toList(),
        steps,
        leftOut,
        works,
        judgements,
        new ChaosReport.Span(began, beginNanos, Duration.ofNanos(System.nanoTime() - beginNanos)));
  }

  private void inflictAll() throws InterruptedException {
    long end = System.nanoTime() + limits.faults().toNanos();
    boolean isServing = true;
    while (isServing && (System.nanoTime() < end || inflicted(steps) < limits.leastFaults())) {
      Schedule.Step next = schedule.next();
      awaitProgress();
      Thread.sleep(next.quiet());
      ChaosReport.Step step = inflict(next);
      steps.add(step);
      System.err.println(step);
      isServing = step.recoveryMillis() < limits.recovery().toMillis();
    }
    if (isServing && limits.isJournalRequired()) {
      awaitProgress();
    }
  }

  private void awaitProgress() throws InterruptedException {
    for (HistoryWorkload workload : workloads) {
      workload.awaitProgress();
    }
    if (limits.isJournalRequired()) {
      journal.observe(steps.isEmpty() ? List.of() : steps.getLast().faults(), mounts());
    }
  }

  private List<ProcessHandle> mounts() {
    return workloads.stream().flatMap(each -> each.restartableMounts().stream()).toList();
  }

  private void observeTerms() {
    environment.endpoints().forEach(node -> NodeStatus.at(node).ifPresent(terms::observe));
  }

  private static int inflicted(List<ChaosReport.Step> steps) {
    return steps.stream().mapToInt(step -> step.faults().size()).sum();
  }

  private ChaosReport.Step inflict(Schedule.Step step) throws InterruptedException {
    List<VolumeOwner> owners =
        workloads.stream().flatMap(each -> each.volumeOwners().stream()).toList();
    FaultContext scene = new FaultContext(environment, step.seed(), mounts(), owners);
    List<InjectedFault> inflicted = new ArrayList<>();
    List<Evidence> seen = new ArrayList<>();
    String failure = "";
    List<String> bitten = new ArrayList<>();
    long begin = System.nanoTime();
    long hold = step.kinds().stream().mapToLong(kind -> kind.hold().toMillis()).max().orElse(0);
    try {
      for (FaultKind kind : step.kinds()) {
        inflicted.add(scene.inflict(kind));
      }
      Thread.sleep(hold);
      for (InjectedFault one : inflicted) {
        seen.add(one.witness().look());
      }
    } catch (IOException | IllegalStateException | TrivetException e) {
      failure = "it could not be inflicted: " + e;
    }
    // Each fault is undone, even if undoing another failed.
    for (InjectedFault one : inflicted.reversed()) {
      try {
        one.undo().undo();
      } catch (IOException | IllegalStateException | TrivetException e) {
        failure = "it could not be undone: " + e;
      }
    }
    long end = System.nanoTime();
    Recovery.Recovered recovered = recovery.await(limits.recovery());
    if (failure.isEmpty()) {
      failure = recovered.failure();
    }
    // The log check cannot see this if another fault of the run explains an exit.
    if (failure.isEmpty()
        && recovered.restarts() > 0
        && step.kinds().stream().allMatch(Faults::isSurvivable)) {
      failure = "a node exited, which this fault must not cause";
    }
    if (failure.isEmpty()) {
      observeTerms();
      try {
        for (int i = 0; i < seen.size(); i++) {
          seen.set(i, seen.get(i).and(inflicted.get(i).aftermath().look()));
        }
      } catch (IOException | IllegalStateException | TrivetException e) {
        failure = "what it left behind could not be looked at: " + e;
      }
    }
    inflicted.forEach(one -> bitten.addAll(one.victims()));
    return new ChaosReport.Step(
        step.number(),
        step.kinds().stream().map(FaultKind::name).toList(),
        bitten,
        Evidence.ofAll(seen),
        begin,
        end,
        recovered.millis(),
        recovered.restarts(),
        failure);
  }

  private List<Judgement> judge(List<ChaosReport.Work> works)
      throws IOException, InterruptedException {
    List<Judgement> judgements = new ArrayList<>();
    for (HistoryWorkload workload : workloads) {
      judgements.addAll(judged(workload));
    }
    if (limits.isJournalRequired()) {
      judgements.add(journal.judge());
    }
    judgements.add(terms.judge());
    judgements.addAll(judgeAssertions(environment.failedAssertions()));
    judgements.add(new ReplicaHashes(environment).judge());
    judgements.add(
        Vacuity.check(
            works.stream().map(ChaosReport.Work::effort).toList(),
            bites(steps, limits.leastFaults())));
    if (limits.areLogsJudged() && !environment.lacking().containsKey(Capability.PROCESSES)) {
      judgements.add(LogLines.check(saidByNodes(), namesOfFaults()));
    }
    return judgements;
  }

  /** Nothing if none has failed, because not every environment enables them. */
  static List<Judgement> judgeAssertions(List<String> failures) {
    List<Finding> findings =
        failures.stream().map(each -> new Finding("assertions hold", each, List.of())).toList();
    return findings.isEmpty()
        ? List.of()
        : List.of(
            new Judgement("assertions", Outcome.BROKEN, findings, findings.size() + " failed"));
  }

  /** The evidence of each fault. Faults that were skipped because the run ended early have none. */
  static List<Vacuity.Bite> bites(List<ChaosReport.Step> steps, int leastFaults) {
    List<Vacuity.Bite> bites = new ArrayList<>();
    for (ChaosReport.Step step : steps) {
      bites.add(
          new Vacuity.Bite(
              step.name(),
              step.evidence().hasBitten() ? List.of(step.evidence().what()) : List.of()));
    }
    int missing = leastFaults - inflicted(steps);
    if (missing > 0) {
      bites.add(new Vacuity.Bite(missing + " more that were to come", List.of()));
    }
    return bites;
  }

  /** A workload that gets no response at the end proves nothing. The others are still checked. */
  static List<Judgement> judged(HistoryWorkload workload) throws InterruptedException {
    try {
      return workload.judge();
    } catch (IOException | IllegalStateException | TrivetException e) {
      return List.of(
          new Judgement(
              workload.name(), Outcome.UNDECIDED, List.of(), "it could not be checked: " + e));
    }
  }

  private List<LogLines.Line> saidByNodes() throws IOException {
    List<LogLines.Line> lines = new ArrayList<>();
    for (Node node : environment.nodes()) {
      node.local().said(0).forEach(line -> lines.add(new LogLines.Line(node.name(), line)));
    }
    return lines;
  }

  private List<String> namesOfFaults() {
    return steps.stream().flatMap(step -> step.faults().stream()).distinct().toList();
  }
}
