package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.Python;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs a program to its end. */
final class ChildProcess {
  private static final long TIMEOUT_MINUTES = 5;
  private static final int SHOWN_CHARS = 6_000;

  private ChildProcess() {}

  /**
   * A program that sees no configuration or credentials but this endpoint and key. The endpoint
   * applies to all AWS services, so the program contacts no other host.
   */
  static ProcessBuilder s3Client(
      Path directory, String endpoint, AccessKey key, String... command) {
    ProcessBuilder program = new ProcessBuilder(command).directory(directory.toFile());
    Map<String, String> environment = program.environment();
    environment.clear();
    environment.put("PATH", "/usr/local/bin:/usr/bin:/bin");
    environment.put("HOME", directory.toString());
    environment.put("LC_ALL", "C.UTF-8");
    environment.put("AWS_ENDPOINT_URL", endpoint);
    environment.put("AWS_ACCESS_KEY_ID", key.getAccessKeyId());
    environment.put("AWS_SECRET_ACCESS_KEY", key.getSecretAccessKey());
    environment.put("AWS_DEFAULT_REGION", "us-east-1");
    environment.put("AWS_EC2_METADATA_DISABLED", "true");
    return program;
  }

  /** The command line of a program that needs boto3. */
  static String[] withBoto3(String file, Object... arguments) {
    var _ = ForeignProgram.pythonWith("boto3");
    return Python.command(Python.file(file), arguments).toArray(String[]::new);
  }

  /** Returns all that the program printed. Fails the test if its exit code is not 0. */
  static String run(ProcessBuilder program, Path log) throws IOException, InterruptedException {
    return run(program, log, TIMEOUT_MINUTES);
  }

  static String run(ProcessBuilder program, Path log, long timeoutMinutes)
      throws IOException, InterruptedException {
    Process process = program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      process.getOutputStream().close();
      boolean hasEnded = process.waitFor(timeoutMinutes, TimeUnit.MINUTES);
      String output = new String(Files.readAllBytes(log), UTF_8);
      String tail = output.substring(Math.max(0, output.length() - SHOWN_CHARS));
      assertThat(hasEnded).as("ended in time:%n%s", tail).isTrue();
      assertThat(process.exitValue()).as("exit code:%n%s", tail).isZero();
      return output;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
