package dev.trivet.upgrade;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which public types programs may depend on. */
final class PublicTypes {
  static final Set<String> RELEASED = listed("types-released.txt");
  static final Set<String> API = listed("types-api.txt");

  private PublicTypes() {}

  /** Those that 0.3.0 had below {@code internal} were promised before this rule existed. */
  static boolean mayChange(String name) {
    return name.contains(".internal.") && !RELEASED.contains(name);
  }

  private static Set<String> listed(String file) {
    try (Stream<String> lines = Files.lines(Path.of("src/test/resources/upgrade", file))) {
      return lines
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .collect(Collectors.toUnmodifiableSet());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
