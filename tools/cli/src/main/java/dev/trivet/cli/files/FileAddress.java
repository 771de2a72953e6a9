package dev.trivet.cli.files;

import dev.trivet.errors.ErrorCode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An argument of the form {@code VOLUME[@SNAPSHOT]:PATH}. The path starts with a slash. */
record FileAddress(String volume, String path) {
  private static final Pattern FORM = Pattern.compile("([^:/]+):?/*(.*)", Pattern.DOTALL);

  /** As for scp, a colon after a slash is part of a local name. */
  static boolean isRemote(String argument) {
    return argument.matches("(?s)[^:/]+:.*");
  }

  /** Also accepts {@code VOLUME/PATH}, and a volume alone for its root. */
  static FileAddress parse(String argument) {
    Matcher parts = FORM.matcher(argument);
    if (!parts.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "name a file as VOLUME:PATH, got '" + argument + "'");
    }
    return new FileAddress(parts.group(1).strip(), "/" + parts.group(2));
  }
}
