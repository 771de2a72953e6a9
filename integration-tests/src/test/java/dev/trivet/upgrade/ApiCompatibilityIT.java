package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs that use the documented API of 0.6.0 must link against today's jars. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ApiCompatibilityIT {
  /** The table of the Java client's page. */
  private static final Pattern API =
      Pattern.compile(
          "dev\\.trivet\\.(?!.*internal\\.)((client|locks|errors|nio|proto)\\..*"
              + "|mount\\.(VolumeMount|Unmount|WriteBudget|kernel\\.MountOptions)(\\$.*)?)");

  @TempDir private Path directory;

  /** Classes can move between jars, so the jars are compared as one set. */
  @Test
  void theDocumentedApiIsBinaryCompatible() throws Exception {
    List<Path> released = jars(Version.releasedLibraries(Release.V0_6, directory));
    List<Path> current =
        jars(Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib")));
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.getFilters().getExcludes().add((ClassFilter) type -> isMessage(type.getName()));
    options.setOldClassPath(released.stream().map(Path::toString).toList());
    options.setNewClassPath(current.stream().map(Path::toString).toList());

    List<JApiClass> classes =
        new JarArchiveComparator(options).compare(archives(released), archives(current));

    assertThat(classes)
        .extracting(JApiClass::getFullyQualifiedName)
        .contains("dev.trivet.client.TrivetClient", "dev.trivet.errors.ErrorCode");
    List<JApiClass> broken =
        classes.stream()
            .filter(type -> isPromised(type.getFullyQualifiedName()))
            .filter(type -> !type.isBinaryCompatible())
            .toList();
    assertThat(broken.size()).as(() -> report(broken)).isZero();
    assertMessagesCompatible(released, current);
  }

  /**
   * The versions of protoc differ in base classes and protected methods, which japicmp rejects. No
   * program can extend these classes, so only what it can call and assign counts.
   */
  private static void assertMessagesCompatible(List<Path> released, List<Path> current)
      throws IOException, ClassNotFoundException {
    try (URLClassLoader before = loaderOf(released);
        URLClassLoader now = loaderOf(current)) {
      List<String> names =
          ClassPath.from(before).getAllClasses().stream()
              .map(ClassPath.ClassInfo::getName)
              .filter(name -> isMessage(name) && isPromised(name))
              .toList();
      assertThat(names).contains("dev.trivet.proto.etcd.RangeRequest$Builder");
      for (String name : names) {
        Class<?> old = before.loadClass(name);
        if (Modifier.isPublic(old.getModifiers())) {
          Set<String> missing = usableParts(old);
          missing.removeAll(usableParts(now.loadClass(name)));
          assertThat(missing).as(name).isEmpty();
        }
      }
    }
  }

  private static boolean isMessage(String name) {
    return name.startsWith("dev.trivet.proto.") && !name.matches(".*Grpc(\\$.*)?");
  }

  private static Set<String> usableParts(Class<?> type) {
    Set<String> parts = new TreeSet<>();
    for (Method method : type.getMethods()) {
      parts.add(
          (Modifier.isStatic(method.getModifiers()) ? "static " : "")
              + method.getName()
              + MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                  .descriptorString());
    }
    Stream.of(type.getFields())
        .forEach(field -> parts.add(field.getType() + " " + field.getName()));
    addSupertypes(type, parts);
    // It has no public member.
    parts.remove("is com.google.protobuf.GeneratedFile");
    return parts;
  }

  private static void addSupertypes(@Nullable Class<?> type, Set<String> parts) {
    if (type != null && parts.add("is " + type.getName())) {
      addSupertypes(type.getSuperclass(), parts);
      Stream.of(type.getInterfaces()).forEach(each -> addSupertypes(each, parts));
    }
  }

  private static URLClassLoader loaderOf(List<Path> jars) throws IOException {
    List<URL> locations = new ArrayList<>();
    for (Path jar : jars) {
      locations.add(jar.toUri().toURL());
    }
    return new URLClassLoader(locations.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private static boolean isPromised(String name) {
    return API.matcher(name).matches();
  }

  private static String report(List<JApiClass> broken) {
    Options options = Options.newDefault();
    options.setOutputOnlyBinaryIncompatibleModifications(true);
    return new StdoutOutputGenerator(options, new ArrayList<>(broken)).generate();
  }

  private static List<Path> jars(Path libraries) throws IOException {
    try (Stream<Path> files = Files.list(libraries)) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
  }

  private static List<JApiCmpArchive> archives(List<Path> jars) {
    return jars.stream()
        .filter(jar -> jar.getFileName().toString().startsWith("trivet-"))
        .map(jar -> new JApiCmpArchive(jar.toFile(), "n.a."))
        .toList();
  }
}
