package dev.trivet.cli;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.util.List;
import java.util.Map;

/** Runs the command line in this process and captures its output. */
public final class CommandUse {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  /** The exit code. */
  public int run(String... arguments) {
    return run(Map.of(), arguments);
  }

  /** The same with an environment. */
  int run(Map<String, String> environment, String... arguments) {
    return run(new PrintWriter(out), environment, arguments);
  }

  /** Runs a command whose standard output has been closed by its reader. */
  int runUnread(String... arguments) {
    return run(unread(), Map.of(), arguments);
  }

  /** Takes nothing. */
  private static PrintWriter unread() {
    PrintWriter closed = new PrintWriter(Writer.nullWriter());
    closed.close();
    return closed;
  }

  private int run(PrintWriter to, Map<String, String> environment, String... arguments) {
    return Cli.execute(
        Cli.commandLineFor(arguments).setOut(to).setErr(new PrintWriter(err)),
        arguments,
        environment);
  }

  public String out() {
    return out.toString();
  }

  public List<String> errors() {
    return err.toString().lines().toList();
  }
}
