package dev.trivet.bench.site;

import dev.trivet.errors.ErrorCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * What {@link SiteBench} measures.
 *
 * @param mounts one directory, as each mount of its file system shows it
 * @param rows the names of the rows; empty for all
 * @param warmUp how long all chosen rows together run before the measurement
 * @param duration of each row
 * @param clients how many requests run at a time
 * @param pids the processes whose CPU time is reported
 */
public record SiteLoad(
    List<Path> mounts,
    List<String> rows,
    Duration warmUp,
    Duration duration,
    int clients,
    List<Long> pids) {
  private static final int MAX_CLIENTS = 1000;

  public SiteLoad {
    mounts = List.copyOf(mounts);
    rows = List.copyOf(rows);
    pids = pids.stream().distinct().toList();
    if (mounts.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("name at least one directory");
    }
    if (duration.toMillis() < 1 || warmUp.isNegative() || clients < 1 || clients > MAX_CLIENTS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--seconds must be positive, --warm-up at least 0 and --clients 1 to " + MAX_CLIENTS);
    }
    for (Path mount : mounts) {
      if (!Files.isDirectory(mount)) {
        throw ErrorCode.NOT_A_DIRECTORY.exception(mount + " is not a directory");
      }
    }
  }
}
