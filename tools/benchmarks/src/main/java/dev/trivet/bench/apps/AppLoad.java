package dev.trivet.bench.apps;

import dev.trivet.errors.ErrorCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * What {@link AppBench} measures.
 *
 * @param mounts one directory, as each of up to three mounts of its file system shows it
 * @param database the directory that holds MariaDB's files
 * @param rows the names of rows or programs; empty for all
 * @param warmUp how long all chosen rows together run before the measurement
 * @param duration of each row
 * @param clients how many visitors send requests at a time
 * @param keepsFiles whether the programs' files stay after the run
 */
public record AppLoad(
    List<Path> mounts,
    Path database,
    List<String> rows,
    Duration warmUp,
    Duration duration,
    int clients,
    boolean keepsFiles) {
  static final int REPLICAS = 3;
  private static final int MAX_CLIENTS = 100;

  public AppLoad {
    mounts = List.copyOf(mounts);
    rows = List.copyOf(rows);
    if (mounts.isEmpty() || mounts.size() > REPLICAS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "name 1 to %d directories, not %d".formatted(REPLICAS, mounts.size()));
    }
    if (duration.toMillis() < 1 || warmUp.isNegative() || clients < 1 || clients > MAX_CLIENTS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--seconds must be positive, --warm-up at least 0 and --clients 1 to " + MAX_CLIENTS);
    }
    for (Path directory : Stream.concat(mounts.stream(), Stream.of(database)).toList()) {
      if (!Files.isDirectory(directory)) {
        throw ErrorCode.NOT_A_DIRECTORY.exception(directory + " is not a directory");
      }
    }
  }
}
