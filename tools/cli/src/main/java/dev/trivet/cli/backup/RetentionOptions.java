package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Retention;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say which backups a prune keeps. */
public final class RetentionOptions implements CommandScoped {
  @Option(
      names = {"--keep-last", "--keep"},
      paramLabel = "N",
      description = "Keep the last N backups.")
  private @Nullable Integer last;

  @Option(
      names = "--keep-hourly",
      paramLabel = "N",
      description = "Keep one backup for each of N hours.")
  private @Nullable Integer hourly;

  @Option(
      names = "--keep-daily",
      paramLabel = "N",
      description = "Keep one backup for each of N days.")
  private @Nullable Integer daily;

  @Option(
      names = "--keep-weekly",
      paramLabel = "N",
      description = "Keep one backup for each of N weeks.")
  private @Nullable Integer weekly;

  @Option(
      names = "--keep-monthly",
      paramLabel = "N",
      description = "Keep one backup for each of N months.")
  private @Nullable Integer monthly;

  public Retention retention() {
    return new Retention(count(last), count(hourly), count(daily), count(weekly), count(monthly));
  }

  /** For a command that keeps the rules that are left out, so that 0 must end one. */
  public void dropZeros() {
    last = unlessZero(last);
    hourly = unlessZero(hourly);
    daily = unlessZero(daily);
    weekly = unlessZero(weekly);
    monthly = unlessZero(monthly);
  }

  private static @Nullable Integer unlessZero(@Nullable Integer given) {
    return given == null || given == 0 ? null : given;
  }

  /** The same options, for another command. */
  public List<String> arguments() {
    return Stream.of(
            "--keep-last=" + count(last),
            "--keep-hourly=" + count(hourly),
            "--keep-daily=" + count(daily),
            "--keep-weekly=" + count(weekly),
            "--keep-monthly=" + count(monthly))
        .filter(option -> !option.endsWith("=0"))
        .toList();
  }

  private static int count(@Nullable Integer given) {
    if (given != null && given < 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a --keep option must be at least 1, got " + given);
    }
    return given == null ? 0 : given;
  }
}
