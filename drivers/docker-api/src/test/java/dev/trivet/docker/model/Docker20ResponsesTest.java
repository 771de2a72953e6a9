package dev.trivet.docker.model;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

/** Docker 20.10, with the classic image store. */
final class Docker20ResponsesTest extends ResponsesContract {
  Docker20ResponsesTest(@TempDir Path directory) throws IOException {
    super("20.10", directory);
  }
}
