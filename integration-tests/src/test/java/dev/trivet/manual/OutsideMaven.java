package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds projects outside the checkout. Its local repository has this build's libraries as {@code
 * mvn install} leaves them, and shares the other groups with the user's.
 */
final class OutsideMaven {
  private static final Map<String, String> MODULES =
      Map.of(
          "trivet-parent", ".",
          "trivet-bom", "client/bom",
          "trivet-proto", "proto",
          "trivet-client", "client/library",
          "trivet-files", "client/files",
          "trivet-nio", "client/nio",
          "trivet-fuse", "client/fuse");

  final String version;

  private final Path repository;

  OutsideMaven(Path directory) throws IOException {
    version =
        Pattern.compile("<version>(.*)</version>")
            .matcher(Files.readString(Path.of("../pom.xml")))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    repository = Files.createDirectories(directory.resolve("repository"));
    shareDownloads();
    Path libraries = Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib"));
    for (Map.Entry<String, String> module : MODULES.entrySet()) {
      String name = module.getKey() + "-" + version;
      Path target =
          Files.createDirectories(repository.resolve("dev/trivet", module.getKey(), version));
      Files.copy(Path.of("..", module.getValue(), "pom.xml"), target.resolve(name + ".pom"));
      if (Files.exists(libraries.resolve(name + ".jar"))) {
        Files.copy(libraries.resolve(name + ".jar"), target.resolve(name + ".jar"));
      }
    }
  }

  private void shareDownloads() throws IOException {
    Path shared = Path.of(System.getProperty("user.home"), ".m2/repository");
    if (Files.isDirectory(shared)) {
      try (DirectoryStream<Path> groups =
          Files.newDirectoryStream(shared, group -> !group.endsWith("dev"))) {
        for (Path group : groups) {
          Files.createSymbolicLink(repository.resolve(group.getFileName()), group);
        }
      }
    }
  }

  /** Copies a project without its build's output. */
  static Path copy(Path project, Path target) throws IOException {
    try (Stream<Path> all = Files.walk(project)) {
      for (Path each : all.filter(path -> !path.startsWith(project.resolve("target"))).toList()) {
        Files.copy(each, target.resolve(project.relativize(each)));
      }
    }
    return target;
  }

  void run(Path project, String... goals) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("mvn", "-B", "-q"));
    command.add("-Dmaven.repo.local=" + repository);
    command.addAll(List.of(goals));
    Path log = project.resolve("maven.log");
    ProcessBuilder maven = new ProcessBuilder(command).directory(project.toFile());
    maven.environment().put("JAVA_HOME", System.getProperty("java.home"));
    maven.environment().put("MAVEN_OPTS", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1");
    Process process = maven.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor()).as(Files.readString(log)).isZero();
    } finally {
      process.destroy();
    }
  }

  /** The command for a JVM with none of the test's classes and flags. */
  static List<String> java(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(System.getProperty("java.home") + "/bin/java");
    command.addAll(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of(arguments));
    return command;
  }
}
