package dev.trivet.ratis;

import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Writes the classes of {@code ratis-server} with the corrections linked in. Runs in the build. */
public final class Weaver {
  private static final String CLASS = ".class";
  private static final Set<String> LEGAL_FILES = Set.of("META-INF/LICENSE", "META-INF/NOTICE");

  private Weaver() {}

  /**
   * The arguments are the published jar, the directory of the compiled corrections, the output
   * directory, and {@code --without=NAME}. The name is empty, or that of a correction to leave out,
   * which shows that a test fails without it.
   */
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    Map<String, byte[]> files = read(Path.of(arguments[0]));
    List<Class<?>> corrections = addCorrections(Path.of(arguments[1]), files);
    String leftOut = arguments[3].substring("--without=".length());
    if (!leftOut.isEmpty()
        && corrections.stream().map(Class::getSimpleName).noneMatch(leftOut::equals)) {
      throw new IllegalArgumentException("no correction is named " + leftOut);
    }
    List<Method> all = methodsOf(corrections);
    List<Method> active =
        all.stream()
            .filter(method -> !leftOut.equals(method.getDeclaringClass().getSimpleName()))
            .toList();
    ClassEdits edits = new ClassEdits(files, Weaver.class.getClassLoader());
    // In this order, because a replaced method gets another name.
    having(active, ReplacesCall.class).forEach(edits::replaceCall);
    having(active, Replaces.class).forEach(edits::replace);
    having(all, Accesses.class).forEach(edits::access);
    write(files, Path.of(arguments[2]));
  }

  private static Map<String, byte[]> read(Path jar) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().endsWith(CLASS) || LEGAL_FILES.contains(entry.getName())) {
          try (InputStream content = zip.getInputStream(entry)) {
            files.put(entry.getName(), content.readAllBytes());
          }
        }
      }
    }
    return files;
  }

  /** The corrections are the classes in Ratis's packages that its jar does not have. */
  private static List<Class<?>> addCorrections(Path classes, Map<String, byte[]> files)
      throws IOException, ClassNotFoundException {
    List<Class<?>> corrections = new ArrayList<>();
    try (Stream<Path> found = Files.walk(classes.resolve("org"))) {
      for (Path file : found.sorted().toList()) {
        String name = classes.relativize(file).toString();
        if (name.endsWith(CLASS) && files.putIfAbsent(name, Files.readAllBytes(file)) == null) {
          String binary = name.substring(0, name.length() - CLASS.length()).replace('/', '.');
          corrections.add(Class.forName(binary, false, Weaver.class.getClassLoader()));
        }
      }
    }
    return corrections;
  }

  private static List<Method> methodsOf(List<Class<?>> corrections) {
    return corrections.stream()
        .flatMap(correction -> Stream.of(correction.getDeclaredMethods()))
        .sorted(Comparator.comparing(Method::toString))
        .toList();
  }

  private static Stream<Method> having(
      List<Method> methods, Class<? extends Annotation> annotation) {
    return methods.stream().filter(method -> method.isAnnotationPresent(annotation));
  }

  /** Leaves unchanged files alone, so that Maven does not rebuild what depends on them. */
  private static void write(Map<String, byte[]> files, Path directory) throws IOException {
    for (Map.Entry<String, byte[]> each : files.entrySet()) {
      Path file = directory.resolve(each.getKey());
      if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), each.getValue())) {
        Files.createDirectories(file.getParent());
        Files.write(file, each.getValue());
      }
    }
  }
}
