package dev.trivet.chaos.schedule;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Copies class files into a directory, and changes them on the way. Names have slashes. */
final class ClassFiles {
  private static final String SUFFIX = ".class";

  private ClassFiles() {}

  /** Copies from the jar or directory that a class comes from. */
  static void copy(
      Class<?> neighbour, Pattern names, Path target, BiFunction<String, byte[], byte[]> change)
      throws IOException {
    Path source;
    try {
      source = Path.of(neighbour.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
    if (Files.isDirectory(source)) {
      copy(source, names, target, change);
    } else {
      try (FileSystem jar = FileSystems.newFileSystem(source)) {
        copy(jar.getPath("/"), names, target, change);
      }
    }
  }

  static void copy(Path root, Pattern names, Path target, BiFunction<String, byte[], byte[]> change)
      throws IOException {
    List<String> found;
    try (Stream<Path> files = Files.walk(root)) {
      found =
          files
              .map(file -> root.relativize(file).toString())
              .filter(file -> file.endsWith(SUFFIX))
              .map(file -> file.substring(0, file.length() - SUFFIX.length()))
              .filter(names.asMatchPredicate())
              .sorted()
              .toList();
    }
    if (found.isEmpty()) {
      throw new IllegalArgumentException("no class in " + root + " matches " + names);
    }
    for (String name : found) {
      write(target, name, change.apply(name, Files.readAllBytes(root.resolve(name + SUFFIX))));
    }
  }

  static void write(Path root, String name, byte[] code) throws IOException {
    Path file = root.resolve(name + SUFFIX);
    Files.createDirectories(file.getParent());
    Files.write(file, code);
  }
}
