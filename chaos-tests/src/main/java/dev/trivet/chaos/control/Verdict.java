package dev.trivet.chaos.control;

import dev.trivet.common.CheckedJvms;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The last lines and the exit code of a chaos program. */
public final class Verdict {
  private static final int BROKEN = 7;
  private static final int LINES_SHOWN = 20;

  private Verdict() {}

  /** Exits with code 0 if every guarantee and assertion held, and with 7 otherwise. */
  public static void end(List<String> violations) throws IOException {
    List<String> broken = new ArrayList<>(CheckedJvms.takeFailures());
    broken.addAll(violations);
    broken.stream().limit(LINES_SHOWN).forEach(line -> System.out.println("BROKEN " + line));
    if (broken.size() > LINES_SHOWN) {
      System.out.println("BROKEN and " + (broken.size() - LINES_SHOWN) + " more");
    }
    System.out.println(broken.isEmpty() ? "KEPT" : "BROKEN");
    System.exit(broken.isEmpty() ? 0 : BROKEN);
  }
}
