package dev.trivet.chaos.week;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the steps of a seed. A shorter plan is the beginning of a longer one. The first 15 steps
 * have each mistake once, and later ones have few.
 */
public final class Plan {
  private static final Set<Step.Kind> LASTING =
      EnumSet.of(Step.Kind.DRAIN, Step.Kind.CUT, Step.Kind.LOSS, Step.Kind.CLOCK, Step.Kind.FILL);

  private final Random random;
  private final List<Supplier<String>> choices = new ArrayList<>();
  private final Deque<String> due = new ArrayDeque<>();
  private final List<List<String>> mistakes =
      new ArrayList<>(
          List.of(
              List.of("second-replica"),
              List.of("start-first"),
              List.of("remove-dangling"),
              List.of("shrink-slots", "cut slots +15s"),
              List.of("shut-down-all")));
  private int count;
  private boolean hasFault;

  private Plan(long seed) {
    // Neighboring seeds would begin with similar numbers.
    random = new Random(new SplittableRandom(seed).nextLong());
    add(
        8,
        () ->
            "deploy "
                + app()
                + " "
                + oneOf("changed", "changed", "changed", "twice", "broken")
                + options());
    add(5, () -> "deploy " + app() + " " + oneOf("same", "login", "login"));
    add(2, () -> "rollback " + app());
    add(2, () -> "scale " + oneOf("db 0", "spared 0", "spared 2", "web 1", "web 4", "plain 2"));
    add(2, () -> "redeploy " + app());
    add(1, () -> "job");
    add(1, () -> "snapshot " + dataApp() + powerCut());
    add(1, () -> "backup");
    add(3, () -> "restore " + dataApp() + " " + oneOf("snapshot", "backup") + powerCut());
    add(2, () -> "clone" + powerCut());
    add(2, () -> "drill" + powerCut());
    add(1, () -> "upgrade");
    add(1, () -> "prune " + server());
    add(2, () -> "restart-driver " + server());
    add(1, () -> "restart-docker " + server());
    add(1, () -> "reboot " + server());
    add(2, () -> "drain " + server());
    add(5, () -> "gap " + server() + " " + oneOf("1", "2", "3", "4", "5", "8", "20", "60"));
    add(1, () -> "loss " + server() + " " + oneOf("2", "5", "10"));
    add(2, () -> "freeze " + server() + " " + oneOf("3", "12", "45"));
    add(3, () -> "cut " + server());
    add(1, () -> "cut-all");
    add(1, () -> "clock " + server() + " " + oneOf("90", "3600", "86400"));
    add(1, () -> "fill " + server());
    List.copyOf(mistakes).forEach(mistake -> add(1, mistake::getFirst));
    Collections.shuffle(mistakes, random);
  }

  public static List<Step> of(long seed, int steps) {
    Plan plan = new Plan(seed);
    return Stream.generate(plan::next).limit(steps).toList();
  }

  private void add(int weight, Supplier<String> step) {
    choices.addAll(Collections.nCopies(weight, step));
  }

  private Step next() {
    if (count++ % 3 == 0 && !mistakes.isEmpty()) {
      due.addAll(mistakes.removeLast());
    }
    Step step = Step.parse(due.isEmpty() ? choose() : due.removeFirst());
    hasFault = LASTING.contains(step.kind()) || (hasFault && step.kind() != Step.Kind.END);
    return step;
  }

  private String choose() {
    String line =
        hasFault && random.nextInt(3) == 0
            ? "end"
            : choices.get(random.nextInt(choices.size())).get();
    return line + oneOf("", "", "", " +0s", " +3s", " +10s");
  }

  private String powerCut() {
    return oneOf("", "", " cut 4", " cut 7", " cut 12");
  }

  private String app() {
    return oneOf("db", "db", "spared", "spared", "spared", "web", "plain");
  }

  private String dataApp() {
    return oneOf("db", "spared", "web");
  }

  private String server() {
    return oneOf("1", "2", "3", "db", "db", "spared", "spared", "leader");
  }

  private String options() {
    return Stream.of(" parallel", " rollback", " limit", " two-paths")
        .filter(_ -> random.nextInt(3) == 0)
        .collect(Collectors.joining());
  }

  private String oneOf(String... words) {
    return words[random.nextInt(words.length)];
  }
}
