package dev.trivet.local;

import dev.trivet.cli.Cli;
import java.io.PrintWriter;
import java.io.StringWriter;
import picocli.CommandLine;

/** What a command of the program said and how it ended. */
public record CommandRun(int code, String out, String err) {
  public static CommandRun of(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine commandLine =
        Cli.commandLineFor(arguments).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    int code = Cli.execute(commandLine, arguments);
    return new CommandRun(code, out.toString(), err.toString());
  }
}
