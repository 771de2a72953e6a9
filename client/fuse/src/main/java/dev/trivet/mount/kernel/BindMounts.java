package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes and finds bind mounts of volumes, without a request to their file systems. Needs root. */
public final class BindMounts {
  private static final String TYPE_AND_SOURCE = " - " + Mounts.TYPE + " trivet:";
  private static final long MS_REMOUNT = 32;
  private static final long MS_BIND = 4096;
  private static final Map<String, Long> FLAGS =
      Map.of("ro", 1L, "nosuid", 2L, "nodev", 4L, "noexec", 8L);

  /** The mount options that a bind mount can add to those of its source. */
  public static final Set<String> RESTRICTIONS = FLAGS.keySet();

  /**
   * A volume's mount, or a bind mount of it.
   *
   * @param device the same for a mount and its bind mounts
   */
  public record Entry(String volume, String device, Path directory, Set<String> restrictions) {
    /** Its restrictions together with further ones. */
    public Set<String> restrictedBy(Set<String> more) {
      return Stream.concat(restrictions.stream(), more.stream()).collect(Collectors.toSet());
    }
  }

  private BindMounts() {}

  /** The topmost Trivet mount at each directory that has one. */
  public static Map<Path, Entry> table() throws IOException {
    Map<Path, Entry> entries = new HashMap<>();
    for (String line : Mounts.lines(Path.of("/proc/self/mountinfo"))) {
      int separator = line.indexOf(TYPE_AND_SOURCE);
      if (separator > 0) {
        String[] fields = line.split(" ", 7);
        String volume = line.substring(separator + TYPE_AND_SOURCE.length()).split(" ", 2)[0];
        Path directory = Path.of(Mounts.unescape(fields[4]));
        Set<String> restrictions =
            Arrays.stream(fields[5].split(","))
                .filter(RESTRICTIONS::contains)
                .collect(Collectors.toSet());
        entries.put(directory, new Entry(volume, fields[2], directory, restrictions));
      }
    }
    return entries;
  }

  /**
   * Mounts the source at the target as well. A change of options does not propagate to other mount
   * namespaces, so they are set on a temporary mount, from which the target inherits them.
   *
   * @param scratch a path that no other call uses meanwhile
   */
  public static void bind(Entry source, Path target, Set<String> restrictions, Path scratch)
      throws IOException {
    if (source.restrictions().containsAll(restrictions)) {
      mount(source.directory(), target, MS_BIND);
      return;
    }
    long flags = source.restrictedBy(restrictions).stream().mapToLong(FLAGS::get).sum();
    mount(source.directory(), Files.createDirectories(scratch), MS_BIND);
    try {
      mount(scratch, scratch, MS_BIND | MS_REMOUNT | flags);
      mount(scratch, target, MS_BIND);
    } finally {
      remove(scratch);
    }
  }

  /** Detaches a bind mount, also a dead or busy one, and deletes its empty directory. */
  public static void remove(Path target) throws IOException {
    var _ = Libc.require(-Mounts.detach(target), "unmounting " + target);
    Files.deleteIfExists(target);
  }

  private static void mount(Path source, Path target, long flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int result =
          DeviceCalls.mount(
              arena.allocate(Libc.CALL_STATE),
              arena.allocateFrom(source.toString()),
              arena.allocateFrom(target.toString()),
              MemorySegment.NULL,
              flags,
              MemorySegment.NULL);
      var _ = Libc.require(result, "mounting " + source + " at " + target);
    }
  }
}
