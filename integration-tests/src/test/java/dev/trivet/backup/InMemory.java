package dev.trivet.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/** Makes temporary directories for tests that restore thousands of files, each with an fsync. */
final class InMemory implements TempDirFactory {
  private static final long MIN_FREE_BYTES = 1L << 30;

  @Override
  public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
      throws IOException {
    Path memory = Path.of("/dev/shm");
    return Files.isWritable(memory) && Files.getFileStore(memory).getUsableSpace() > MIN_FREE_BYTES
        ? Files.createTempDirectory(memory, "trivet-test")
        : Files.createTempDirectory("trivet-test");
  }
}
