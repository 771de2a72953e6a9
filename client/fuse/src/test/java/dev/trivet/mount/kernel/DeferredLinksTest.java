package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.mount.MountableMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DeferredLinksTest {
  @TempDir Path directory;
  private DeferredLinks links;

  @BeforeEach
  void mount() throws IOException {
    MountableMachine.require();
    Files.writeString(directory.resolve("file"), "content");
    links = DeferredLinks.mount(directory.resolve(".links"));
  }

  @AfterEach
  void unmount() {
    if (links != null) {
      links.close();
    }
    MountableMachine.detachBelow(directory);
  }

  /** Returns once the program sleeps in its system call. */
  private static Process startReading(DeferredLinks.Link link) throws IOException {
    Process reader = new ProcessBuilder("cat", link.path().resolve("file").toString()).start();
    Path status = Path.of("/proc/" + reader.pid() + "/status");
    await().atMost(Duration.ofMinutes(1)).until(() -> Files.readString(status).contains("sleep"));
    return reader;
  }

  @Test
  void eachLinkHoldsOnlyItsOwnCallers() throws Exception {
    DeferredLinks.Link opened = links.add();
    DeferredLinks.Link cancelled = links.add();
    Process first = startReading(opened);
    Process second = startReading(cancelled);
    assertThat(directory.resolve(".links")).isEmptyDirectory();
    assertThat(Files.getFileStore(directory.resolve(".links")).getTotalSpace()).isZero();

    opened.open();
    assertThat(first.getInputStream()).hasContent("content");
    assertThat(second.isAlive()).isTrue();

    cancelled.cancel();
    assertThat(second.waitFor()).isNotZero();
    assertThatThrownBy(() -> Files.readString(cancelled.path().resolve("file")))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(NoSuchFileException.class);
    assertThat(opened.path().resolve("file")).hasContent("content");
  }

  @Test
  void aWaitingProgramCanBeKilledAndClosingFailsTheOthers() throws Exception {
    DeferredLinks.Link link = links.add();
    assertThat(link.wasFollowed()).isFalse();
    Process killed = startReading(link);
    await().atMost(Duration.ofMinutes(1)).until(link::wasFollowed);
    assertThat(killed.destroyForcibly().waitFor()).isNotZero();

    Process waiting = startReading(link);
    links.close();
    assertThat(waiting.waitFor()).isNotZero();
    assertThat(Mounts.below(directory)).isEmpty();
  }
}
