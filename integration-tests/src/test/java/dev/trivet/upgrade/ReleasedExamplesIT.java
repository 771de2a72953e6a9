package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.LocalCluster;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The last release's examples compile and run with this library, without Trivet's other modules or
 * flags.
 */
@Tag("long")
final class ReleasedExamplesIT {
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";
  private static final String SOURCES = "client/examples/src/main/java/dev/trivet/examples";
  private static final String DEPENDENCIES =
      "{grpc,netty,protobuf,proto,guava,failureaccess,gson,perfmark,jspecify}-*.jar";
  private static final Map<String, String> LAST_LINES =
      Map.of(
          "PutAndGet", "examples/config/size = large",
          "CompareAndSwap", "counter is 10",
          "WatchPrefix", "DELETE examples/jobs/1",
          "LeasedKey", "registered: false",
          "FencedLock", "written after releasing it: false",
          "LeaderElection", "the leader is 10.0.0.7:5432",
          "BlobRoundTrip", "hello, blob");

  @TempDir private Path directory;

  @Test
  void everyExampleRuns() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path sources = Version.sources(Release.V0_7, directory, SOURCES).resolve(SOURCES);

    try (LocalCluster cluster = LocalCluster.at(directory, 1, List.of(QUICK_START))) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      for (Map.Entry<String, String> example : LAST_LINES.entrySet()) {
        String main = sources.resolve(example.getKey() + ".java").toString();
        assertThat(run(java, QUICK_START, "-cp", classPath(), main, cluster.endpoints().getFirst()))
            .endsWith(example.getValue());
      }
    }
  }

  private static String classPath() throws IOException, URISyntaxException {
    List<String> entries = new ArrayList<>();
    for (Class<?> type : List.of(TrivetClient.class, ErrorCode.class)) {
      entries.add(
          Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    }
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(Path.of("../deploy/target/trivet/lib"), DEPENDENCIES)) {
      jars.forEach(jar -> entries.add(jar.toString()));
    }
    return String.join(File.pathSeparator, entries);
  }

  private List<String> run(String... command) throws IOException, InterruptedException {
    Path out = directory.resolve("example.out");
    Path err = directory.resolve("example.err");
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("exited").isTrue();
      assertThat(process.exitValue()).as(Files.readString(err)).isZero();
      return Files.readAllLines(out);
    } finally {
      process.destroyForcibly();
    }
  }
}
