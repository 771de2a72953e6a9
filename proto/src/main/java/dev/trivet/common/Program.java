package dev.trivet.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Another program of this machine, which runs until it exits or this is closed. */
public final class Program implements AutoCloseable {
  private static final int MAX_OUTPUT_BYTES = 32 << 20;
  private static final int MAX_ERROR_BYTES = 16 << 10;

  private final Process process;
  private final CompletableFuture<String> errors = new CompletableFuture<>();

  /** What a program has printed. */
  public record Result(boolean isOk, String output, String errors) {}

  private Program(Process process) {
    this.process = process;
  }

  /** Starts a program with these variables besides this process's own. */
  public static Program start(List<String> command, Path directory, Map<String, String> variables)
      throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().putAll(variables);
    Program program = new Program(builder.start());
    Thread.ofPlatform().daemon().name("program-errors").start(program::collectErrors);
    return program;
  }

  /** Runs a program without input. One that is not installed counts as failed. */
  public static Result run(List<String> command, Path directory, Map<String, String> variables) {
    try (Program program = start(command, directory, variables)) {
      String output = new String(program.readOutput(), UTF_8);
      return new Result(program.awaitExit() == 0, output, program.errors());
    } catch (IOException e) {
      return new Result(false, "", String.valueOf(e.getMessage()));
    }
  }

  /**
   * Runs a program without input, and returns its standard output.
   *
   * @throws IOException with its error message, unless it exits with 0
   */
  public static byte[] outputOf(List<String> command) throws IOException {
    try (Program program = start(command, Path.of("/"), Map.of())) {
      byte[] output = program.readOutput();
      if (program.awaitExit() != 0) {
        throw new IOException(String.join(" ", command) + " failed: " + program.errors());
      }
      return output;
    }
  }

  private byte[] readOutput() throws IOException {
    input().close();
    byte[] output = output().readNBytes(MAX_OUTPUT_BYTES + 1);
    if (output.length > MAX_OUTPUT_BYTES) {
      throw new IOException("its output is above " + MAX_OUTPUT_BYTES + " bytes");
    }
    return output;
  }

  public OutputStream input() {
    return process.getOutputStream();
  }

  public InputStream output() {
    return process.getInputStream();
  }

  public int awaitExit() {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for a program", e);
    }
  }

  /** Waits for the end of standard error, and returns its beginning. */
  public String errors() {
    return errors.join().strip();
  }

  /** Empty if standard error has not ended within the limit. */
  public String errorsWithin(Duration limit) {
    return errors
        .copy()
        .completeOnTimeout("", limit.toNanos(), TimeUnit.NANOSECONDS)
        .join()
        .strip();
  }

  private void collectErrors() {
    try (InputStream stream = process.getErrorStream()) {
      String beginning = new String(stream.readNBytes(MAX_ERROR_BYTES), UTF_8);
      stream.transferTo(OutputStream.nullOutputStream());
      errors.complete(beginning);
    } catch (IOException _) {
      errors.complete("");
    }
  }

  @Override
  public void close() {
    // Process.destroy() would also flush the input, and so wait for a blocked writer.
    process.toHandle().destroy();
  }
}
