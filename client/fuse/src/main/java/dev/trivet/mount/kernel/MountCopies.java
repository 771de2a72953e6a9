package dev.trivet.mount.kernel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds out from {@code /proc} whether a container has a bind mount of a mount. */
public final class MountCopies {
  private static final Path PROC = Path.of("/proc");

  private MountCopies() {}

  /**
   * Whether any process may have the device mounted at another place than its own directory. Always
   * true unless this process can see the Docker daemon or the whole machine.
   */
  public static boolean mayExist(String device, Path directory) {
    // The directory may be visible under a prefix, as in a container with the host's root at /host.
    String own = directory.toString();
    boolean seesHost = false;
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (Path process : processes) {
        try {
          String name = Files.readString(process.resolve("comm"), ISO_8859_1).strip();
          seesHost |= name.equals("dockerd") || name.equals("kthreadd");
          if (hasCopy(process, device, own)) {
            return true;
          }
        } catch (IOException _) {
          // The process has ended.
        }
      }
    } catch (IOException _) {
      return true;
    }
    return !seesHost;
  }

  private static boolean hasCopy(Path process, String device, String own) throws IOException {
    for (String line : Mounts.lines(process.resolve("mountinfo"))) {
      String[] fields = line.split(" ", 6);
      if (fields.length == 6 && fields[2].equals(device)) {
        if (!Mounts.unescape(fields[4]).endsWith(own)) {
          return true;
        }
      }
    }
    return false;
  }
}
