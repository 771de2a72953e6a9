package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The kernel's table of mounts, as far as Trivet is concerned. Needs root. */
public final class Mounts {
  /** File system type in {@code /proc/self/mountinfo}. */
  public static final String TYPE = "fuse.trivet";

  /** ID PARENT MAJOR:MINOR ROOT DIRECTORY OPTIONS [TAG...] - TYPE SOURCE SUPER-OPTIONS. */
  private static final Path TABLE = Path.of("/proc/self/mountinfo");

  private static final int O_CLOEXEC = 0x80000;
  private static final int O_PATH = 0x200000;
  private static final int MNT_FORCE = 1;
  private static final int MNT_DETACH = 2;

  private Mounts() {}

  /** Directories with a Trivet mount at or below {@code root}, the latest mount first. */
  public static List<Path> below(Path root) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String line : lines(TABLE)) {
      int separator = line.indexOf(" - ");
      if (separator > 0 && line.startsWith(TYPE + " ", separator + 3)) {
        Path directory = Path.of(unescape(line.split(" ", 6)[4]));
        if (directory.startsWith(root)) {
          found.addFirst(directory);
        }
      }
    }
    return List.copyOf(found);
  }

  /**
   * The device number of the topmost file system that is mounted at a directory, of any type. Null
   * if there is none.
   *
   * @param directory the canonical path, without symbolic links
   */
  public static @Nullable String deviceAt(Path directory) throws IOException {
    String device = null;
    for (String line : lines(TABLE)) {
      String[] fields = line.split(" ", 6);
      if (unescape(fields[4]).equals(directory.toString())) {
        device = fields[2];
      }
    }
    return device;
  }

  /**
   * Detaches a Trivet mount whose process is gone, where every access fails with "transport
   * endpoint is not connected". Does nothing if there is no such mount.
   *
   * @param directory the mount point, which may be reached through symbolic links
   */
  public static void detachDead(Path directory) throws IOException {
    Path place = realPlace(directory.toAbsolutePath());
    if (below(place).contains(place) && isDead(place)) {
      int errno = detach(place);
      if (errno != 0) {
        throw new IOException("cannot detach the dead mount " + place + ": errno " + errno);
      }
    }
  }

  /**
   * The canonical path of a directory, resolved without accessing the directory, which may be dead.
   */
  private static Path realPlace(Path directory) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Libc.CALL_STATE);
      int place =
          DeviceCalls.open(state, arena.allocateFrom(directory.toString()), O_PATH | O_CLOEXEC);
      if (place < 0) {
        return directory;
      }
      try {
        return Files.readSymbolicLink(Path.of("/proc/self/fd/" + place));
      } finally {
        var _ = DeviceCalls.close(state, place);
      }
    }
  }

  /** Whether a directory is a dead mount. A live mount gets a request, so this may block. */
  private static boolean isDead(Path directory) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Libc.CALL_STATE);
      int opened = DeviceCalls.open(state, arena.allocateFrom(directory.toString()), O_CLOEXEC);
      if (opened >= 0) {
        var _ = DeviceCalls.close(state, opened);
      }
      return opened == -Errno.ENOTCONN;
    }
  }

  /** Unmounts if nothing uses it; returns 0 or the errno (EBUSY, EINVAL when not mounted). */
  public static int unmount(Path directory) {
    return unmount(directory, 0);
  }

  /** Detaches the mount at once (a lazy unmount). It ends when its last user does. */
  public static int detach(Path directory) {
    return unmount(directory, MNT_DETACH);
  }

  /** Aborts the kernel's connection. Programs that still use the mount get errors from now on. */
  static int abort(Path directory) {
    return unmount(directory, MNT_FORCE);
  }

  /**
   * Ends a mount that was never usable; programs that tried get errors. Runs on the calling thread:
   * there is nothing to write back, and the failure may have been to start a thread.
   */
  static void abandon(Path directory) {
    if (unmountHere(directory, MNT_FORCE) != 0) {
      var _ = unmountHere(directory, MNT_DETACH);
    }
  }

  /**
   * Runs on a separate platform thread. The kernel may write back during the unmount, and those
   * requests are served by virtual threads, which must not lack a carrier.
   */
  private static int unmount(Path directory, int flags) {
    int[] result = {Errno.EINTR};
    Thread thread =
        Thread.ofPlatform()
            .name("trivet-unmount")
            .start(() -> result[0] = unmountHere(directory, flags));
    try {
      thread.join();
      return result[0];
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Errno.EINTR;
    }
  }

  private static int unmountHere(Path directory, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return -DeviceCalls.umount2(
          arena.allocate(Libc.CALL_STATE), arena.allocateFrom(directory.toString()), flags);
    }
  }

  /** Other programs' mount points may contain any bytes, carriage returns included. */
  static List<String> lines(Path table) throws IOException {
    return List.of(new String(Files.readAllBytes(table), StandardCharsets.UTF_8).split("\n"));
  }

  /** The table writes space, tab, newline and backslash as octal escapes. */
  static String unescape(String text) {
    return text.replace("\\040", " ")
        .replace("\\011", "\t")
        .replace("\\012", "\n")
        .replace("\\134", "\\");
  }
}
