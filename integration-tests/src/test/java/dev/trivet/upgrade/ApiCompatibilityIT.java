package dev.trivet.upgrade;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.reflect.ClassPath;
import com.google.protobuf.Message;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.AnnotationBehaviorFilter;
import japicmp.filter.BehaviorFilter;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.File;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs that use the documented API of 0.7.0 must link against today's jars. */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class ApiCompatibilityIT {
  /** The table of the Java client's page, except for the messages. */
  private static final Pattern API =
      Pattern.compile(
          "dev\\.trivet\\.(?!.*internal\\.)((client|locks|errors|nio|testcontainers)\\..*"
              + "|mount\\.(VolumeMount|Unmount|WriteBudget|kernel\\.MountOptions)(\\$.*)?)");

  /** The changelog has their upgrade step. */
  private static final Set<String> REMOVED =
      Set.of("dev.trivet.client.Waiting", "dev.trivet.client.Wholeness");

  private static final Pattern MESSAGE =
      Pattern.compile("dev\\.trivet\\.proto\\.(?![a-z.]*internal\\.)[a-z.]*[A-Z][\\w$]*");

  /** Every message and builder has these, but only some versions of protoc override them. */
  private static final Set<String> INHERITED =
      Stream.of(Message.Builder.class.getMethods()).map(Method::getName).collect(toSet());

  @TempDir private Path directory;

  /** Classes can move between jars, so the jars are compared as one set. */
  @Test
  void theDocumentedApiIsBinaryCompatible() throws Exception {
    List<Path> released = new ArrayList<>(jars(Version.releasedLibraries(Release.V0_7, directory)));
    List<Path> current =
        new ArrayList<>(
            jars(Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib"))));
    assertMessagesCompatible(released, current);
    // The distribution lacks this module, and the libraries that it needs.
    released.add(jarOf("released", releasedTestcontainers(released)));
    current.add(jarOf("current", Path.of("../client/testcontainers/target/classes")));

    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.getFilters().getIncludes().add((ClassFilter) type -> isPromised(type.getName()));
    options
        .getFilters()
        .getExcludes()
        .add(new AnnotationBehaviorFilter("@dev.trivet.internal.Internal"));
    options
        .getFilters()
        .getExcludes()
        .add((BehaviorFilter) member -> member.getSignature().contains("/internal/"));
    options.setOldClassPath(classPath(released));
    options.setNewClassPath(classPath(current));

    List<JApiClass> classes =
        new JarArchiveComparator(options).compare(archives(released), archives(current));

    assertThat(classes)
        .extracting(JApiClass::getFullyQualifiedName)
        .contains(
            "dev.trivet.client.TrivetClient",
            "dev.trivet.errors.ErrorCode",
            "dev.trivet.testcontainers.TrivetContainer");
    List<JApiClass> broken = classes.stream().filter(type -> !type.isBinaryCompatible()).toList();
    assertThat(broken.size()).as(() -> report(broken)).isZero();
  }

  private Path releasedTestcontainers(List<Path> released)
      throws IOException, InterruptedException {
    Path sources = Version.sources(Release.V0_7, directory, "client/testcontainers/src/main/java");
    Path classes = Files.createDirectory(directory.resolve("classes"));
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", classes.toString()));
    arguments.addAll(List.of("-cp", String.join(File.pathSeparator, classPath(released))));
    try (Stream<Path> files = Files.walk(sources)) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
    }
    runTool("javac", arguments.toArray(String[]::new));
    return classes;
  }

  private Path jarOf(String version, Path classes) {
    Path jar = directory.resolve("trivet-testcontainers-" + version + ".jar");
    runTool("jar", "-cf", jar.toString(), "-C", classes.toString(), ".");
    return jar;
  }

  private static void runTool(String name, String... arguments) {
    assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
        .as(name)
        .isZero();
  }

  /** The jars of one version, and then the other libraries of this test. */
  private static List<String> classPath(List<Path> jars) {
    return Stream.concat(
            jars.stream().map(Path::toString),
            Splitter.on(File.pathSeparator)
                .splitToStream(System.getProperty("java.class.path"))
                .filter(entry -> !entry.contains("/target/")))
        .toList();
  }

  /**
   * The versions of protoc differ in base classes and protected methods, which japicmp rejects. No
   * program can extend these classes, so only what it can call and assign counts. The upgrade steps
   * say to compile programs again.
   */
  private static void assertMessagesCompatible(List<Path> released, List<Path> current)
      throws IOException, ClassNotFoundException {
    try (URLClassLoader before = loaderOf(released);
        URLClassLoader now = loaderOf(current)) {
      Set<String> names = usedMessages(before);
      assertThat(names)
          .contains("dev.trivet.proto.etcd.RangeRequest$Builder")
          .doesNotContain("dev.trivet.proto.log.Command");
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

  /** Those in the signatures of the API, and those in their own signatures. */
  private static Set<String> usedMessages(ClassLoader release)
      throws IOException, ClassNotFoundException {
    Deque<String> unvisited = new ArrayDeque<>();
    ClassPath.from(release).getAllClasses().stream()
        .map(ClassPath.ClassInfo::getName)
        .filter(ApiCompatibilityIT::isPromised)
        .forEach(unvisited::add);
    Set<String> messages = new TreeSet<>();
    while (!unvisited.isEmpty()) {
      Class<?> type = release.loadClass(unvisited.remove());
      if (Modifier.isPublic(type.getModifiers())) {
        Stream.<Executable>concat(Stream.of(type.getMethods()), Stream.of(type.getConstructors()))
            .flatMap(member -> MESSAGE.matcher(member.toGenericString()).results())
            .map(MatchResult::group)
            .filter(messages::add)
            .forEach(unvisited::add);
      }
    }
    return messages;
  }

  private static Set<String> usableParts(Class<?> type) {
    Set<String> parts = new TreeSet<>();
    for (Method method : type.getMethods()) {
      if (!method.getDeclaringClass().getName().startsWith("dev.trivet.")
          || INHERITED.contains(method.getName())) {
        continue;
      }
      parts.add(
          (Modifier.isStatic(method.getModifiers()) ? "static " : "")
              + method.getName()
              + MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                  .descriptorString());
    }
    Stream.of(type.getFields())
        .forEach(field -> parts.add(field.getType() + " " + field.getName()));
    addSupertypes(type, parts);
    parts.removeIf(part -> part.matches(".*dev.trivet.[\\w./]*internal.*"));
    parts.removeIf(part -> part.contains("GeneratedMessage"));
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
    return API.matcher(name).matches() && !REMOVED.contains(name);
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
