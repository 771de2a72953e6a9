package dev.trivet.driver.docker.agent;

import dev.trivet.common.PrivateDirectory;
import dev.trivet.driver.docker.keeper.Keeper;
import dev.trivet.mount.kernel.DescriptorSocket;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Packs the keeper plugin from the agent's own container, so it needs no registry: the Java
 * runtime, the system libraries that this JVM has loaded, and the keeper's jars and flags.
 *
 * @param flags {@code deploy/jvm/keeper.args}
 */
record KeeperFiles(Path flags) implements KeeperPlugin.Packer {
  /** In the plugin. An installed keeper is replaced when this changes, not with every new image. */
  static final String CLASS_PATH = "/keeper-3/*";

  /** Starts the keeper in the plugin. */
  static final List<String> COMMAND =
      List.of(
          "/runtime/bin/java",
          "@/keeper.args",
          "-XX:SharedArchiveFile=/runtime/lib/keeper.jsa",
          "-cp",
          CLASS_PATH,
          Keeper.class.getName());

  /** A class from each module that the keeper uses. */
  private static final List<Class<?>> MODULES =
      List.of(Keeper.class, DescriptorSocket.class, PrivateDirectory.class);

  /** What the keeper needs of the runtime. Only the image's has the class archive. */
  private static final List<String> RUNTIME_FILES =
      List.of(
          "bin/java",
          "conf",
          "lib/jvm.cfg",
          "lib/keeper.jsa",
          "lib/modules",
          "lib/server/libjvm.so",
          "lib/libextnet.so",
          "lib/libjava.so",
          "lib/libjimage.so",
          "lib/libjli.so",
          "lib/libnet.so",
          "lib/libnio.so",
          "lib/libsyslookup.so",
          "lib/libverify.so",
          "lib/libzip.so");

  private static final Path RUNTIME = Path.of(System.getProperty("java.home"));

  /** The paths that programs name for the dynamic loader, on x86-64 and arm64. */
  private static final List<Path> LOADERS =
      List.of(Path.of("/lib64/ld-linux-x86-64.so.2"), Path.of("/lib/ld-linux-aarch64.so.1"));

  static KeeperFiles ofImage() {
    return new KeeperFiles(RUNTIME.resolveSibling("jvm/keeper.args"));
  }

  @Override
  public Path pack(String config) throws IOException {
    Path staging = Files.createTempDirectory("keeper");
    Path tar = staging.resolveSibling(staging.getFileName() + ".tar");
    try {
      Path root = staging.resolve("rootfs");
      link(root, Path.of("/keeper.args"), flags);
      for (String name : RUNTIME_FILES) {
        if (Files.exists(RUNTIME.resolve(name))) {
          link(root, Path.of("/runtime", name), RUNTIME.resolve(name));
        }
      }
      for (Class<?> type : MODULES) {
        link(root, Path.of(CLASS_PATH).resolveSibling(type.getSimpleName() + ".jar"), jarOf(type));
      }
      for (Path library : systemLibraries()) {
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

  private static Path jarOf(Class<?> type) {
    return Path.of(URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString()));
  }

  /** Each under its own name, and under the names of the links that the loader looks for. */
  private static Set<Path> systemLibraries() throws IOException {
    Path runtime = RUNTIME.toRealPath();
    List<Path> loaded =
        Files.readAllLines(Path.of("/proc/self/maps")).stream()
            .filter(line -> line.matches(".* /\\S+\\.so[.0-9]*"))
            .map(line -> Path.of(line.substring(line.lastIndexOf(' ') + 1)))
            .filter(library -> !library.startsWith(runtime))
            .toList();
    Set<Path> names = new TreeSet<>(loaded);
    for (Path directory : loaded.stream().map(Path::getParent).distinct().toList()) {
      try (Stream<Path> siblings = Files.list(directory)) {
        for (Path link : siblings.filter(Files::isSymbolicLink).filter(Files::exists).toList()) {
          if (loaded.contains(link.toRealPath())) {
            names.add(link);
          }
        }
      }
    }
    LOADERS.stream().filter(Files::exists).forEach(names::add);
    return names;
  }
}
