package dev.trivet.localio;

import static java.util.Objects.requireNonNull;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes many local changes durable with one {@code syncfs} for each file system.
 *
 * <p>That call is used only where it is known to write everything and to report failures: on ext4,
 * XFS and Btrfs from Linux 5.8 on. On FUSE it succeeds without doing anything. It also waits for
 * the writes of all other programs, so the first few changes do without it. Not thread-safe.
 */
final class DiskSyncs implements AutoCloseable {
  private static final int SINGLE_CHANGES = 16;
  private static final int MAX_DEVICES = 32;
  private static final Set<String> TYPES = Set.of("ext3", "ext4", "xfs", "btrfs");
  private static final Pattern KERNELS = Pattern.compile("(5\\.([89]|\\d\\d)|[6-9]\\.|\\d\\d).*");
  private static final int O_CLOEXEC = 02000000;

  /**
   * A directory on each device; null where {@code syncfs} is not used. The call reports the
   * failures since a descriptor was opened, so that happens before the writes.
   */
  private final Map<Object, @Nullable Disk> disks = new HashMap<>();

  private int changes;

  private record Disk(Path directory, int descriptor) {}

  /** Whether {@link #sync} includes the changes in a directory that follow this call. */
  boolean covers(Path directory) throws IOException {
    if (changes < SINGLE_CHANGES) {
      changes++;
      return false;
    }
    Object device = Files.getAttribute(directory, "unix:dev");
    if (!disks.containsKey(device) && disks.size() < MAX_DEVICES) {
      disks.put(device, isSuitable(directory) ? open(directory) : null);
    }
    return disks.get(device) != null;
  }

  private static boolean isSuitable(Path directory) {
    try {
      return KERNELS.matcher(System.getProperty("os.version", "")).matches()
          && TYPES.contains(Files.getFileStore(directory).type());
    } catch (IOException _) {
      // The mount table lacks the directory, as in a chroot.
      return false;
    }
  }

  private static @Nullable Disk open(Path directory) {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor =
          Libc.call("open", LocalCalls.text(arena, RawPaths.bytesOf(directory)), O_CLOEXEC);
      return descriptor < 0 ? null : new Disk(directory, descriptor);
    }
  }

  void sync() throws IOException {
    for (Disk disk : disks.values()) {
      // Before Linux 5.17, only fsync reports that the file system's own journal has failed.
      if (disk != null
          && (Libc.call("syncfs", disk.descriptor()) < 0
              || Libc.call("fsync", disk.descriptor()) < 0)) {
        throw new FileSystemException(
            disk.directory().toString(), null, "its disk has failed to store the data, or is full");
      }
    }
  }

  /** Makes the names in a directory durable. */
  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      force(channel);
    } catch (AccessDeniedException _) {
      // A directory that may be written but not read cannot be opened.
      var _ = Libc.call("sync");
    }
  }

  /** Some network file systems have no sync for directories, and fail with EINVAL. */
  static void force(FileChannel directory) throws IOException {
    try {
      directory.force(true);
    } catch (IOException e) {
      if (!"Invalid argument".equals(e.getMessage())) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    disks.values().stream()
        .filter(Objects::nonNull)
        .forEach(disk -> Libc.call("close", requireNonNull(disk).descriptor()));
    disks.clear();
  }
}
