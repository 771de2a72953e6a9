package dev.trivet.installer.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.installer.pki.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the CA's name constraints with OpenSSL. */
@Tag("system")
final class BrowserCaIT {
  private static final Path OPENSSL = Path.of("/usr/bin/openssl");

  @TempDir private Path directory;
  private final CertificateAuthority.Issued root = CertificateAuthority.create(Instant.now());
  private final String bundle = root.certificate() + root.key();
  private final String node =
      issue("10.0.0.1", "localhost", "127.0.0.1", "203.0.113.5", "2001:db8::5", "*.s3.example.com");
  private final String browserCa =
      new Credentials(
              Pem.firstCertificate(bundle),
              bundle,
              List.of(Pem.certificate(node)),
              new LinkedHashMap<>())
          .browserCa()
          .orElseThrow();

  @Test
  void theNodesAndAReplacementOnAPrivateAddressAreAccepted() throws IOException {
    assertThat(verify(browserCa, node)).contains(": OK");
    assertThat(verify(browserCa, issue("192.168.7.7", "localhost"))).contains(": OK");
  }

  @ParameterizedTest
  @ValueSource(strings = {"example.com", "bank.example", "203.0.113.6", "2001:db8::6"})
  void anotherNameIsAcceptedOnlyByTrivetsOwnClients(String name) throws IOException {
    assertThat(verify(browserCa, issue(name))).contains("permitted subtree violation");
    assertThat(verify(root.certificate(), issue(name))).contains(": OK");
  }

  @Test
  void thereIsNoneWithoutTlsOrForTheOperatorsCa() {
    assertThat(new Credentials("", bundle, List.of(), new LinkedHashMap<>()).browserCa()).isEmpty();
    assertThat(
            new Credentials(root.certificate(), "", List.of(), new LinkedHashMap<>()).browserCa())
        .isEmpty();
  }

  private String issue(String... names) {
    return new CertificateAuthority(bundle, bundle)
        .issue(List.of(names), Instant.now())
        .certificate();
  }

  private String verify(String ca, String certificate) throws IOException {
    assumeTrue(Files.isExecutable(OPENSSL), "needs openssl");
    Files.writeString(directory.resolve("ca"), ca);
    Files.writeString(directory.resolve("node"), certificate);
    Process process =
        new ProcessBuilder(
                OPENSSL.toString(), "verify", "-purpose", "sslserver", "-CAfile", "ca", "node")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    return new String(process.getInputStream().readAllBytes(), UTF_8);
  }
}
