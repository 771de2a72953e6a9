package dev.trivet.cli.objects;

import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.transfer.ResumableUpload;
import picocli.CommandLine.Option;

/** The option {@code --part-size}. */
final class PartSizeOption {
  private static final long MAX_BYTES = 5L << 30;

  @Option(
      names = "--part-size",
      paramLabel = "SIZE",
      defaultValue = "64m",
      description =
          "Upload larger files in resumable parts of this size (default: ${DEFAULT-VALUE}).")
  private String size = "";

  long bytes(Output output) {
    long bytes = Quantities.size("--part-size", size, output::hint);
    if (bytes < ResumableUpload.MIN_PART_BYTES || bytes > MAX_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--part-size must be from 5MiB to 5GiB, got '" + size + "'");
    }
    return bytes;
  }
}
