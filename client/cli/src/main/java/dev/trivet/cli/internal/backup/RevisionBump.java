package dev.trivet.cli.internal.backup;

import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.settings.OfOneCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option of the commands that continue from an earlier state of the keys. */
public final class RevisionBump implements OfOneCommand {
  public static final long MAX_COUNT = 1_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "COUNT",
      description = "Skip this many revisions of the keys, and compact their history.")
  private @Nullable Long count;

  /** 0 if the option is absent. Throws INVALID_ARGUMENT if it is out of range. */
  public long count() {
    if (count == null) {
      return 0;
    }
    if (count < 0 || count > MAX_COUNT) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--bump-revision is %d; it must be 0 to %d".formatted(count, MAX_COUNT));
    }
    return count;
  }

  /**
   * Says that numbers will be used twice, unless the option has settled that. It is not the
   * default, because releases have promised that a restore keeps the revisions and their history.
   */
  public void warnIfAbsent(Output output) {
    if (count == null) {
      output.hint(
          "warning: without --bump-revision, the revisions and lock tokens that were issued after"
              + " this state was saved are issued again. Restart the clients that watch keys, and"
              + " reset whatever compares lock tokens");
    }
  }
}
