package dev.trivet.cli.options;

import dev.trivet.errors.ErrorCode;

/** Lease ids as people write them: hexadecimal, as etcdctl does. */
public final class LeaseIds {
  private static final int RADIX = 16;

  private LeaseIds() {}

  public static long parse(String text) {
    try {
      return Long.parseUnsignedLong(text, RADIX);
    } catch (NumberFormatException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + text + "' is not a lease ID; expected up to 16 hexadecimal digits", e);
    }
  }

  public static String text(long id) {
    return Long.toHexString(id);
  }
}
