package dev.trivet.driver.docker.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;

/** Runs programs of the image. */
final class Programs {
  private Programs() {}

  /**
   * Returns the standard output of a command.
   *
   * @throws IOException with its error message, if it fails
   */
  static byte[] output(List<String> command) throws IOException {
    Process process = new ProcessBuilder(command).start();
    process.getOutputStream().close();
    // Error messages are too short to fill their pipe while the output is read.
    byte[] output = process.getInputStream().readAllBytes();
    String error = new String(process.getErrorStream().readAllBytes(), UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(String.join(" ", command) + " failed: " + error.strip());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while " + command.getFirst() + " ran", e);
    }
    return output;
  }
}
