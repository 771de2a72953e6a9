package dev.trivet.cli.options;

import java.math.BigDecimal;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts numbers and truth values as people type them, in place of picocli's converters. */
public final class TypedValues {
  /**
   * Digits, also in groups of three, or a power of ten. "1.000" is ambiguous and not among them.
   */
  private static final String WHOLE =
      "[+-]?([0-9]+|[1-9][0-9]{0,2}([,_][0-9]{3})+|[0-9]+(\\.[0-9]+)?[eE]\\+?[0-9]{1,4})";

  private TypedValues() {}

  /** Applies to the command and to the subcommands that it has now. */
  public static CommandLine register(CommandLine command) {
    return command
        .registerConverter(int.class, TypedValues::wholeInt)
        .registerConverter(Integer.class, TypedValues::wholeInt)
        .registerConverter(long.class, TypedValues::wholeLong)
        .registerConverter(Long.class, TypedValues::wholeLong)
        .registerConverter(double.class, TypedValues::decimal)
        .registerConverter(Double.class, TypedValues::decimal)
        .registerConverter(boolean.class, TypedValues::truth)
        .registerConverter(Boolean.class, TypedValues::truth);
  }

  /** A number of hours, such as 24 or 24h. */
  public static final class Hours extends Periods {
    public Hours() {
      super("h|hours?");
    }
  }

  /** A number of days, such as 7 or 7d. */
  public static final class Days extends Periods {
    public Days() {
      super("d|days?");
    }
  }

  /** A number of weeks, such as 4 or 4w. */
  public static final class Weeks extends Periods {
    public Weeks() {
      super("w|weeks?");
    }
  }

  /** A number of months, such as 12 or 12m. */
  public static final class Months extends Periods {
    public Months() {
      super("mo?|months?");
    }
  }

  /** A count of periods, which may be followed by that period's unit but by no other. */
  public abstract static class Periods implements ITypeConverter<Integer> {
    private final String units;

    private Periods(String units) {
      this.units = units;
    }

    @Override
    public Integer convert(String text) {
      return wholeInt(text.strip().replaceFirst("(?i)(?<=[0-9]) *(" + units + ")$", ""));
    }
  }

  private static int wholeInt(String text) {
    return (int) whole(text, Integer.MIN_VALUE, Integer.MAX_VALUE);
  }

  private static long wholeLong(String text) {
    return whole(text, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private static long whole(String text, long min, long max) {
    String plain = text.strip();
    BigDecimal number = plain.matches(WHOLE) ? new BigDecimal(plain.replaceAll("[,_]", "")) : null;
    if (number == null || number.stripTrailingZeros().scale() > 0) {
      throw new TypeConversionException("'" + plain + "' is not a whole number");
    }
    if (number.compareTo(BigDecimal.valueOf(min)) < 0
        || number.compareTo(BigDecimal.valueOf(max)) > 0) {
      throw new TypeConversionException("'" + plain + "' is out of range");
    }
    return number.longValueExact();
  }

  private static double decimal(String text) {
    try {
      return new BigDecimal(text.strip()).doubleValue();
    } catch (NumberFormatException _) {
      throw new TypeConversionException("'" + text.strip() + "' is not a number such as 2 or 0.5");
    }
  }

  private static boolean truth(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "y", "on", "1" -> true;
      case "false", "no", "n", "off", "0" -> false;
      default -> throw new TypeConversionException("'" + text + "' is neither true nor false");
    };
  }
}
