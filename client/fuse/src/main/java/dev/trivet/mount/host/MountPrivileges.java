package dev.trivet.mount.host;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks whether this process can mount a volume. In a container, being root is not enough. */
public final class MountPrivileges {
  private static final Path FUSE = Path.of("/dev/fuse");
  private static final String CAPABILITIES = "CapEff:";
  private static final long CAP_SYS_ADMIN = 1L << 21;

  private MountPrivileges() {}

  /** Why this process cannot mount, or an empty string if it can. */
  public static String obstacle() throws IOException {
    if (!Files.exists(FUSE)) {
      return FUSE + " does not exist (run 'modprobe fuse')";
    }
    if (!Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
      return "mounting needs root";
    }
    if (lacksSysAdmin()) {
      return "mounting needs the capability CAP_SYS_ADMIN";
    }
    try {
      FileChannel.open(FUSE, READ, WRITE).close();
      return "";
    } catch (IOException e) {
      return "cannot open " + e.getMessage();
    }
  }

  private static boolean lacksSysAdmin() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/status"), ISO_8859_1).stream()
        .filter(line -> line.startsWith(CAPABILITIES))
        .map(line -> line.substring(CAPABILITIES.length()).strip())
        .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) & CAP_SYS_ADMIN) == 0);
  }
}
