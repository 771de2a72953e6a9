package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No type of the product becomes API by accident. */
final class PublicTypesTest {
  private static final String SOURCES = "src/main/java";

  @Test
  void aPublicTypeIsReleasedOrListedAsApiOrInternal() throws Exception {
    Set<String> others = publicTypes();
    others.removeAll(PublicTypes.RELEASED);
    others.removeAll(PublicTypes.API);
    others.removeIf(PublicTypes::mayChange);

    assertThat(others)
        .as("move these below a package named internal, or list them in types-api.txt")
        .isEmpty();
  }

  @Test
  void everyPromisedTypeIsStillPublic() throws Exception {
    assertThat(Sets.difference(Sets.union(PublicTypes.RELEASED, PublicTypes.API), publicTypes()))
        .isEmpty();
  }

  /** The module path rejects a package that is in two jars. */
  @Test
  void namedModulesShareNoPackage() throws IOException {
    List<String> packages = new ArrayList<>();
    for (Path module : modules()) {
      if (Files.readString(module.resolve("pom.xml")).contains("Automatic-Module-Name")) {
        classesOf(module).stream()
            .map(name -> name.substring(0, name.lastIndexOf('.')))
            .distinct()
            .forEach(packages::add);
      }
    }

    assertThat(packages).contains("dev.trivet.client").doesNotHaveDuplicates();
  }

  private static Set<String> publicTypes() throws IOException, ClassNotFoundException {
    Set<String> found = new TreeSet<>();
    for (Path module : modules()) {
      for (String name : classesOf(module)) {
        addIfPublic(Class.forName(name, false, PublicTypesTest.class.getClassLoader()), found);
      }
    }
    return found;
  }

  private static void addIfPublic(Class<?> type, Set<String> found) {
    if (Modifier.isPublic(type.getModifiers()) || Modifier.isProtected(type.getModifiers())) {
      found.add(type.getName());
      Stream.of(type.getDeclaredClasses()).forEach(nested -> addIfPublic(nested, found));
    }
  }

  private static List<Path> modules() throws IOException {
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

  private static List<String> classesOf(Path module) throws IOException {
    Path root = module.resolve(SOURCES);
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .map(file -> root.relativize(file).toString())
          .filter(name -> name.endsWith(".java") && !name.endsWith("-info.java"))
          .map(name -> name.replace(".java", "").replace('/', '.'))
          .toList();
    }
  }
}
