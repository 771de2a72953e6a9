package dev.trivet.launch;

import dev.trivet.cli.options.Quantities;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads {@code --disk-reserve}, which is a size or a percentage of the data directory's disk. */
final class DiskReserve {
  private static final Pattern PERCENTAGE = Pattern.compile("([0-9]{1,2}(\\.[0-9]{1,9})?) *%");

  private DiskReserve() {}

  /** Returns the reserve for a data directory, which need not exist yet. */
  static long bytes(String text, Path directory, Consumer<String> warnings) {
    if (!text.contains("%")) {
      return Quantities.size("--disk-reserve", text, warnings);
    }
    Matcher percentage = PERCENTAGE.matcher(text.strip());
    if (!percentage.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--disk-reserve must be at least 0% and below 100%, got '" + text + "'");
    }
    long total = diskBytes(directory.toAbsolutePath());
    if (total == 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot measure the disk of " + directory + ": give --disk-reserve as a size");
    }
    return (long) (total * Double.parseDouble(percentage.group(1)) / 100);
  }

  private static long diskBytes(Path path) {
    Path parent = path.getParent();
    return parent == null || Files.exists(path) ? path.toFile().getTotalSpace() : diskBytes(parent);
  }
}
