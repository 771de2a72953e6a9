package dev.trivet.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ByteSizeTest {
  @ParameterizedTest
  @CsvSource({
    "0,0",
    "17,17",
    "1k,1024",
    "500M,524288000",
    "2g,2147483648",
    "10GB,10737418240",
    "10GiB,10737418240",
    "10Gi,10737418240",
    "1.5g,1610612736",
    "' 1 g ',1073741824",
    "512B,512",
    "0.1k,103",
    "9223372036854775807,9223372036854775807"
  })
  void aUnitIsAPowerOf1024(String text, long bytes) {
    assertThat(ByteSize.parse(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @CsvSource({"0,0 B", "1000,1000 B", "1536,1.5 KiB", "10485760,10 MiB", "129385889792,121 GiB"})
  void aSizeIsWrittenInItsLargestUnit(long bytes, String text) {
    assertThat(ByteSize.format(bytes)).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "k", "1x", "-1", "1.5", "1,5g", "1ib", "1e3", "9223372036854775808", "8192p"})
  void aMalformedOrTooLargeSizeIsRejectedAndQuoted(String text) {
    assertThatThrownBy(() -> ByteSize.parse(text))
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining("'" + text + "'");
  }
}
