package dev.trivet.nio.internal;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Translates the globs of {@link java.nio.file.FileSystem#getPathMatcher}. */
public final class Glob {
  private final String glob;
  private int position;

  private Glob(String glob) {
    this.glob = glob;
  }

  public static Pattern compile(String glob) {
    Glob parser = new Glob(glob);
    StringBuilder regex = new StringBuilder();
    while (parser.position < glob.length()) {
      regex.append(parser.skip('{') ? parser.group() : parser.element());
    }
    return Pattern.compile(regex.toString(), Pattern.DOTALL);
  }

  private String group() {
    StringBuilder regex = new StringBuilder("(?:");
    while (!skip('}')) {
      regex.append(skip(',') ? "|" : element());
    }
    return regex + ")";
  }

  private String element() {
    int next = take();
    return switch (next) {
      case '*' -> skip('*') ? ".*" : "[^/]*";
      case '?' -> "[^/]";
      case '[' -> bracket();
      case '\\' -> literal(take());
      case '{' -> throw error("groups cannot be nested");
      default -> literal(next);
    };
  }

  private String bracket() {
    StringBuilder regex = new StringBuilder(skip('!') ? "(?!/)[^" : "(?!/)[");
    do {
      int next = take();
      if (next == '/' || next == ']') {
        throw error("a bracket expression cannot be empty or contain a slash");
      }
      regex.append(next == '-' ? "-" : literal(next));
    } while (!skip(']'));
    return regex + "]";
  }

  private static String literal(int point) {
    return "\\x{" + Integer.toHexString(point) + "}";
  }

  private boolean skip(char expected) {
    boolean isNext = position < glob.length() && glob.charAt(position) == expected;
    position += isNext ? 1 : 0;
    return isNext;
  }

  private int take() {
    if (position == glob.length()) {
      throw error("unexpected end");
    }
    int point = glob.codePointAt(position);
    position += Character.charCount(point);
    return point;
  }

  private PatternSyntaxException error(String description) {
    return new PatternSyntaxException(description, glob, position - 1);
  }
}
