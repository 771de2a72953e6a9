package dev.trivet.cli.volume;

import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.internal.input.RootOptions;
import dev.trivet.proto.files.RootDirectory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The owner and mode of a new volume's root directory. */
final class RootDirectoryOptions implements CommandScoped {
  @Option(
      names = "--uid",
      paramLabel = "ID",
      description = "The numeric user that owns its root directory (default: 0).")
  private @Nullable String uid;

  @Option(
      names = "--gid",
      paramLabel = "ID",
      description = "The numeric group of its root directory (default: 0).")
  private @Nullable String gid;

  @Option(
      names = "--mode",
      paramLabel = "OCTAL",
      description = "The permissions of its root directory (default: 0755).")
  private @Nullable String mode;

  /** Null if no option is given. */
  @Nullable RootDirectory parse() {
    return RootOptions.parse(uid, gid, mode);
  }
}
