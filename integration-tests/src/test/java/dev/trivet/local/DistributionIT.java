package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The libraries, Java runtime and launcher that the image and the archive ship. */
@Tag("system")
final class DistributionIT {
  /** Where an ELF header names its machine, and two of the values. */
  private static final int MACHINE_OFFSET = 18;

  private static final int X86_64 = 62;
  private static final int ARM64 = 183;

  @TempDir private Path home;

  @Test
  void everyNativeLibraryIsThereForBothArchitectures() throws IOException {
    Map<String, Set<Integer>> machines = new TreeMap<>();
    for (Path jar : jars()) {
      try (ZipFile zip = new ZipFile(jar.toFile())) {
        for (ZipEntry entry : Collections.list(zip.entries())) {
          if (entry.getName().endsWith(".so") && !entry.getName().contains("musl")) {
            String library = entry.getName().replaceAll(".*/|[-_](linux|x86|amd|aarch|arm).*", "");
            machines.computeIfAbsent(library, _ -> new HashSet<>()).add(machine(zip, entry));
          }
        }
      }
    }

    assertThat(machines)
        .containsKeys("librocksdbjni", "libnetty_transport_native_epoll")
        .allSatisfy((library, found) -> assertThat(found).as(library).contains(X86_64, ARM64));
  }

  @Test
  void theRuntimeHasEveryModuleThatTrivetUses() throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("--list-deps", "--ignore-missing-deps", "--no-recursive"));
    jars().stream()
        .filter(jar -> String.valueOf(jar.getFileName()).matches("trivet-(?!proto).*"))
        .forEach(jar -> arguments.add(jar.toString()));
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output, true);

    int code =
        ToolProvider.findFirst("jdeps")
            .orElseThrow()
            .run(writer, writer, arguments.toArray(String[]::new));

    assertThat(code).as(output.toString()).isZero();
    assertThat(output.toString().lines().map(String::strip))
        .contains("java.base")
        .isSubsetOf(Files.readAllLines(Path.of("../deploy/modules")));
  }

  @Test
  void anArchiveUsesItsOwnRuntimeAndRunsOnlyOnItsArchitecture() throws Exception {
    TestDistribution.install(home);
    Path runtime = Files.createDirectory(home.toRealPath().resolve("runtime"));

    assertThat(run("uname -m >runtime/machine; ./trivet java-home")).isEqualTo(runtime.toString());
    assertThat(run("echo s390x >runtime/machine; ./trivet version; echo exit $?"))
        .contains("this archive is for s390x")
        .endsWith("exit 1");
  }

  @ParameterizedTest
  @CsvSource({"x86_64," + X86_64, "aarch64," + ARM64})
  void theShippedLibrariesHaveOnlyTheirOwnNativeCode(String name, int machine) throws IOException {
    Path script = Path.of("../deploy/copy-libraries").toRealPath();

    assertThat(
            run(
                "'%s' '%s' lib %s"
                    .formatted(script, TestDistribution.LIBRARIES.toRealPath(), name)))
        .isEmpty();

    List<Integer> machines = new ArrayList<>();
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(home.resolve("lib"), "{conscrypt,netty,rocksdb,zstd}*.jar")) {
      for (Path jar : jars) {
        try (ZipFile zip = new ZipFile(jar.toFile())) {
          for (ZipEntry entry : Collections.list(zip.entries())) {
            if (entry.getName().matches(".*\\.(so|dll|dylib|jnilib)")) {
              machines.add(machine(zip, entry));
            }
          }
        }
      }
    }
    assertThat(machines).containsExactly(machine, machine, machine);
    assertThat(run("od -An -tu1 -j%d -N1 lib/native/*".formatted(MACHINE_OFFSET)))
        .isEqualTo(Integer.toString(machine));
  }

  @Test
  void anArchiveThatWasUnpackedOverAnotherReleaseDoesNotRun() throws Exception {
    TestDistribution.install(home);
    Path libraries = home.resolve("lib");
    Files.delete(libraries);
    Files.createDirectory(libraries);
    for (Path jar : jars()) {
      Files.createSymbolicLink(libraries.resolve(jar.getFileName()), jar.toRealPath());
    }
    assertThat(run("./trivet version; echo exit $?")).endsWith("exit 0");

    Files.createFile(libraries.resolve("trivet-proto-0.6.0.jar"));

    assertThat(run("./trivet version; echo exit $?"))
        .contains("several releases", "into an empty directory")
        .endsWith("exit 1");
  }

  private static List<Path> jars() throws IOException {
    try (Stream<Path> files = Files.list(TestDistribution.LIBRARIES)) {
      return files.filter(file -> file.toString().endsWith(".jar")).toList();
    }
  }

  private static int machine(ZipFile zip, ZipEntry entry) throws IOException {
    try (InputStream bytes = zip.getInputStream(entry)) {
      bytes.skipNBytes(MACHINE_OFFSET);
      return bytes.read();
    }
  }

  private String run(String script) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("sh", "-c", script).directory(home.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), UTF_8).strip();
  }
}
