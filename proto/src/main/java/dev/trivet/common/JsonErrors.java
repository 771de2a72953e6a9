package dev.trivet.common;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Gson has an error's position only in its message, among advice that is meant for programmers. */
public final class JsonErrors {
  private static final Pattern POSITION = Pattern.compile(" at line (\\d+) column (\\d+)");

  private JsonErrors() {}

  /** Returns a phrase to append to a sentence, which is empty if the position is unknown. */
  public static String positionOf(Exception failure) {
    Matcher position = POSITION.matcher(String.valueOf(failure.getMessage()));
    return position.find()
        ? " near line " + position.group(1) + ", column " + position.group(2)
        : "";
  }
}
