package dev.trivet.cli.backup;

import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import picocli.CommandLine.Option;

/** The option of the commands that continue from an earlier state of the keys. */
public final class RevisionBump implements CommandScoped {
  private static final long MAX_COUNT = 1_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "COUNT",
      description = "Skip this many more revisions of the keys, for a clock that is behind.")
  private long count;

  /** 0 if the option is absent. Throws INVALID_ARGUMENT if it is out of range. */
  public long count() {

    if (count < 0 || count > MAX_COUNT) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--bump-revision is %d; it must be 0 to %d".formatted(count, MAX_COUNT));
    }
    return count;
  }
}
