package dev.trivet.client.internal.input;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.RootDirectory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The options {@code uid}, {@code gid} and {@code mode} of a new volume. */
public final class RootOptions {
  private static final long MAX_ID = 0xffff_fffeL;
  private static final int OWNER_BITS = 0700;
  private static final Pattern ID = Pattern.compile("[0-9]{1,10}");
  private static final Pattern MODE = Pattern.compile("(?:0[oO]?)?([0-7]{1,4})");

  private RootOptions() {}

  /**
   * Reads the options that are not null. Returns null if all are.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if one is malformed
   */
  public static @Nullable RootDirectory parse(
      @Nullable String uid, @Nullable String gid, @Nullable String mode) {
    RootDirectory.Builder root = RootDirectory.newBuilder();
    if (uid != null) {
      root.setUid(id("uid", uid.strip()));
    }
    if (gid != null) {
      root.setGid(id("gid", gid.strip()));
    }
    if (mode != null) {
      root.setMode(mode(mode.strip()));
    }
    return uid == null && gid == null && mode == null ? null : root.build();
  }

  /** Names are not accepted, because each container has users of its own. */
  private static int id(String option, String text) {
    if (!ID.matcher(text).matches() || Long.parseLong(text) > MAX_ID) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the " + option + " must be a number from 0 to " + MAX_ID + ", got '" + text + "'");
    }
    return Integer.parseUnsignedInt(text);
  }

  private static int mode(String text) {
    Matcher octal = MODE.matcher(text);
    if (!octal.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the mode must be octal, such as 0770 or 2775 (in YAML, with quotes), got '"
              + text
              + "'");
    }
    int mode = Integer.parseInt(octal.group(1), 8);
    // YAML passes an unquoted 0770 on as 504, which would lock the owner out.
    int decimal = Integer.parseInt(octal.group(1));
    if (!text.startsWith("0") && !allowsOwner(mode) && allowsOwner(decimal)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the mode %s is ambiguous: write 0%s or 0%o (in YAML, with quotes)"
              .formatted(text, text, decimal));
    }
    return mode;
  }

  private static boolean allowsOwner(int mode) {
    return (mode & OWNER_BITS) == OWNER_BITS;
  }
}
