package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The child of a mount has native cryptography, and the application does not get it. */
@Tag("long")
@Timeout(240)
final class OwnMountCipherIT {
  @TempDir private Path directory;

  @Test
  void onlyTheChildLoadsTheNativeLibrary() throws Exception {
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

          assertThat(Files.readString(Path.of("/proc", Long.toString(child), "maps")))
              .contains("conscrypt");
          assertThat(Files.readString(Path.of("/proc/self/maps"))).doesNotContain("conscrypt");
        }
      }
    }
  }
}
