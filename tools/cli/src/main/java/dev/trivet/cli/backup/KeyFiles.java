package dev.trivet.cli.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Temporary files for options that name keys. They are private, and if possible not on a disk. */
public final class KeyFiles implements AutoCloseable {
  private final List<Path> files = new ArrayList<>();

  /** Takes the content of each file by the name of its option, and returns the options. */
  public List<String> optionsFor(Map<String, String> contents) {
    Path memory = Path.of("/dev/shm");
    Path directory =
        Files.isWritable(memory) ? memory : Path.of(System.getProperty("java.io.tmpdir"));
    List<String> options = new ArrayList<>();
    try {
      for (Map.Entry<String, String> each : contents.entrySet()) {
        files.add(Files.createTempFile(directory, "trivet", ".key"));
        options.add(
            "--" + each.getKey() + "=" + Files.writeString(files.getLast(), each.getValue()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return options;
  }

  @Override
  public void close() {
    try {
      for (Path file : files) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
