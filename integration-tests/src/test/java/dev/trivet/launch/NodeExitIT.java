package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.common.CheckedJvms;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.logs.LogOptions;
import dev.trivet.logs.LogProvider;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Errors in processes that have the flags of a node. */
@Tag("system")
final class NodeExitIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

  @TempDir private Path directory;

  /** As if the jar were damaged: only this duty loads the class. */
  @Test
  void anErrorInADutyEndsTheProcessOfANode() throws Exception {
    Path classes = directory.resolve("classes");
    Path damaged = classes.resolve("dev/trivet/node/AutoCompaction$Sample.class");
    Files.createDirectories(damaged.getParent());
    Files.writeString(damaged, "not a class");
    List<String> flags = List.of(QUICK_START, "-XX:AOTMode=off", "-Xbootclasspath/a:" + classes);
    try (LocalCluster cluster = LocalCluster.at(directory, 1, flags)) {
      NodeProcess node = cluster.nodes().getFirst();

      cluster.startAll();

      await().atMost(PATIENCE).until(() -> !node.isRunning());
      assertThat(node.awaitEnd()).isEqualTo(1);
      assertThat(Files.readString(node.logFile()))
          .contains("the node stops after a fatal error | java.lang.ClassFormatError")
          .contains("duty auto-compaction met a fatal error");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "uncaught, +, 1, the node stops after a fatal error | java.lang.AssertionError",
    "swallowed, +, 3, Terminating due to java.lang.OutOfMemoryError",
    "exhausted, -, 3, out of memory",
    "requests, +, 0, 'thread request failed, and the node continues | java.lang.OutOfMemoryError'"
  })
  void anErrorInAnotherThreadIsLoggedAndEndsTheProcessUnlessRequestsCanCauseIt(
      String way, String jvmExits, int exitCode, String line) throws Exception {
    List<String> command =
        new ArrayList<>(
            LocalCluster.java(
                List.of(QUICK_START, "-Xmx32m", "-XX:" + jvmExits + "ExitOnOutOfMemoryError")));
    command.remove(CheckedJvms.CRASH_FLAG);
    command.addAll(List.of(Failing.class.getName(), way));
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(PATIENCE)).as("has exited").isTrue();
      assertThat(Files.readString(log)).contains(line);
      assertThat(process.exitValue()).isEqualTo(exitCode);
    } finally {
      process.destroyForcibly();
    }
  }

  /** The process. Like a node that is still starting, it does not wait for the failure. */
  static final class Failing {
    private static Object[] kept = {};

    static void main(String[] arguments) throws InterruptedException {
      LogProvider.choose();
      boolean isSurvived = arguments[0].equals("requests");
      var _ = NodeExit.install(Duration.ofSeconds(5), LogOptions.Format.text);
      switch (arguments[0]) {
        case "uncaught" ->
            Thread.startVirtualThread(() -> {
              throw new AssertionError("as the test wants it");
            });
        case "swallowed" -> {
          var _ = CompletableFuture.runAsync(Failing::exhaust);
        }
        case "exhausted" -> Thread.ofPlatform().start(Failing::exhaust);
        default -> {
          Thread.Builder request = Thread.ofVirtual().name("request");
          request.start(() -> kept = new Object[] {ByteBuffer.allocateDirect(1 << 30)}).join();
          request.start(() -> kept = new Object[] {depth(0)}).join();
        }
      }
      // The thread that halts a failed node must not exist after errors that it survives.
      if (!isSurvived
          || Thread.getAllStackTraces().keySet().stream()
              .anyMatch(thread -> thread.getName().equals("last-resort"))) {
        Thread.currentThread().join();
      }
    }

    private static void exhaust() {
      while (true) {
        kept = new Object[] {kept};
      }
    }

    private static long depth(long calls) {
      return calls < 0 ? 0 : depth(calls + 1) + 1;
    }
  }
}
