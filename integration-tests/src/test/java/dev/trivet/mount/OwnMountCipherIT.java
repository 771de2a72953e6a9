package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The child of a mount prepares its cipher as {@code trivet mount} does. */
@Tag("long")
@Timeout(240)
final class OwnMountCipherIT {
  @TempDir private Path directory;

  @Test
  void theChildCompilesItsCipherBeforeAnyFileIsUsed() throws Exception {
    MountableMachine.require();
    TestCertificates pem = new TestCertificates(directory, "ca").sign("node");
    TlsFiles files = new TlsFiles(pem.certificate("node"), pem.key("node"), null);
    NodeTls tls = new NodeTls(Certificates.read(files, InstantSource.system()), null);
    Path mountpoint = Files.createDirectory(directory.resolve("mount"));
    try (InProcessCluster nodes =
        new InProcessCluster(directory, 1, options -> options.with(tls))) {
      nodes.awaitStart("n1");
      try (TrivetClient client =
          TrivetClient.builder(List.of(nodes.endpoint()))
              .deadline(Duration.ofMinutes(1))
              .trust(pem.authority())
              .connect()) {
        client.volumes().create("data", 0, false);
        List<ProcessHandle> others = ProcessHandle.current().children().toList();

        try (VolumeMount _ = VolumeMount.open(client, "data", mountpoint, "test")) {
          List<ProcessHandle> started =
              ProcessHandle.current().children().filter(each -> !others.contains(each)).toList();
          assertThat(started).hasSize(1);
          long child = started.getFirst().pid();

          // The second column is the compiler, and 4 is the optimizing one.
          await()
              .atMost(Duration.ofMinutes(2))
              .pollInterval(Duration.ofSeconds(1))
              .untilAsserted(
                  () ->
                      assertThat(jcmd(child, "Compiler.codelist").lines().filter(this::isCipher))
                          .anyMatch(line -> line.matches("\\d+ 4 \\d+ \\S+GHASH\\.update.*"))
                          .anyMatch(line -> line.matches("\\d+ 4 \\d+ \\S+CounterMode\\.crypt.*")));
          assertThat(jcmd(child, "VM.command_line")).contains(compilerCommandsOfTheLauncher());
        }
      }
    }
  }

  private boolean isCipher(String line) {
    return line.contains("com.sun.crypto.provider.");
  }

  private static List<String> compilerCommandsOfTheLauncher() throws IOException {
    return Files.readAllLines(Path.of("../deploy/jvm/mount.args")).stream()
        .filter(line -> line.startsWith("-XX:CompileCommand="))
        .toList();
  }

  private static String jcmd(long pid, String command) throws IOException, InterruptedException {
    Path program = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(program.toString(), Long.toString(pid), command)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
