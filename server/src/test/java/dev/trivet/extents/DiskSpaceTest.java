package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DiskSpaceTest {
  private static final long AMPLE = 10L << 30;

  private long freeBytes = AMPLE;
  private long nanos;
  private final DiskSpace disk =
      new DiskSpace(() -> new DiskSpace.Usage(1L << 40, freeBytes, 0), () -> nanos);

  @Test
  void ampleSpaceIsMeasuredAgainOnlyAfterAMoment() {
    disk.requireRoom(1);
    freeBytes = 0;

    assertThat(disk.usage().freeBytes()).isEqualTo(AMPLE);
    nanos += TimeUnit.MILLISECONDS.toNanos(50);
    assertThat(disk.usage().freeBytes()).isZero();
  }

  @Test
  void ampleSpaceIsMeasuredAgainAfterManyBytes() {
    disk.requireRoom(8 << 20);
    freeBytes = 0;

    assertThat(disk.usage().freeBytes()).isZero();
  }

  @Test
  void scarceSpaceIsAlwaysMeasured() {
    freeBytes = 600 << 20;
    disk.requireRoom(1);
    freeBytes = 0;

    assertThat(disk.usage().freeBytes()).isZero();
  }
}
