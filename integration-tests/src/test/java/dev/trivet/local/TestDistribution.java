package dev.trivet.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** An unpacked distribution: the real launcher, with links to the built libraries and caches. */
public final class TestDistribution {
  static final Path LIBRARIES =
      Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib"));

  private TestDistribution() {}

  public static void install(Path directory) throws IOException {
    Files.createDirectories(directory);
    Files.copy(
        Path.of("../trivet"), directory.resolve("trivet"), StandardCopyOption.COPY_ATTRIBUTES);
    Files.createSymbolicLink(directory.resolve("deploy"), Path.of("../deploy").toRealPath());
    for (String name : List.of("lib", "commands.aot", "commands.jsa", "trivet.aot", "aot-origin")) {
      Files.createSymbolicLink(
          directory.resolve(name), LIBRARIES.toRealPath().resolveSibling(name));
    }
  }
}
