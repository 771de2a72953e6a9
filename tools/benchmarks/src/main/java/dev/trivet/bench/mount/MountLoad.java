package dev.trivet.bench.mount;

import dev.trivet.errors.ErrorCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * What to measure.
 *
 * @param duration of each row that runs for a time; some rows run for a multiple of it
 * @param fileMebibytes the size of the large file
 * @param files in the tree, and in the large directory
 * @param dropsCaches whether to drop the whole machine's caches before each cold row
 * @param scales whether to run the rows at a tenth of the sizes first
 * @param pids the processes whose CPU time is reported
 */
public record MountLoad(
    Path directory,
    Set<Row> rows,
    Duration duration,
    long fileMebibytes,
    int files,
    boolean dropsCaches,
    boolean scales,
    List<Long> pids) {

  public MountLoad {
    rows = Set.copyOf(rows);
    pids = pids.stream().distinct().toList();
    int least = scales ? 10 : 1;
    if (duration.toMillis() < 1 || fileMebibytes < least || files < least) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--seconds must be positive, --size at least "
              + least
              + " MiB and --files at least "
              + least);
    }
    if (!Files.isDirectory(directory)) {
      throw ErrorCode.NOT_A_DIRECTORY.exception(directory + " is not a directory");
    }
  }
}
