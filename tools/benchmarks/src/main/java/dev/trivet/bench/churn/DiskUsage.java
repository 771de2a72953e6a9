package dev.trivet.bench.churn;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The size of the servers' data directories. A file with several hard links in one directory, as in
 * snapshots, counts once. A sparse file counts with its full length.
 *
 * @param bytes of all directories
 * @param largestBytes of the largest directory
 */
record DiskUsage(long bytes, long largestBytes) {
  static DiskUsage of(List<Path> directories) {
    long all = 0;
    long largest = 0;
    for (Path directory : directories) {
      long bytes = sizeBytes(directory);
      all += bytes;
      largest = Math.max(largest, bytes);
    }
    return new DiskUsage(all, largest);
  }

  private static long sizeBytes(Path directory) {
    if (!Files.isDirectory(directory)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(directory + " is not a directory");
    }
    Sum sum = new Sum();
    try {
      Files.walkFileTree(directory, sum);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("cannot read the directory " + directory, e);
    }
    return sum.bytes;
  }

  private static final class Sum extends SimpleFileVisitor<Path> {
    private final Set<Object> counted = new HashSet<>();
    private long bytes;

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      Object key = attributes.fileKey();
      if (attributes.isRegularFile() && (key == null || counted.add(key))) {
        bytes += attributes.size();
      }
      return FileVisitResult.CONTINUE;
    }

    /** The server may have deleted it since the directory was read. */
    @Override
    public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
      if (e instanceof NoSuchFileException) {
        return FileVisitResult.CONTINUE;
      }
      throw e;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException e)
        throws IOException {
      if (e == null || e instanceof NoSuchFileException) {
        return FileVisitResult.CONTINUE;
      }
      throw e;
    }
  }
}
