package dev.trivet.installer.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.pem.PemFiles;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CertificateAuthorityTest {
  private final Instant now = Instant.now();
  private final CertificateAuthority.Issued root = CertificateAuthority.create(now);
  private final CertificateAuthority authority =
      new CertificateAuthority(root.certificate(), root.certificate() + root.key());

  @Test
  void aNodeCertificateChainsToTheCaAndServesBothEndsOfAConnection() throws Exception {
    X509Certificate node =
        Pem.certificate(
            authority
                .issue(List.of("10.0.0.1", "*.s3.example.com", "10.0.0.1"), now)
                .certificate());

    PKIXParameters trust =
        new PKIXParameters(Set.of(new TrustAnchor(Pem.certificate(root.certificate()), null)));
    trust.setRevocationEnabled(false);
    CertPathValidator.getInstance("PKIX")
        .validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(node)), trust);
    assertThat(PemFiles.names(node)).containsExactly("10.0.0.1", "*.s3.example.com");
    assertThat(node.getExtendedKeyUsage())
        .containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
    assertThat(node.getBasicConstraints()).as("not a CA").isEqualTo(-1);
  }

  @Test
  void aCertificateDoesNotOutliveItsCa() {
    Instant end = Pem.certificate(root.certificate()).getNotAfter().toInstant();

    String late = authority.issue(List.of("a"), end.minusSeconds(60)).certificate();

    assertThat(Pem.certificate(late).getNotAfter().toInstant()).isEqualTo(end);
    assertThatThrownBy(() -> authority.issue(List.of("a"), end))
        .hasMessageContaining("the CA expired");
  }

  @Test
  void theKeyOfAnotherCaIsRejected() {
    CertificateAuthority mixed =
        new CertificateAuthority(root.certificate(), CertificateAuthority.create(now).key());

    assertThatThrownBy(() -> mixed.issue(List.of("a"), now)).hasMessageContaining("does not match");
  }

  @Test
  void theCertificateIsTakenFromABundleWithoutTheKey() {
    assertThat(Pem.firstCertificate(root.key() + root.certificate() + root.key()))
        .isEqualTo(root.certificate());
  }

  @Test
  void invalidNamesAreRejected() {
    for (String name : List.of("10.0.0.256", "a..b", "a/b", "https://a", "")) {
      assertThatThrownBy(() -> CertificateAuthority.requireValid(List.of(name)))
          .as(name)
          .hasMessageContaining("neither a DNS name");
    }
  }
}
