package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** node.args names two methods of the JDK, and a JVM ignores a name that no method has. */
@Tag("system")
@Timeout(180)
final class CipherWarmUpIT {
  @TempDir private Path directory;

  @Test
  void aNodeWithTlsCompilesItsCipherWithoutAnyClient() throws Exception {
    TestCertificates certificates = new TestCertificates(directory, "ca").sign("node");
    List<String> tls =
        List.of("--cert=" + certificates.certificate("node"), "--key=" + certificates.key("node"));
    Path log = Files.createFile(directory.resolve("compiler.log"));
    List<String> flags = List.of("-Xlog:jit+compilation=debug:file=" + log + "::filecount=0");

    try (LocalCluster cluster = LocalCluster.at(directory, 1, flags)) {
      cluster.start(cluster.nodes().getFirst(), List.of(), tls);

      // "b" marks a compilation that a thread has waited for, and 4 is the optimizing compiler.
      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(
              () ->
                  assertThat(Files.readAllLines(log).stream().filter(line -> line.contains(" b ")))
                      .anyMatch(line -> line.matches(".* b +4 +\\S+GHASH::update .*"))
                      .anyMatch(line -> line.matches(".* b +4 +\\S+CounterMode::crypt .*")));
    }
  }
}
