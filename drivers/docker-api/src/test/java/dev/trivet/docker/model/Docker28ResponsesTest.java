package dev.trivet.docker.model;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

/** Docker 28, with the containerd image store. */
final class Docker28ResponsesTest extends ResponsesContract {
  Docker28ResponsesTest(@TempDir Path directory) throws IOException {
    super("28", directory);
  }
}
