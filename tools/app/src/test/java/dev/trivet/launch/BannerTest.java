package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.TestCertificates;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.NodeTls;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class BannerTest {
  @Test
  void whatANodeWithACertificateTellsToDoNextIsByTls(@TempDir Path folder) throws Exception {
    TestCertificates authority = new TestCertificates(folder, "ca").sign("n1");
    TlsFiles files = new TlsFiles(authority.certificate("n1"), authority.key("n1"), null);
    NodeOptions clear =
        new NodeOptions(
            "n1",
            folder,
            new InitialMember.Addresses("h:1", "h:2", "h:3"),
            "",
            ClusterSecret.NONE,
            List.of());
    NodeTls tls = new NodeTls(Certificates.read(files, InstantSource.system()), null);

    assertThat(Banner.text(clear, "leader"))
        .contains("http://h:3/metrics", "trivet cluster status --endpoints h:3\n");
    assertThat(Banner.text(clear.with(tls), "leader"))
        .contains(
            "https://h:3/metrics", "https://h:3/ui/", "status --endpoints h:3 --cacert FILE\n");
  }
}
