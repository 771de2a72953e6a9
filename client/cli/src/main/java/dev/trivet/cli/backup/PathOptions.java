package dev.trivet.cli.backup;

import dev.trivet.backup.PathRestore;
import dev.trivet.cli.internal.backup.RepositoryOptions;
import dev.trivet.errors.ErrorCode;
import dev.trivet.settings.OfOneCommand;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for restoring single files and directories. */
final class PathOptions implements OfOneCommand {
  @Option(
      names = "--path",
      paramLabel = "PATH",
      description = "Restore only this file or directory of the volume. May be repeated.")
  private @Nullable List<String> paths;

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description = "Restore the paths below this local directory. Needs no cluster.")
  private @Nullable String directory;

  @Option(names = "--overwrite", description = "With --path: replace files that exist.")
  private boolean overwrites;

  @Option(names = "--skip-existing", description = "With --path: keep files that exist.")
  private boolean skipsExisting;

  /** Empty if whole volumes or buckets are to be restored. */
  List<String> paths() {
    if (paths != null && !paths.isEmpty()) {
      return paths;
    }
    if (directory != null || overwrites || skipsExisting) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--to, --overwrite and --skip-existing need --path; '--path /' is all files of the volume");
    }
    return List.of();
  }

  /** Null if the target is a volume. */
  @Nullable Path directory() {
    if (directory != null && directory.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--to is empty");
    }
    if (directory != null && RepositoryOptions.looksRemote(directory)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--to must be a local directory, but '%s' looks like another machine; if it is local, put ./ before it"
              .formatted(directory));
    }
    return directory == null ? null : Path.of(directory);
  }

  PathRestore.Existing existing() {
    if (overwrites && skipsExisting) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --overwrite or --skip-existing, not both");
    }
    if (overwrites) {
      return PathRestore.Existing.REPLACE;
    }
    return skipsExisting ? PathRestore.Existing.KEEP : PathRestore.Existing.FAIL;
  }
}
