package dev.trivet.chaos.workload.ledger;

import static dev.trivet.chaos.workload.ledger.FileWriters.APPENDED;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Compares a directory with the writes that {@link FileWriters} had acknowledged. */
final class FileGuarantees {
  private FileGuarantees() {}

  /**
   * Returns a line for each violated guarantee.
   *
   * @param acknowledged names of the files and lines that the file system confirmed as stored
   */
  static List<String> broken(Path directory, Collection<String> acknowledged) throws IOException {
    Path appended = directory.resolve(APPENDED);
    Set<String> lines =
        Files.exists(appended) ? Set.copyOf(Files.readAllLines(appended)) : Set.of();
    List<String> broken = new ArrayList<>(torn(directory));
    for (String name : acknowledged) {
      if (name.startsWith(APPENDED)) {
        if (!lines.contains(name)) {
          broken.add("appended and fsynced line " + name + " is lost");
        }
      } else if (!Files.exists(FileWriters.file(directory, name))) {
        broken.add("fsynced file " + name + " is lost");
      }
    }
    return broken;
  }

  /** A file under its final name must be complete, whether or not its write was acknowledged. */
  private static List<String> torn(Path directory) throws IOException {
    List<String> broken = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(FileWriters.DRAFT) || name.equals(APPENDED)) {
          continue;
        }
        String content = Files.readString(file);
        String written = content.lines().findFirst().orElse("");
        if (!file.equals(FileWriters.file(directory, written))
            || !content.equals(FileWriters.content(written))) {
          broken.add("renamed file " + name + " is not whole");
        }
      }
    }
    return broken;
  }
}
