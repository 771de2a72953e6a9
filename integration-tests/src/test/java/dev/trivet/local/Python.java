package dev.trivet.local;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.gson.JsonPrimitive;
import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the tests' Python programs. A program is a sequence of statements, most of which run a file
 * or set a variable for it. If one of its threads dies, it exits with {@link #THREAD_DIED}.
 */
public final class Python {
  /** As in {@code run.py}. */
  public static final int THREAD_DIED = 99;

  private Python() {}

  /** The statement that runs a file. A relative name begins at {@code src/test/resources}. */
  public static String file(String name) {
    return "run_file(" + new JsonPrimitive(pathOf(name)) + ")\n";
  }

  /** The statement that sets a variable to a number, or to the text of any other value. */
  public static String set(String variable, Object value) {
    Object literal = value instanceof Number ? value : new JsonPrimitive(value.toString());
    return variable + " = " + literal + "\n";
  }

  /** The command line of a program, whose output is not buffered. */
  public static List<String> command(String program, Object... arguments) {
    List<String> command = new ArrayList<>();
    command.add(ForeignProgram.PYTHON.require().toString());
    command.addAll(List.of("-u", pathOf("python/run.py"), program));
    List.of(arguments).forEach(each -> command.add(each.toString()));
    return command;
  }

  private static String pathOf(String name) {
    Path path = Path.of("src/test/resources").resolve(name).toAbsolutePath();
    checkArgument(Files.isRegularFile(path), "%s does not exist", path);
    return path.toString();
  }
}
