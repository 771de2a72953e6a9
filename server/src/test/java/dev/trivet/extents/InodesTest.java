package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Inodes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class InodesTest {
  private static final DiskSpace.Usage EMPTY = new DiskSpace.Usage(1L << 40, 1L << 40, 256 << 20);

  @ParameterizedTest
  @CsvSource({"1000000, 4096, 2048", "3200, 400, 200"})
  void scarceInodesReachTheLimitsOfAFullDisk(long total, long soft, long hard) {
    assertThat(EMPTY.limitedBy(new Inodes(total, 2 * soft)).freeBytes()).isEqualTo(1L << 40);
    assertThat(EMPTY.limitedBy(new Inodes(total, soft)).aboveSoftLimit()).isZero();
    DiskSpace full = new DiskSpace(() -> EMPTY.limitedBy(new Inodes(total, hard)));

    assertThatThrownBy(() -> full.requireRoom(1))
        .hasMessageContaining(hard + " inodes free")
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_SPACE));
  }

  @Test
  void aFileSystemWithoutALimitIsNeverShortOfInodes() {
    assertThat(EMPTY.limitedBy(Inodes.UNLIMITED)).isEqualTo(EMPTY);
    assertThat(Inodes.UNLIMITED.areExhausted()).isFalse();
  }
}
