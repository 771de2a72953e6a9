package dev.trivet.driver.csi.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuantitiesTest {
  @ParameterizedTest
  @CsvSource({
    "1Gi, 1073741824",
    "1.5Ki, 1536",
    "2G, 2000000000",
    "3k, 3000",
    "1E, 1000000000000000000",
    "12E3, 12000",
    "1288490188800m, 1288490189",
    "7, 7",
    "'', 0"
  })
  void everyNotationIsReadAndRoundedUp(String text, long bytes) {
    assertThat(Quantities.bytes(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @CsvSource({"8Ei", "-1", "1e999999999", "1GB", "Gi"})
  void anythingElseIsNoSize(String text) {
    assertThat(Quantities.bytes(text)).isEqualTo(-1);
  }
}
