package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

final class SecretsTest {
  @Test
  void theHighestVersionIsCurrent() {
    Set<String> names = Set.of("trivet-ca-9", "trivet-ca-10", "trivet-ca-key-11");

    assertThat(Secrets.current(Secrets.CA, names)).isEqualTo("trivet-ca-10");
    assertThat(Secrets.current(Secrets.CLUSTER, names)).isEqualTo("trivet-secret-1");
  }

  @Test
  void aKeyWhoseCertificateWasNeverStoredIsNotReused() {
    assertThat(Secrets.nextPair(Set.of("trivet-cert-1", "trivet-key-1", "trivet-key-2")))
        .isEqualTo(new Secrets.Pair("trivet-cert-3", "trivet-key-3"));
  }
}
