package dev.trivet.bench.apps;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs a script, in which {@code $CHECKOUT} is the root of the repository. */
final class Shell {
  private Shell() {}

  /** Expects success, and returns the output. */
  static String run(Path directory, String script) throws IOException, InterruptedException {
    Path output = directory.resolve("output");
    ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script);
    shell.environment().put("CHECKOUT", Path.of("..").toRealPath().toString());
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process =
        shell
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int code = process.waitFor();
      String text = Files.readString(output);
      assertThat(code).as(text).isZero();
      return text;
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
