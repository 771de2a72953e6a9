package dev.trivet.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Program;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Finds and runs other programs. */
public final class Programs {
  /** A row cannot run on this machine; the message says why. */
  public static final class MissingException extends IOException {
    private static final long serialVersionUID = 1;

    public MissingException(String reason) {
      super(reason);
    }
  }

  private Programs() {}

  /** The program in the first of these directories that has it, or else on the PATH. */
  public static Path find(String name, Path... first) throws MissingException {
    String path = System.getenv().getOrDefault("PATH", "");
    return Stream.concat(Stream.of(first), Stream.of(path.split(File.pathSeparator)).map(Path::of))
        .map(directory -> directory.resolve(name).toAbsolutePath())
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst()
        .orElseThrow(() -> new MissingException(name + " is not installed"));
  }

  public static String run(String name, Object... arguments) throws IOException {
    return run(Stream.concat(Stream.of(find(name)), Stream.of(arguments)).toList());
  }

  /** Runs a command and returns its output; fails with its errors unless it exits with 0. */
  public static String run(List<?> command) throws IOException {
    return new String(Program.outputOf(command.stream().map(String::valueOf).toList()), UTF_8);
  }
}
