package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DiskReserveTest {
  @Test
  void aPercentageIsOfTheDiskThatWillHoldTheDirectory(@TempDir Path disk) throws IOException {
    long total = Files.getFileStore(disk).getTotalSpace();

    assertThat(DiskReserve.bytes("20%", disk.resolve("not/yet"), _ -> {})).isEqualTo(total / 5);
    assertThat(DiskReserve.bytes(" 12.5 % ", disk, _ -> {})).isEqualTo(total / 8);
    assertThat(DiskReserve.bytes("2g", disk, _ -> {})).isEqualTo(2L << 30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"100%", "-1%", "%", "5g%", "NaN%", "5%%"})
  void anImpossiblePercentageIsRejected(String text) {
    assertThatThrownBy(() -> DiskReserve.bytes(text, Path.of(""), _ -> {}))
        .hasMessageContaining("below 100%");
  }
}
