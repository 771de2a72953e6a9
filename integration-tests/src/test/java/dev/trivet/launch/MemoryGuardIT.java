package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import java.io.RandomAccessFile;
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
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs out of memory in several ways, in a process with the flags of a command. */
@Tag("system")
final class MemoryGuardIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"heap", "direct", "wrapped", "swallowed", "thrashing"})
  void aCommandThatRunsOutOfMemoryExitsAndSaysSo(String way) throws Exception {
    assertThat(run(Hog.class, way)).startsWith("the command ran out of memory");
  }

  @Test
  void aRealCommandReportsItAsJson() throws Exception {
    try (var config = new RandomAccessFile(directory.resolve("config").toFile(), "rw")) {
      config.setLength(40 << 20);
    }

    assertThat(run(Main.class, "backup", "ls", "-o", "json", "--repo", directory.toString()))
        .contains("\"error\":\"OUT_OF_MEMORY\"", "-Xmx")
        .hasLineCount(1);
  }

  private String run(Class<?> main, String... arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "@../deploy/jvm/common.args",
                "@../deploy/jvm/cli.args",
                "-Xmx32m",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertThat(process.waitFor(Duration.ofMinutes(2))).as("has exited").isTrue();
      assertThat(process.exitValue()).isEqualTo(ErrorCode.OUT_OF_MEMORY.exitCode());
      assertThat(out).isEmptyFile();
      return Files.readString(err);
    } finally {
      process.destroyForcibly();
    }
  }

  /** The process. */
  @CommandLine.Command
  static final class Hog {
    private static Object[] kept = {};

    static void main(String[] arguments) {
      CommandLine commands = new CommandLine(new Hog());
      MemoryGuard.install(commands, arguments);
      System.exit(commands.execute(arguments));
    }

    @CommandLine.Command
    void heap() {
      while (true) {
        kept = new Object[] {kept, new byte[1000]};
      }
    }

    @CommandLine.Command
    void direct() throws InterruptedException {
      var _ =
          Thread.ofPlatform().start(() -> kept = new Object[] {ByteBuffer.allocateDirect(1 << 30)});
      Thread.currentThread().join();
    }

    @CommandLine.Command
    void wrapped() {
      var _ = CompletableFuture.supplyAsync(() -> new byte[1 << 30]).join();
    }

    @CommandLine.Command
    void swallowed() throws InterruptedException {
      var _ = CompletableFuture.supplyAsync(() -> new byte[1 << 30]);
      Thread.currentThread().join();
    }

    /** Fills the old generation, but leaves enough that no allocation ever fails. */
    @CommandLine.Command
    void thrashing() {
      Runtime runtime = Runtime.getRuntime();
      while (runtime.totalMemory() - runtime.freeMemory() < 25 << 20) {
        for (int i = 0; i < 60_000; i++) {
          kept = new Object[] {kept};
        }
        System.gc();
      }
      kept = new Object[] {kept, ""};
      while (true) {
        kept[1] = new byte[100_000];
      }
    }
  }
}
