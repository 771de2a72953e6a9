package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

final class CompilerPriorityTest {
  @Test
  void theThreadThatIsNamedGivesWayAndNoOther() throws Exception {
    try (ExecutorService named =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name("gives way (1)").factory())) {
      int before = named.submit(CompilerPriorityTest::nice).get();

      CompilerPriority.lower("gives way");

      assertThat(named.submit(CompilerPriorityTest::nice).get())
          .isEqualTo(Math.min(19, before + 8));
      assertThat(nice()).isEqualTo(before);
    }
  }

  private static int nice() throws IOException {
    return CompilerPriority.niceIn(Files.readString(Path.of("/proc/thread-self/stat")));
  }
}
