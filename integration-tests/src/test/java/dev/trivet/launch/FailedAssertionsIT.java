package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.local.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FailedAssertionsIT {
  @Test
  void aViolatedLockOrderInAnotherProcessFailsTheTestEvenIfItIsSwallowed(@TempDir Path directory)
      throws Exception {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of("-XX:TieredStopAtLevel=1")));
    command.add(Violator.class.getName());
    Path output = directory.resolve("output");

    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();

    assertThat(process.waitFor()).isNotZero();
    assertThatThrownBy(FailedAssertions::requireNone)
        .hasMessageContaining("an assertion failed")
        .hasMessageContaining("Violator.takeInReverse");
    assertThat(output).content().contains("RETURNS is taken under CHANGE_QUEUE");
  }

  @Test
  void aViolatedLockOrderOnAnotherThreadFailsTheTest() throws Exception {
    Thread.ofPlatform().start(Violator::main).join();

    assertThatThrownBy(FailedAssertions::requireNone)
        .hasMessageContaining("RETURNS is taken under CHANGE_QUEUE");
  }

  static final class Violator {
    private Violator() {}

    static void main() {
      var _ = CompletableFuture.runAsync(Violator::takeInReverse, Runnable::run);
    }

    @SuppressWarnings("LockNotBeforeTry") // The thread ends.
    private static void takeInReverse() {
      LockOrder.newLock(LockRank.CHANGE_QUEUE).lock();
      LockOrder.newLock(LockRank.RETURNS).lock();
    }
  }

  @Test
  void aThreadOfATestThatDiesFailsIt() throws InterruptedException {
    Thread.ofPlatform()
        .start(() -> {
          throw new IllegalStateException("the helper's work is missing");
        })
        .join();

    assertThatThrownBy(FailedAssertions::requireNone).hasMessageContaining("the helper's work");
  }
}
