package dev.trivet.installer.copy;

import dev.trivet.errors.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a copy may do that it cannot by default.
 *
 * @param isOutbound whether it may connect to the servers and the outside
 * @param keepsLabels whether it keeps the labels and variables by which a proxy routes
 * @param binds the servers' paths that it mounts as the stack does
 * @param networks the stack's networks that it joins, in place of a copy of them
 */
public record Openings(
    boolean isOutbound,
    boolean keepsLabels,
    boolean isBackedUp,
    Set<String> binds,
    Set<String> networks,
    List<Port> ports) {
  public static final Openings NONE =
      new Openings(false, false, false, Set.of(), Set.of(), List.of());

  /** A TCP port of this manager that leads to a port of a service. */
  public record Port(int published, String service, int target) {
    private static final Pattern FORM =
        Pattern.compile("([1-9]\\d{0,4}):([\\w-]+):([1-9]\\d{0,4})");

    /** Throws INVALID_ARGUMENT unless the text is PORT:SERVICE:PORT. */
    public static Port parse(String text) {
      Matcher parts = FORM.matcher(text.strip());
      if (!parts.matches()
          || Math.max(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(3)))
              > 65_535) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "--publish takes PORT:SERVICE:PORT, as in 8080:web:80, but got '" + text + "'");
      }
      return new Port(
          Integer.parseInt(parts.group(1)), parts.group(2), Integer.parseInt(parts.group(3)));
    }
  }
}
