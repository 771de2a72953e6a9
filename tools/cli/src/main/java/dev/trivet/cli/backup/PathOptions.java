package dev.trivet.cli.backup;

import dev.trivet.backup.PathRestore;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.Section;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options for restoring single files and directories, and for writing data to a local
 * directory.
 */
final class PathOptions implements CommandScoped {
  @Option(
      names = "--path",
      paramLabel = "PATH",
      description = "Only this path of the volume, or with --to of the bucket. Repeatable.")
  private @Nullable List<String> paths;

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description = "Write files, blobs or keys to this directory. Needs no cluster.")
  private @Nullable String directory;

  @Option(names = "--keys", description = "With --to: write each key's value to a file.")
  private boolean wantsKeys;

  @Option(names = "--overwrite", description = "With --path or --to: replace files that exist.")
  private boolean overwrites;

  @Option(names = "--skip-existing", description = "With --path or --to: keep files that exist.")
  private boolean skipsExisting;

  /** Empty if whole volumes or buckets are to be restored into a cluster. */
  List<String> paths() {
    if (paths != null && !paths.isEmpty()) {
      return paths;
    }
    if (directory == null && (overwrites || skipsExisting)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--overwrite and --skip-existing need --path or --to; '--path /' is all files of the volume");
    }
    return directory == null ? List.of() : List.of("/");
  }

  /** Takes a path as if it had been given. */
  void add(String path) {
    paths = Stream.concat(namedPaths().stream(), Stream.of(path)).toList();
  }

  /** Those of {@link #paths} that the user has given. */
  List<String> namedPaths() {
    return paths == null ? List.of() : paths;
  }

  /** Throws INVALID_ARGUMENT unless the options suit what is restored. */
  void requireSuitable(Section.Kind kind) {
    boolean hasPaths = paths != null && !paths.isEmpty();
    if (wantsKeys && (kind != Section.Kind.CLUSTER || hasPaths || directory == null)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--keys needs --to, and takes no --volume, --bucket or --path");
    }
    if (!wantsKeys && kind == Section.Kind.CLUSTER && !paths().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          hasPaths
              ? "--path needs --volume or --bucket"
              : "--to needs --volume, --bucket or --keys");
    }
    if (kind == Section.Kind.BUCKET && hasPaths && directory == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "single blobs need --to; 'trivet blob cp' then copies them into a bucket");
    }
    if (hasPaths && paths().stream().anyMatch(String::isEmpty)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--path must be a path, but is empty");
    }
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
