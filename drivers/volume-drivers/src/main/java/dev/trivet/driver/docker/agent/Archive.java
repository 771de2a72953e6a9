package dev.trivet.driver.docker.agent;

import dev.trivet.common.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Tar archives for Docker, made by the image's busybox. */
final class Archive {
  private static final String BUSYBOX = "/bin/busybox";

  private Archive() {}

  /**
   * Archives a small directory recursively.
   *
   * @param root the directory that the archive's paths are relative to
   * @throws IOException if busybox is missing or fails to read a file
   */
  static byte[] of(Path root, String directory) throws IOException {
    return tar(List.of("-C", root.toString(), directory));
  }

  /** Writes an archive to a file, with the targets of symbolic links in their place. */
  static void writeFollowingLinks(Path root, List<String> names, Path file) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("-h", "-f", file.toString(), "-C", root.toString()));
    arguments.addAll(names);
    var _ = tar(arguments);
  }

  private static byte[] tar(List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(BUSYBOX, "tar", "-c"));
    command.addAll(arguments);
    return Program.outputOf(command);
  }
}
