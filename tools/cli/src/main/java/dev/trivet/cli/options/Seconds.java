package dev.trivet.cli.options;

import dev.trivet.client.Durations;
import dev.trivet.errors.TrivetException;
import java.math.BigDecimal;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converters for options that count seconds and also accept durations such as 5s or 2m. A plain
 * number may be negative: each command checks its own range.
 */
public final class Seconds {
  private Seconds() {}

  /** For options that allow fractions of a second. */
  public static final class Fractional implements ITypeConverter<Double> {
    @Override
    public Double convert(String text) {
      return parse(text).doubleValue();
    }
  }

  /** For options in whole seconds. */
  public static final class Whole implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return parse(text).longValueExact();
      } catch (ArithmeticException _) {
        throw new TypeConversionException(
            "'" + text + "' is not a whole number of seconds, or is too large");
      }
    }
  }

  private static BigDecimal parse(String text) {
    try {
      return new BigDecimal(text.strip());
    } catch (NumberFormatException _) {
      try {
        return BigDecimal.valueOf(Durations.parse(text).toMillis(), 3);
      } catch (TrivetException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }
}
