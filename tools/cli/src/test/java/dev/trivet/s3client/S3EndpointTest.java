package dev.trivet.s3client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class S3EndpointTest {
  @ParameterizedTest
  @ValueSource(strings = {"s3.invalid", "s3.invalid:443", "127.0.0.1:9000", "//s3.invalid"})
  void anAddressWithoutItsSchemeIsRejected(String address) {
    assertThatThrownBy(() -> S3Endpoint.parse(address))
        .hasMessageContaining("http[s]://HOST[:PORT]");
  }

  @Test
  void theSchemeChoosesTlsAndTheDefaultPort() {
    assertThat(S3Endpoint.parse("https://s3.invalid/"))
        .isEqualTo(new S3Endpoint(true, "s3.invalid", 443));
  }
}
