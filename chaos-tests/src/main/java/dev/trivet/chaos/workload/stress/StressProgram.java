package dev.trivet.chaos.workload.stress;

import dev.trivet.chaos.environment.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Compiles the C program whose sources are in the resources. */
final class StressProgram {
  private static final List<String> SOURCES =
      List.of(
          "stress.h",
          "counter.h",
          "history.h",
          "main.c",
          "calls.c",
          "files.c",
          "random.c",
          "history.c",
          "data.c",
          "pages.c",
          "logs.c",
          "locks.c",
          "publish.c",
          "trees.c",
          "names.c");

  private StressProgram() {}

  /** Returns the executable, which is built once for each directory. */
  static Path compile(Path directory) throws IOException {
    Path program = directory.resolve("stress");
    if (Files.exists(program)) {
      return program;
    }
    String missing = Programs.missing("gcc");
    if (!missing.isEmpty()) {
      throw new IllegalStateException("cannot build the stress program: " + missing);
    }
    Files.createDirectories(directory);
    List<String> command =
        new ArrayList<>(List.of("gcc", "-std=gnu11", "-O2", "-Wall", "-Wextra", "-Werror"));
    command.addAll(List.of("-o", program.toString()));
    for (String name : SOURCES) {
      try (InputStream source = StressProgram.class.getResourceAsStream("/chaos/stress/" + name)) {
        Files.write(directory.resolve(name), Objects.requireNonNull(source, name).readAllBytes());
      }
      if (name.endsWith(".c")) {
        command.add(directory.resolve(name).toString());
      }
    }
    var _ = Programs.run(command.toArray(String[]::new));
    return program;
  }
}
