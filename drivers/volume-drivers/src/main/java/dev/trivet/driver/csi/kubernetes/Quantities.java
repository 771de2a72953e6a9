package dev.trivet.driver.csi.kubernetes;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads sizes in the notation of Kubernetes, such as 10Gi, 1.5G or 1e9. */
public final class Quantities {
  private static final Pattern FORM =
      Pattern.compile(
          "\\+?((?:\\d{1,40}(?:\\.\\d{0,40})?|\\.\\d{1,40})(?:[eE][-+]?\\d{1,2})?)([KMGTPE]i|[numkMGTPE]|)");

  private Quantities() {}

  /** Rounds up to whole bytes. Returns 0 for the empty text, and -1 unless it is a 63-bit size. */
  public static long bytes(String quantity) {
    Matcher parts = FORM.matcher(quantity);
    if (!parts.matches()) {
      return quantity.isEmpty() ? 0 : -1;
    }
    BigDecimal value = new BigDecimal(parts.group(1));
    String suffix = parts.group(2);
    if (suffix.endsWith("i")) {
      value = value.multiply(BigDecimal.valueOf(1024).pow(" KMGTPE".indexOf(suffix.charAt(0))));
    } else if (!suffix.isEmpty()) {
      value = value.scaleByPowerOfTen(3 * "num kMGTPE".indexOf(suffix) - 9);
    }
    return value.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0
        ? -1
        : value.setScale(0, RoundingMode.CEILING).longValueExact();
  }
}
