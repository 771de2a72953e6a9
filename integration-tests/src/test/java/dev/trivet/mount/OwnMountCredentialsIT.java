package dev.trivet.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.process.ChildMountConfig;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.proto.mount.MountOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The child of a mount connects as its parent's client does. */
@Tag("long")
final class OwnMountCredentialsIT {
  @TempDir private Path directory;

  @Test
  void theChildHasTheCredentialsAlthoughTheirFilesAreGone() throws Exception {
    MountableMachine.require();
    TestCertificates pem = new TestCertificates(directory, "ca").sign("node").sign("app");
    TlsFiles files = new TlsFiles(pem.certificate("node"), pem.key("node"), pem.authority());
    NodeTls tls = new NodeTls(Certificates.read(files, InstantSource.system()), null);
    Path password = Files.writeString(directory.resolve("password"), "pässword\n");
    Path mountpoint = Files.createDirectory(directory.resolve("mount"));
    try (InProcessCluster nodes =
        new InProcessCluster(directory, 1, options -> options.with(tls))) {
      nodes.awaitStart("n1");
      TrivetClient.Builder builder =
          TrivetClient.builder(List.of(nodes.endpoint()))
              .deadline(Duration.ofMinutes(1))
              .trust(pem.authority())
              .certificate(pem.certificate("app"), pem.key("app"))
              .reloadCertificates();
      try (TrivetClient anonymous = builder.connect()) {
        anonymous.volumes().create("data", 0, false);
        anonymous.access().addUser("root", "pässword");
        anonymous.access().grantRole("root", "root");
        anonymous.access().enable();
      }
      try (TrivetClient root = builder.userWithPasswordFile("root", password).connect()) {
        Files.delete(password);
        Files.delete(pem.key("app"));

        try (VolumeMount mount = VolumeMount.open(root, "data", mountpoint, "test")) {
          Files.write(mountpoint.resolve("f"), new byte[1 << 20], CREATE, SYNC);
          assertThat(mount.isServed()).isTrue();
        }
        MountOrder order =
            ChildMountConfig.of(root, "data", mountpoint, "test", MountOptions.DEFAULT);
        try (TrivetClient copy = ChildMountConfig.connect(order.getClient())) {
          assertThat(copy.configuration()).isEqualTo(root.configuration());
          assertThat(copy.configuration().passwordFile()).isEqualTo(password);
          assertThat(copy.configuration().certificateFiles().key()).isEqualTo(pem.key("app"));
        }
      }
    }
  }
}
