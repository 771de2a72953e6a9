package dev.trivet.installer.adopt;

import com.google.common.io.CountingOutputStream;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.Program;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.posix.Modes;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures a directory, copies it into a volume, and compares the two. GNU tar reads the directory,
 * because Docker's own archives lack holes, extended attributes and ACLs.
 */
final class VolumeCopy {
  private static final long REPORT_SECONDS = 5;

  // For the estimate of the downtime, on a small server.
  private static final Duration ACTIVE = Duration.ofHours(1);
  private static final long ENTRIES_PER_SECOND = 10_000;
  private static final long BYTES_PER_SECOND = 100 << 20;

  /** TAR_OPTIONS could exclude files, or even remove them. */
  private static final Map<String, String> VARIABLES = Map.of("TAR_OPTIONS", "", "LC_ALL", "C");

  private final TrivetClient client;
  private final Archives archives;
  private final Steps progress;

  /**
   * Of a directory tree, with its root and without sockets.
   *
   * @param activeBytes of the files that have changed lately, and so probably will again
   */
  record Size(long entries, long bytes, long activeBytes) {
    /** The last pass lists everything twice, and reads the files that may have changed. */
    double lastPassSeconds(boolean skipsUnchangedFiles) {
      return (double) entries / ENTRIES_PER_SECOND
          + (double) (skipsUnchangedFiles ? activeBytes : bytes) / BYTES_PER_SECOND;
    }

    @Override
    public String toString() {
      return "%d %s, %s".formatted(entries - 1, entries == 2 ? "file" : "files", mebibytes(bytes));
    }
  }

  VolumeCopy(TrivetClient client, Archives archives, Steps progress) {
    this.client = client;
    this.archives = archives;
    this.progress = progress;
  }

  static void requirePrograms() {
    for (String program : List.of("tar", "find")) {
      if (!Program.run(List.of(program, "--version"), Path.of("/"), VARIABLES)
          .output()
          .contains("GNU " + program)) {
        throw ErrorCode.CHECK_FAILED.exception(
            "GNU " + program + " is not installed, and must read the data");
      }
    }
  }

  /**
   * Measures a directory, which may be in use.
   *
   * @throws TrivetException LOCAL_IO if a part of it cannot be read; CHECK_FAILED if a volume
   *     cannot hold a file's time
   */
  static Size measure(Path directory) {
    try {
      Measurement measurement = new Measurement();
      Files.walkFileTree(directory.toRealPath(), measurement);
      return new Size(measurement.entries, measurement.bytes, measurement.activeBytes);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot read all of %s; run the command as root on its server: %s"
              .formatted(directory, e),
          e);
    }
  }

  /** Estimates the time of the last pass over a directory of this size. */
  static double lastPassSeconds(Archives archives, Path directory, Size size) {
    try {
      return size.lastPassSeconds(archives.skipsUnchangedFiles(directory));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot examine %s: %s".formatted(directory, e.getMessage()), e);
    }
  }

  /** What a directory takes without its holes, and with each hard link counted once. */
  static long storedBytes(Path directory) {
    Program.Result usage = Program.run(List.of("du", "-sk", "."), directory, VARIABLES);
    // It also prints a total, and fails, if the application removes a file meanwhile.
    Matcher total = Pattern.compile("\\d+").matcher(usage.output());
    long bytes = measure(directory).bytes();
    return total.lookingAt() ? Math.min(bytes, Long.parseLong(total.group()) << 10) : bytes;
  }

  private static final class Measurement extends SimpleFileVisitor<Path> {
    long entries;
    long bytes;
    long activeBytes;
    private final Instant activeSince = Instant.now().minus(ACTIVE);

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
      entries++;
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
      if (attributes.isRegularFile()) {
        if (!Files.isReadable(file) && Files.exists(file)) {
          throw new AccessDeniedException(file.toString());
        }
        requireStorableTime(file, attributes.lastModifiedTime());
        bytes += attributes.size();
        activeBytes +=
            attributes.lastModifiedTime().toInstant().isAfter(activeSince) ? attributes.size() : 0;
      }
      entries += attributes.isOther() && isSocket(file) ? 0 : 1;
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
      if (failure instanceof NoSuchFileException) {
        return FileVisitResult.CONTINUE; // The running application has removed it.
      }
      throw failure;
    }

    /** A volume counts nanoseconds in 64 bits, at whose limits the conversion saturates. */
    private static void requireStorableTime(Path file, FileTime time) {
      long nanos = time.to(TimeUnit.NANOSECONDS);
      if (nanos == Long.MAX_VALUE || nanos == Long.MIN_VALUE) {
        throw ErrorCode.CHECK_FAILED.exception(
            "%s is dated %s, and a volume holds only the years 1678 to 2261; correct that with 'touch'"
                .formatted(file, time));
      }
    }

    private static boolean isSocket(Path file) throws IOException {
      int mode = (Integer) Files.getAttribute(file, "unix:mode", LinkOption.NOFOLLOW_LINKS);
      return (mode & Modes.TYPE_BITS) == Modes.SOCKET;
    }
  }

  /** Makes one pass, and returns the bytes that it has sent. */
  long copy(Archives.Mirror mirror, Path directory, boolean isLast) {
    try (var _ =
        report(() -> "read %s of %s".formatted(mebibytes(mirror.readBytes()), directory))) {
      return mirror.copy(isLast);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot copy %s: %s".formatted(directory, e.getMessage()), e);
    }
  }

  /**
   * Reads the volume back, and compares every file's content, type, owner and mode, and the times
   * of regular files.
   *
   * @return the first difference
   */
  Optional<String> compare(Path directory, String volume) {
    Size size = measure(directory);
    progress.say("compare %s with %s".formatted(volume, directory));
    // Tar reports differences on standard output, which nothing reads while it is fed.
    List<String> command =
        List.of("sh", "-c", "exec tar --compare --file=- --numeric-owner --ignore-zeros >&2");
    try (Program tar = Program.start(command, directory, VARIABLES)) {
      long entries;
      try (CountingOutputStream archive = new CountingOutputStream(tar.input());
          var _ = report(() -> "compared " + mebibytes(archive.getCount()))) {
        entries = archives.exportVolume(client, volume, archive);
      }
      if (tar.awaitExit() != 0) {
        return Optional.of(tar.errors().lines().findFirst().orElse("tar failed"));
      }
      return entries == size.entries()
          ? Optional.empty()
          : Optional.of(
              "the volume has %d files, and the directory %d"
                  .formatted(entries - 1, size.entries() - 1));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot compare %s: %s".formatted(directory, e.getMessage()), e);
    }
  }

  /** Reports until it is closed. */
  private ScheduledExecutorService report(Supplier<String> line) {
    ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("copy-progress").factory());
    var _ =
        timer.scheduleWithFixedDelay(
            () -> progress.say(line.get()), REPORT_SECONDS, REPORT_SECONDS, TimeUnit.SECONDS);
    return timer;
  }

  static String mebibytes(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
  }
}
