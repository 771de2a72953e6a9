package dev.trivet.chaos.week;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One line of a file of steps, such as {@code gap db 3 +10s}. A step does nothing if it makes no
 * sense at its place, so any lines can be left out.
 *
 * @param pause until the next step; null to wait until everything has settled
 */
public record Step(Kind kind, List<String> arguments, @Nullable Duration pause) {
  private static final String APP = "(db|spared|web|plain)";
  private static final String DATA = "(db|spared|web)";

  /** By its number, or by what it runs when the step begins. */
  private static final String SERVER = "([123]|db|spared|slots|leader)";

  /** The server on which the command runs loses its power after so many seconds. */
  private static final String POWER_CUT = "cut \\d{1,3}";

  private static final String NUMBER = " \\d{1,5}";

  /** The kinds of steps, each with the form of its arguments. */
  public enum Kind {
    DEPLOY(APP + " (same|login|(changed|twice|broken)( (parallel|rollback|limit|two-paths))*)"),
    ROLLBACK(APP),
    SCALE(APP + " \\d"),
    REDEPLOY(APP),
    JOB(""),
    SNAPSHOT(DATA + "( " + POWER_CUT + ")?"),
    BACKUP(""),
    RESTORE(DATA + " (snapshot|backup)( " + POWER_CUT + ")?"),
    CLONE("(" + POWER_CUT + ")?"),
    DRILL("(" + POWER_CUT + ")?"),
    UPGRADE(""),
    PRUNE(SERVER),
    RESTART_DRIVER(SERVER),
    RESTART_DOCKER(SERVER),
    REBOOT(SERVER),
    GAP(SERVER + NUMBER),
    FREEZE(SERVER + NUMBER),
    CUT_ALL(""),
    // These are mistakes. They begin when everything has settled.
    SECOND_REPLICA(""),
    START_FIRST(""),
    REMOVE_DANGLING(""),
    SHRINK_SLOTS(""),
    SHUT_DOWN_ALL(""),
    // These last until END, or until the next step that needs all servers.
    DRAIN(SERVER),
    CUT(SERVER),
    LOSS(SERVER + " \\d\\d?"),
    CLOCK(SERVER + NUMBER),
    FILL(SERVER),
    END(""),
    PLANT(
        "(lost-write|second-writer|foreign-data|old-version|killed-container|silent-status|paused-server)");

    private final String form;

    Kind(String form) {
      this.form = form;
    }

    String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  public Step {
    arguments = List.copyOf(arguments);
    if (!String.join(" ", arguments).matches(kind.form)) {
      throw new IllegalArgumentException(
          "'%s' takes %s, not '%s'"
              .formatted(
                  kind.word(),
                  kind.form.isEmpty() ? "no argument" : kind.form,
                  String.join(" ", arguments)));
    }
  }

  /** Skips empty lines, and comments from a number sign. */
  public static List<Step> parseAll(List<String> lines) {
    return lines.stream()
        .map(line -> line.replaceFirst("#.*", "").strip())
        .filter(line -> !line.isEmpty())
        .map(Step::parse)
        .toList();
  }

  static Step parse(String line) {
    List<String> words = new ArrayList<>(List.of(line.strip().split("\\s+", -1)));
    String first = words.removeFirst();
    Duration pause =
        !words.isEmpty() && words.getLast().matches("\\+\\d{1,5}s")
            ? Duration.ofSeconds(Long.parseLong(words.removeLast().replaceAll("\\D", "")))
            : null;
    Kind kind =
        Stream.of(Kind.values())
            .filter(each -> each.word().equals(first))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("there is no step '" + first + "'"));
    return new Step(kind, words, pause);
  }

  App app() {
    return App.named(arguments.getFirst());
  }

  /** When the power is cut, from the start of the step's command; null for never. */
  @Nullable Duration powerCut() {
    return arguments.contains("cut") ? Duration.ofSeconds(number()) : null;
  }

  int number() {
    return Integer.parseInt(arguments.getLast());
  }

  @Override
  public String toString() {
    return (kind.word() + " " + String.join(" ", arguments)).strip()
        + (pause == null ? "" : " +" + pause.toSeconds() + "s");
  }
}
