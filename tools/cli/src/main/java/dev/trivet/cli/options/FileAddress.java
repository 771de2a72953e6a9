package dev.trivet.cli.options;

import dev.trivet.errors.ErrorCode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An argument of the form {@code VOLUME[@SNAPSHOT]:PATH}. The path starts with a slash. */
public record FileAddress(String volume, String path) {
  /** A time in place of the snapshot has colons of its own. */
  private static final Pattern FORM =
      Pattern.compile(
          "([^:/]+@\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d(?::\\d\\d)?(?:Z|[+-]\\d\\d:\\d\\d)?(?=$|[:/])|[^:/]+):?/*(.*)",
          Pattern.DOTALL);

  /** As for scp, a colon after a slash is part of a local name. */
  public static boolean isRemote(String argument) {
    return argument.matches("(?s)[^:/]+:.*");
  }

  /** Also accepts {@code VOLUME/PATH}, and a volume alone for its root. */
  public static FileAddress parse(String argument) {
    Matcher parts = FORM.matcher(argument);
    if (!parts.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "name a file as VOLUME:PATH, got '" + argument + "'");
    }
    return new FileAddress(parts.group(1).strip(), "/" + parts.group(2));
  }

  /** The volume's own name. */
  public String name() {
    return volume.split("@", 2)[0];
  }

  /** What follows the {@code @}; empty for the volume as it is now. */
  public String state() {
    return volume.contains("@") ? volume.split("@", 2)[1] : "";
  }
}
