package dev.trivet.mount;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that identifies the process that serves a mount, until its volume is released. It is only
 * a hint for unmounting: the mount works without it.
 */
final class MountRecord {
  private static final Logger LOG = LoggerFactory.getLogger(MountRecord.class);
  private static final Path DIRECTORY = Path.of("/run/trivet/mounts");
  private static final String OWN_PROCESS = Long.toString(ProcessHandle.current().pid());

  private final Path file;

  MountRecord(Path file) {
    this.file = file;
  }

  static MountRecord of(Path mountpoint) {
    String name = URLEncoder.encode(mountpoint.toString(), StandardCharsets.UTF_8);
    return new MountRecord(DIRECTORY.resolve(name));
  }

  /** Records this process. */
  void write() {
    try {
      Files.createDirectories(DIRECTORY);
      Files.deleteIfExists(endRequest());
      Files.writeString(file, OWN_PROCESS);
    } catch (IOException e) {
      LOG.warn("{} cannot be written: 'trivet umount' will not wait for this mount", file, e);
    }
  }

  /** Does nothing when another process has mounted there since. */
  void remove() {
    try {
      if (Files.exists(file) && Files.readString(file).equals(OWN_PROCESS)) {
        Files.deleteIfExists(endRequest());
        Files.delete(file);
      }
    } catch (IOException e) {
      LOG.warn("{} cannot be removed", file, e);
    }
  }

  /** Asks the serving process to end the mount, although a copy of it is still mounted. */
  void requestEnd() throws IOException {
    Files.write(endRequest(), new byte[0]);
  }

  boolean isEndRequested() {
    return Files.exists(endRequest());
  }

  /** An encoded path never begins with this letter, so the name is no other mount's. */
  private Path endRequest() {
    return file.resolveSibling("e" + file.getFileName());
  }

  /** Whether the recorded process still serves the mount. */
  boolean isServed() throws IOException {
    if (!Files.exists(file)) {
      return false;
    }
    String text = Files.readString(file).strip();
    Optional<ProcessHandle> process =
        text.matches("[0-9]{1,18}") ? ProcessHandle.of(Long.parseLong(text)) : Optional.empty();
    return process.map(ProcessHandle::isAlive).orElse(false);
  }
}
