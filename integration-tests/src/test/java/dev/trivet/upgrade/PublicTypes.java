package dev.trivet.upgrade;

import dev.trivet.internal.Internal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The product's public types, and which of their signatures programs may depend on. */
public final class PublicTypes {
  private static final Path LISTS = Path.of("src/test/resources/upgrade");
  private static final String SOURCES = "src/main/java";

  /** Lists what has become API since the last release. */
  static final Path NEXT = listOf("next");

  /** The signatures of all releases. Each one's file lists what it added. */
  static final Signatures RELEASED = Signatures.read(releasedLists());

  private PublicTypes() {}

  static Path listOf(String version) {
    return LISTS.resolve("signatures-" + version + ".txt");
  }

  /** Whether a release has this public type, which therefore cannot leave its package. */
  public static boolean isReleased(String name) {
    return RELEASED.types().contains(name);
  }

  /** Those that 0.3.0 had below {@code internal} were promised before this rule existed. */
  static boolean isInternal(Class<?> type) {
    return !isReleased(type.getName())
        && (type.getName().contains(".internal.")
            || Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getEnclosingClass)
                .anyMatch(scope -> scope.isAnnotationPresent(Internal.class)));
  }

  /** The directories of the product's modules. */
  static List<Path> modules() throws IOException {
    try (Stream<Path> clients = Files.list(Path.of("../client"))) {
      return Stream.concat(Stream.of("../proto", "../server", "../app").map(Path::of), clients)
          .filter(
              module ->
                  !module.endsWith("examples")
                      && Files.isDirectory(module.resolve(SOURCES))
                      && Files.exists(module.resolve("pom.xml")))
          .toList();
    }
  }

  /** A module's top-level classes, public or not, without generated ones. */
  static List<Class<?>> classesOf(Path module) throws IOException, ClassNotFoundException {
    return classesIn(module.resolve(SOURCES));
  }

  /** The top-level classes that protoc has generated for the messages. */
  static List<Class<?>> generated() throws IOException, ClassNotFoundException {
    return classesIn(Path.of("../proto/target/generated-sources/protobuf/java"));
  }

  /** The type and its nested types, as far as other packages can name them. */
  static Stream<Class<?>> visibleIn(Class<?> type) {
    return ClassSignatures.isVisible(type.getModifiers())
        ? Stream.concat(
            Stream.of(type), Stream.of(type.getDeclaredClasses()).flatMap(PublicTypes::visibleIn))
        : Stream.empty();
  }

  static List<Class<?>> classesIn(Path root) throws IOException, ClassNotFoundException {
    List<Class<?>> classes = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (String file : files.map(each -> root.relativize(each).toString()).toList()) {
        if (file.endsWith(".java") && !file.endsWith("-info.java")) {
          String name = file.replace(".java", "").replace('/', '.');
          classes.add(Class.forName(name, false, PublicTypes.class.getClassLoader()));
        }
      }
    }
    return classes;
  }

  private static List<Path> releasedLists() {
    try (Stream<Path> files = Files.list(LISTS)) {
      return files
          .filter(file -> file.getFileName().toString().matches("signatures-[0-9.]+\\.txt"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
