package dev.trivet.mount.caches;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A version of Linux, for the differences that the FUSE protocol does not announce. */
public record KernelVersion(int major, int minor) {
  /** A system property with which tests make new mounts behave as on an older kernel. */
  public static final String PROPERTY = "trivet.mount.linux";

  private static final Pattern START = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");

  public static KernelVersion running() {
    return parse(System.getProperty(PROPERTY, System.getProperty("os.version", "")));
  }

  /** A release that cannot be parsed counts as the oldest. */
  static KernelVersion parse(String release) {
    Matcher start = START.matcher(release);
    return start.lookingAt()
        ? new KernelVersion(Integer.parseInt(start.group(1)), Integer.parseInt(start.group(2)))
        : new KernelVersion(0, 0);
  }

  public boolean isAtLeast(int otherMajor, int otherMinor) {
    return major > otherMajor || (major == otherMajor && minor >= otherMinor);
  }
}
