package dev.trivet.local;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.large.DataSet;
import dev.trivet.chaos.large.OneNodeRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** The short form of the benchmark {@code large}. Its steps fail on any error or wrong byte. */
@Tag("system")
final class LargeDataIT {
  private static final List<String> SMALL_HEAP =
      List.of("-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError");

  @TempDir Path folder;

  @TempDir(factory = InMemoryIfLarge.class)
  Path manyFiles;

  /** Deleting 100,000 files takes minutes on a disk that discards each freed block. */
  static final class InMemoryIfLarge implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      Path memory = Path.of("/dev/shm");
      return Files.isWritable(memory) && memory.toFile().getUsableSpace() > 2L << 30
          ? Files.createTempDirectory(memory, "trivet")
          : Files.createTempDirectory("trivet");
    }
  }

  @Test
  @Timeout(600)
  void aNodeAndItsMaintenanceWorkInASmallHeapThatDoesNotGrowWithTheExtents() throws Exception {
    double smallMebibytes;
    try (OneNodeRun small = new OneNodeRun(new DataSet(20_000), folder, SMALL_HEAP)) {
      small.start();
      smallMebibytes = requireNonNull(small.figures().rows().get(OneNodeRun.LIVE_HEAP));
      small.work();
    }
    try (OneNodeRun large = new OneNodeRun(new DataSet(200_000), manyFiles, SMALL_HEAP)) {
      large.start();
      // An index on the heap, at 60 bytes for each extent, would add 5.2 MiB.
      assertThat(large.figures().rows().get(OneNodeRun.LIVE_HEAP)).isLessThan(smallMebibytes + 3);
    }
  }
}
