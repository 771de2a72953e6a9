package dev.trivet.upgrade;

import com.google.common.collect.Sets;
import dev.trivet.internal.Internal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which public types programs may depend on. */
public final class PublicTypes {
  static final Set<String> RELEASED =
      Sets.union(listed("types-released.txt"), listed("types-released-server.txt"));
  static final Set<String> API = listed("types-api.txt");

  private PublicTypes() {}

  /** Whether a release has this public type, which therefore cannot leave its package. */
  public static boolean isReleased(String name) {
    return RELEASED.contains(name);
  }

  /** Those that 0.3.0 had below {@code internal} were promised before this rule existed. */
  static boolean mayChange(String name) {
    return !RELEASED.contains(name) && (name.contains(".internal.") || isMarkedInternal(name));
  }

  private static boolean isMarkedInternal(String name) {
    try {
      Class<?> type = Class.forName(name, false, PublicTypes.class.getClassLoader());
      return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getEnclosingClass)
          .anyMatch(scope -> scope.isAnnotationPresent(Internal.class));
    } catch (ClassNotFoundException _) {
      return false;
    }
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
