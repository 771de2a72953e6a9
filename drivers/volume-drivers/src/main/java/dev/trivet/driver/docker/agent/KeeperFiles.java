package dev.trivet.driver.docker.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Packs the keeper plugin from the agent's own container, so it needs no registry: the script,
 * Perl, and the modules and libraries that the script loads.
 *
 * @param script {@code deploy/image/keeper}
 */
record KeeperFiles(Path script) implements KeeperPlugin.Packer {
  static final String PERL = "/usr/bin/perl";

  /** In the plugin. An installed keeper is replaced when this changes, not with every new image. */
  static final String SCRIPT = "/keeper-2";

  /** The paths that programs name for the dynamic loader, on x86-64 and arm64. */
  private static final List<Path> LOADERS =
      List.of(Path.of("/lib64/ld-linux-x86-64.so.2"), Path.of("/lib/ld-linux-aarch64.so.1"));

  /** The image has the script beside the Java runtime. */
  static KeeperFiles ofImage() {
    return new KeeperFiles(Path.of(System.getProperty("java.home")).resolveSibling("keeper"));
  }

  @Override
  public Path pack(String config) throws IOException {
    Path staging = Files.createTempDirectory("keeper");
    Path tar = staging.resolveSibling(staging.getFileName() + ".tar");
    try {
      Path root = staging.resolve("rootfs");
      link(root, Path.of(SCRIPT), script);
      for (Path file : neededFiles()) {
        link(root, file, file);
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

  /** Each under its own name, and under the names of the links that the loader looks for. */
  private Set<Path> neededFiles() throws IOException {
    String listing =
        new String(Program.outputOf(List.of(PERL, script.toString(), "--files")), UTF_8);
    List<Path> loaded = listing.lines().map(Path::of).toList();
    Set<Path> names = new TreeSet<>(loaded);
    names.add(Path.of(PERL));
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
