package dev.trivet.chaos.schedule;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.Statuses;
import dev.trivet.chaos.schedule.mounts.Scenario;
import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.logging.LogManager;
import java.util.stream.Collectors;
import kotlin.Unit;
import org.jspecify.annotations.Nullable;
import org.pastalab.fray.core.TestRunner;
import org.pastalab.fray.core.command.Configuration;
import org.pastalab.fray.core.command.ExecutionInfo;
import org.pastalab.fray.core.command.LambdaExecutor;
import org.pastalab.fray.core.command.NetworkDelegateType;
import org.pastalab.fray.core.command.SystemTimeDelegateType;
import org.pastalab.fray.core.randomness.ControlledRandomProvider;
import org.pastalab.fray.rmi.TestStatusObserver;

/**
 * The program in the instrumented JVM. It prints a line for each run, and halts at the first
 * failure, after which the controlled classes may be in any state.
 */
final class ScheduleRunner implements TestStatusObserver {
  static final String PASSED = "PASSED";
  static final String FAILED = "FAILED";

  /** How much virtual time a step takes. With the larger one, timers expire during calls. */
  private static final long[] STEP_NANOS = {200, 200, 10_000};

  private final Scenario scenario;
  private final long seed;
  private final Random random;
  private final SeededScheduler scheduler;
  private final Run run;

  private ScheduleRunner(Scenario scenario, long seed) {
    this.scenario = scenario;
    this.seed = seed;
    // The first numbers of Random are alike for consecutive seeds.
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.scheduler = new SeededScheduler(random);
    this.run = new Run(scheduler, new Random(random.nextLong()));
  }

  /** Takes a directory for Fray's files, the first seed, a number of seeds, and scenarios. */
  static void main(String[] arguments) throws IllegalAccessException {
    // These create threads that must not belong to a run.
    var _ = LogManager.getLogManager();
    MethodHandles.lookup().ensureInitialized(Calls.class);
    MethodHandles.lookup().ensureInitialized(Statuses.class);
    long first = Long.parseLong(arguments[1]);
    for (String name : Arrays.copyOfRange(arguments, 3, arguments.length)) {
      for (long seed = first; seed < first + Long.parseLong(arguments[2]); seed++) {
        new ScheduleRunner(Scenario.valueOf(name), seed).runOnce(Path.of(arguments[0]));
      }
    }
  }

  private void runOnce(Path report) {
    Configuration configuration = configuration(report);
    configuration.getTestStatusObservers().add(this);
    Throwable failure = new TestRunner(configuration).run();
    if (failure != null) {
      onReportError(failure);
    }
    System.out.println(line(PASSED) + " " + String.join(",", run.reached()));
  }

  private Configuration configuration(Path report) {
    LambdaExecutor executor =
        new LambdaExecutor(() -> {
          scenario.play(run);
          return Unit.INSTANCE;
        });
    return new Configuration(
        new ExecutionInfo(
            executor,
            /* ignoreUnhandledExceptions= */ false,
            /* interleaveMemoryOps= */ false,
            /* maxScheduledStep= */ -1),
        report,
        /* iter= */ 1,
        /* timeout= */ Integer.MAX_VALUE,
        scheduler,
        new ControlledRandomProvider(),
        /* fullSchedule= */ false,
        /* exploreMode= */ false,
        /* noExitWhenBugFound= */ false,
        // This only stops Fray from drawing its progress and saving recordings.
        /* isReplay= */ true,
        /* noFray= */ false,
        /* dummyRun= */ false,
        NetworkDelegateType.NONE,
        SystemTimeDelegateType.MOCK,
        STEP_NANOS[random.nextInt(STEP_NANOS.length)],
        /* ignoreTimedBlock= */ false,
        /* sleepAsYield= */ false,
        /* resetClassLoader= */ false,
        /* redirectStdout= */ false,
        /* abortThreadExecutionAfterMainExit= */ false,
        /* resolveRacingOperationStackTraceHash= */ false,
        /* timelineCoverageType= */ null);
  }

  private String line(String result) {
    return result + " " + scenario + " " + seed + " " + Long.toHexString(scheduler.fingerprint());
  }

  /** Where the threads are, without Fray's frames. */
  static String stacks() {
    Map<Long, String> byId = new TreeMap<>();
    Thread.getAllStackTraces()
        .forEach((thread, frames) -> {
          String stack =
              Arrays.stream(frames)
                  .filter(frame -> frame.getClassName().startsWith("dev.trivet."))
                  .filter(frame -> !frame.getClassName().contains("$$Lambda"))
                  .map(frame -> "\n\tat " + frame)
                  .collect(Collectors.joining());
          if (!stack.isEmpty()) {
            byId.put(thread.threadId(), thread.getName() + stack);
          }
        });
    return String.join("\n", byId.values());
  }

  @Override
  public void onReportError(Throwable failure) {
    org.pastalab.fray.runtime.Runtime.resetAllDelegate();
    System.out.println(line(FAILED) + " " + failure.getClass().getSimpleName());
    failure.printStackTrace(System.out);
    System.out.println(stacks());
    Runtime.getRuntime().halt(1);
  }

  @Override
  public void onExecutionStart() {}

  @Override
  public void onExecutionDone(@Nullable Throwable failure) {}

  @Override
  public void saveToReportFolder(Path path) {}
}
