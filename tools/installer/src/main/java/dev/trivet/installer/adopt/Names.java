package dev.trivet.installer.adopt;

import java.util.function.Predicate;

/** Makes names for the objects of a stack, and words for a shell. */
final class Names {
  /** Leaves room for the stack's name within swarm's 64 characters. */
  private static final int MAX_CHARS = 32;

  private Names() {}

  /** The end of a text, with only letters, digits and hyphens. */
  static String slug(String text) {
    String all = text.replaceAll("[^A-Za-z0-9]+", "-");
    String end = all.substring(Math.max(0, all.length() - MAX_CHARS)).replaceAll("^-|-$", "");
    return end.isEmpty() ? "data" : end;
  }

  /** The name itself if it is free, or else with the first free number. */
  static String unused(String name, String separator, Predicate<String> isTaken) {
    String candidate = name;
    for (int number = 2; isTaken.test(candidate); number++) {
      candidate = name + separator + number;
    }
    return candidate;
  }

  /** A key of the stack file: the old one if it is free, or else with a suffix. */
  static String newKey(String key, String suffix, Predicate<String> isTaken) {
    return isTaken.test(key) ? unused(key + "-" + suffix, "-", isTaken) : key;
  }

  static String quote(Object word) {
    String text = word.toString();
    return text.matches("[\\w./:=@-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
