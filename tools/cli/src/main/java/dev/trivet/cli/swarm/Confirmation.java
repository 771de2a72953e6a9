package dev.trivet.cli.swarm;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.Console;
import picocli.CommandLine.Option;

/** Asks before a command interrupts a service. */
final class Confirmation {
  @Option(names = "--yes", description = "Do not ask.")
  private boolean isGiven;

  /**
   * Returns if the user agrees.
   *
   * @throws TrivetException INVALID_ARGUMENT otherwise, and if there is no terminal
   */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again if there is no terminal.
  void require(String question) {
    if (isGiven) {
      return;
    }
    Console console = System.console();
    if (console == null || !console.isTerminal()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no terminal to ask on, so confirm with --yes: " + question);
    }
    String response = console.readLine("%s [y/N] ", question);
    if (response == null || !response.strip().matches("(?i)y|yes")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("not confirmed, so nothing was stopped");
    }
  }
}
