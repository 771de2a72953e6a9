package dev.trivet.nio;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.log.Durability;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rows that edits delete do not slow down later commands, or a node's duties. */
@Tag("system")
final class EditTombstonesIT {
  private static final int SITES = 8;

  /** An edit takes at least seven commands, because each call and each close is committed. */
  private static final int EDITS_PER_SITE = 20_000 / 7 / SITES + 1;

  @TempDir private Path directory;

  @Test
  void noCommandOrDutyStepsOverAThousandDeletedRows() throws Exception {
    try (TestNode node = new TestNode(directory);
        ExecutorService threads = Executors.newFixedThreadPool(SITES)) {
      List<Callable<Integer>> sites = new ArrayList<>();
      for (int i = 0; i < SITES; i++) {
        String volume = "site-" + i;
        var _ = node.client.volumes().create(volume, 0, Durability.DURABILITY_CLOSE, false);
        sites.add(() -> editAll(node.open(volume)));
      }

      for (Future<Integer> site : threads.invokeAll(sites)) {
        assertThat(site.get()).isEqualTo(EDITS_PER_SITE - 1);
      }

      assertThat(node.cluster.store("n1").mostTombstonesVisited()).isBetween(1L, 1_000L);
    }
  }

  /** Returns the number of the last edit, as the volume has it. */
  private static int editAll(FileSystem volume) throws IOException {
    try (volume) {
      Path root = volume.getPath("/");
      for (int edit = 0; edit < EDITS_PER_SITE; edit++) {
        String text = Integer.toString(edit);
        Path lock = Files.createDirectory(root.resolve("lock-" + edit % 20));
        Files.writeString(root.resolve("session"), text);
        Files.writeString(root.resolve("page-" + edit % 20), text);
        Files.delete(Files.writeString(root.resolve("cache-" + edit), text));
        Files.delete(lock);
      }
      return Integer.parseInt(Files.readString(root.resolve("session")));
    }
  }
}
