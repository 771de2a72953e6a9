package dev.trivet.mount.process;

import com.google.common.base.Splitter;
import dev.trivet.common.CheckedJvms;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.jvm.QuickCompiler;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The command for a JVM with this one's runtime and classes. */
public final class ChildJvm {
  /** The sizes are those of {@code deploy/jvm/mount.args}, which a library does not have. */
  private static final List<String> FLAGS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Xmx256m",
          "-XX:MaxDirectMemorySize=192m",
          "-XX:+UseCompactObjectHeaders",
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:G1PeriodicGCInterval=30000",
          "-XX:MaxHeapFreeRatio=50",
          "-Dslf4j.provider=" + ChildJvm.class.getPackageName() + ".ChildLog",
          "-Dslf4j.internal.verbosity=WARN",
          // Standard output carries the reports.
          "-XX:+DisplayVMOutputToStderr",
          "-Xlog:disable",
          "-Xlog:all=warning:stderr");

  /** These hold the parent's agents, debugger ports, heap size and classes. */
  private static final Set<String> PARENTS_VARIABLES =
      Set.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", CopiedClasses.VARIABLE);

  private ChildJvm() {}

  /**
   * Null if the runtime has no {@code java} command, or the classes are in neither files nor jars.
   *
   * @throws TrivetException LOCAL_IO if jars have to be copied, and that fails
   */
  public static @Nullable ProcessBuilder running(Class<?> main) {
    Path java = Path.of(System.getProperty("java.home", ""), "bin", "java");
    if (!Files.isExecutable(java)) {
      return null;
    }
    List<String> classPath = classPath(main.getClassLoader());
    return classPath.isEmpty() ? onCopies(java, main) : running(java, classPath, main);
  }

  private static @Nullable ProcessBuilder onCopies(Path java, Class<?> main) {
    ProcessBuilder builder = null;
    try {
      Path directory = Files.createTempDirectory("trivet-mount-");
      try {
        List<String> copies = CopiedClasses.copy(main.getClassLoader(), main.getName(), directory);
        if (!copies.isEmpty()) {
          builder = running(java, copies, main);
          builder.environment().put(CopiedClasses.VARIABLE, directory.toString());
        }
        return builder;
      } finally {
        if (builder == null) {
          CopiedClasses.remove(directory);
        }
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "failed to copy the classes of the mount's process to java.io.tmpdir: " + e, e);
    }
  }

  private static ProcessBuilder running(Path java, List<String> classPath, Class<?> main) {
    List<String> command = new ArrayList<>(List.of(java.toString()));
    command.addAll(FLAGS);
    command.addAll(QuickCompiler.flags());
    command.addAll(CheckedJvms.inheritedFlags());
    command.add("-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"));
    String overrides = System.getenv().getOrDefault("TRIVET_JVM_OPTIONS", "");
    // The JVM rejects two collectors.
    if (!overrides.matches("(?s).*\\+Use\\w+GC\\b.*")) {
      command.add("-XX:+UseG1GC");
    }
    command.addAll(Splitter.onPattern("\\s").omitEmptyStrings().splitToList(overrides));
    command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), main.getName()));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeAll(PARENTS_VARIABLES);
    return builder;
  }

  /** The files of a loader and its ancestors; empty if one of them has other sources. */
  static List<String> classPath(@Nullable ClassLoader first) {
    List<String> entries = new ArrayList<>();
    for (ClassLoader loader = first;
        loader != null && !loader.equals(ClassLoader.getPlatformClassLoader());
        loader = loader.getParent()) {
      if (loader instanceof URLClassLoader listed) {
        for (URL url : listed.getURLs()) {
          if (!url.getProtocol().equals("file")) {
            return List.of();
          }
          entries.add(path(url));
        }
      } else if (loader.equals(ClassLoader.getSystemClassLoader())) {
        entries.add(System.getProperty("java.class.path", ""));
        ModuleLayer.boot().configuration().modules().stream()
            .flatMap(module -> module.reference().location().stream())
            .filter(location -> "file".equals(location.getScheme()))
            .forEach(location -> entries.add(Path.of(location).toString()));
      } else {
        return List.of();
      }
    }
    return List.copyOf(entries);
  }

  private static String path(URL file) {
    try {
      return Path.of(file.toURI()).toString();
    } catch (URISyntaxException | IllegalArgumentException _) {
      // It is relative, or its spaces are not escaped.
      return file.getPath();
    }
  }
}
