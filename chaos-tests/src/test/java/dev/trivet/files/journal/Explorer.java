package dev.trivet.files.queue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.hash.Hashing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;

/**
 * Chooses the steps of a {@link JournalModel}. The real classes cannot be copied, so a state is
 * kept as the choices that lead to it, and is reached again by repeating them.
 */
final class Explorer {
  /** How many times more likely a step is than a slow one. */
  private static final int FAST = 200;

  private final LogState initial = LogState.initial();
  private final int voters;
  private final int[] limits = new int[Event.values().length];
  private final Set<Event> occurred = EnumSet.noneOf(Event.class);

  /**
   * @param events each may occur as often as it is listed
   */
  Explorer(int voters, List<Event> events) {
    this.voters = voters;
    events.forEach(event -> limits[index(event)]++);
  }

  @SuppressWarnings("EnumOrdinal") // The counts are copied for every run.
  private static int index(Event event) {
    return event.ordinal();
  }

  Set<Event> occurred() {
    return occurred;
  }

  /** Checks every reachable state, breadth first, and returns their number. */
  int search() {
    Set<Long> seen = new HashSet<>();
    Deque<int[]> paths = new ArrayDeque<>();
    paths.add(new int[0]);
    while (!paths.isEmpty()) {
      int[] path = paths.remove();
      Run run = new Run();
      try {
        for (int choice : path) {
          run.take(run.steps().get(choice));
        }
        long fingerprint = run.fingerprint();
        if (seen.add(fingerprint)) {
          int count = run.steps().size();
          for (int choice = 0; choice < count; choice++) {
            int[] longer = Arrays.copyOf(path, path.length + 1);
            longer[path.length] = choice;
            paths.add(longer);
          }
          run.model.checks.checkState();
          run.finish((int) fingerprint);
        }
      } catch (AssertionError | RuntimeException e) {
        throw run.failure("", e);
      }
    }
    return seen.size();
  }

  /**
   * Checks one random run. Each seed favours other kinds of events, and makes other nodes and
   * messages slow: with even odds, all holders would nearly always have the same entries.
   */
  void walk(long seed, int length) {
    SplittableRandom random = new SplittableRandom(seed);
    int[] weights = Arrays.stream(limits).map(limit -> limit << random.nextInt(5)).toArray();
    weights[index(Event.CONTINUE)] = Arrays.stream(weights).max().orElseThrow();
    Map<String, Integer> speeds = new HashMap<>();
    ToIntFunction<Step> weight =
        step ->
            weights[index(step.event())]
                * (step.event() == Event.APPEND || step.verb().equals(ModelNetwork.ARRIVES_LATE)
                    ? speeds.computeIfAbsent(step.subject(), _ -> random.nextInt(3) == 0 ? 1 : FAST)
                    : FAST);
    Run run = new Run();
    try {
      for (int count = 0; count < length; count++) {
        List<Step> steps = run.steps();
        if (steps.isEmpty()) {
          break;
        }
        run.take(pick(steps, weight, random));
        run.model.checks.checkState();
      }

      run.finish(random.nextInt());
    } catch (AssertionError | RuntimeException e) {
      throw run.failure(" (seed " + seed + ")", e);
    }
  }

  private static Step pick(List<Step> steps, ToIntFunction<Step> weight, SplittableRandom random) {
    int rest = random.nextInt(steps.stream().mapToInt(weight).sum());
    int index = -1;
    while (rest >= 0) {
      index++;
      rest -= weight.applyAsInt(steps.get(index));
    }
    return steps.get(index);
  }

  private final class Run {
    final JournalModel model = new JournalModel(initial, voters);
    private final int[] left = limits.clone();
    private final List<Step> trace = new ArrayList<>();

    List<Step> steps() {
      List<Step> steps = model.steps();
      steps.removeIf(step -> step.event() != Event.CONTINUE && left[index(step.event())] == 0);
      return steps;
    }

    /** Also delivers the messages to which no fault can happen any more. */
    void take(Step step) {
      trace.add(step);
      occurred.add(step.event());
      if (step.event() != Event.CONTINUE) {
        left[index(step.event())]--;
      }
      step.action().run();
      if (model.network.isBusy()) {
        List<Step> next = steps();
        if (next.size() == 1) {
          take(next.getFirst());
        }
      }
    }

    void finish(int choice) {
      take(
          new Step(
              Event.CONTINUE,
              "nodes " + model.members.majority(choice),
              "close the journal, and the mounts commit the rest",
              () -> model.checks.checkProgress(choice)));
    }

    long fingerprint() {
      return Hashing.farmHashFingerprint64()
          .hashString(model.describe() + Arrays.toString(left), ISO_8859_1)
          .asLong();
    }

    AssertionError failure(String origin, Throwable cause) {
      StringBuilder message =
          new StringBuilder(cause.getMessage() + origin + ", with " + voters + " voters, after:");
      trace.forEach(step -> message.append("\n  ").append(step));
      return new AssertionError(message.toString(), cause);
    }
  }
}
