package dev.trivet.plugin.agent;

import dev.trivet.mount.kernel.DescriptorSocket;
import dev.trivet.plugin.http.UnixHttpClient;
import dev.trivet.plugin.keeper.Keeper;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Packs the keeper plugin from the agent's own container, so it needs no registry: the Java
 * runtime, the system libraries that this JVM has loaded, and the keeper's jars.
 */
final class KeeperFiles {
  static final String JAVA = "/runtime/bin/java";
  static final String CLASS_PATH = "/jars/*";

  /** The JDK's classes as a CDS archive, which deploy/image/assemble writes. It is optional. */
  static final String CLASS_ARCHIVE = "/runtime/lib/keeper.jsa";

  /** A class from each module that the keeper uses. */
  private static final List<Class<?>> MODULES =
      List.of(Keeper.class, DescriptorSocket.class, UnixHttpClient.class);

  /** The paths that programs name for the dynamic loader, on x86-64 and arm64. */
  private static final List<Path> LOADERS =
      List.of(Path.of("/lib64/ld-linux-x86-64.so.2"), Path.of("/lib/ld-linux-aarch64.so.1"));

  private KeeperFiles() {}

  /** As {@link KeeperPlugin.Packer#pack}. */
  static Path pack(String config) throws IOException {
    Path staging = Files.createTempDirectory("keeper");
    Path tar = staging.resolveSibling(staging.getFileName() + ".tar");
    try {
      Path root = staging.resolve("rootfs");
      Path runtime = Path.of(System.getProperty("java.home")).toRealPath();
      link(root, Path.of("/runtime"), runtime);
      for (Path jar : jars()) {
        link(root, Path.of(CLASS_PATH).resolveSibling(jar.getFileName()), jar);
      }
      for (Path library : systemLibraries(runtime)) {
        link(root, library, library);
      }
      Files.writeString(staging.resolve("config.json"), config);
      Archive.writeFollowingLinks(staging, List.of("config.json", "rootfs"), tar);
      return tar;
    } catch (IOException e) {
      Files.deleteIfExists(tar);
      throw e;
    } finally {
      try (Stream<Path> staged = Files.walk(staging)) {
        for (Path each : staged.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  private static void link(Path root, Path name, Path target) throws IOException {
    Path link = root.resolve(Path.of("/").relativize(name));
    Files.createDirectories(link.getParent());
    Files.createSymbolicLink(link, target);
  }

  static Set<Path> jars() throws IOException {
    try {
      Set<Path> jars = new TreeSet<>();
      for (Class<?> type : MODULES) {
        jars.add(Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()));
      }
      return jars;
    } catch (URISyntaxException e) {
      throw new IOException("cannot locate the keeper's jars", e);
    }
  }

  /** Each under its own name, and under the names of the links that the loader looks for. */
  private static Set<Path> systemLibraries(Path runtime) throws IOException {
    Set<Path> mapped = new TreeSet<>();
    for (String line : Files.readAllLines(Path.of("/proc/self/maps"))) {
      if (line.matches(".* /\\S+\\.so[.0-9]*")) {
        mapped.add(Path.of(line.substring(line.lastIndexOf(' ') + 1)));
      }
    }
    mapped.removeIf(library -> library.startsWith(runtime));
    Set<Path> names = new TreeSet<>(mapped);
    for (Path directory : mapped.stream().map(Path::getParent).distinct().toList()) {
      try (Stream<Path> siblings = Files.list(directory)) {
        for (Path link : siblings.filter(Files::isSymbolicLink).filter(Files::exists).toList()) {
          if (mapped.contains(link.toRealPath())) {
            names.add(link);
          }
        }
      }
    }
    LOADERS.stream().filter(Files::exists).forEach(names::add);
    return names;
  }
}
