package dev.trivet.client;

import dev.trivet.errors.ErrorCode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Numbers of bytes as people write them. */
public final class ByteSize {
  private static final String UNITS = "kmgtp";
  private static final int UNIT_SHIFT = 10;
  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,19}(\\.[0-9]{1,19})?) *(?:([kmgtp])i?)?b?");

  private ByteSize() {}

  /**
   * Reads a number of bytes. Every unit is a power of 1,024, so 10g, 10GB, 10Gi and 10GiB are the
   * same size. A part of a byte is rounded up.
   *
   * @param text a number with an optional unit k, m, g, t or p, in either case; the number may have
   *     a fraction if it has a unit
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if it has another form, or is above
   *     2^63-1
   */
  public static long parse(String text) {
    Matcher size = SIZE.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!size.matches() || (size.group(2) != null && size.group(3) == null)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'"
              + text
              + "' is not a size: write bytes, or a number and one of k, m, g, t, p, as in 1.5g or 10GiB");
    }
    int power = size.group(3) == null ? 0 : UNITS.indexOf(size.group(3)) + 1;
    try {
      return new BigDecimal(size.group(1))
          .multiply(BigDecimal.valueOf(1L << (UNIT_SHIFT * power)))
          .setScale(0, RoundingMode.CEILING)
          .longValueExact();
    } catch (ArithmeticException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + text + "' is above " + Long.MAX_VALUE + " bytes", e);
    }
  }

  /** Writes a number of bytes for people, rounded, such as "512 B", "1.5 MiB" or "120 GiB". */
  public static String format(long bytes) {
    double value = (double) bytes;
    int power = 0;
    for (; value >= 1 << UNIT_SHIFT && power < UNITS.length(); power++) {
      value /= 1 << UNIT_SHIFT;
    }
    BigDecimal rounded =
        BigDecimal.valueOf(value).setScale(value < 100 ? 1 : 0, RoundingMode.HALF_UP);
    String prefix = power == 0 ? "" : Character.toUpperCase(UNITS.charAt(power - 1)) + "i";
    return rounded.stripTrailingZeros().toPlainString() + " " + prefix + "B";
  }
}
