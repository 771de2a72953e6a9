package dev.trivet.files.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.files.posix.FileSystem;
import dev.trivet.proto.api.VolumeResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FreeSpaceTest {
  @ParameterizedTest
  @CsvSource({"1000, 70, 72", "50, 70, 50", "0, 70, 72"})
  void theTotalIsWhatIsUsedPlusWhatIsFree(long quota, long disks, long total) {
    VolumeResponse.Builder response = VolumeResponse.newBuilder();
    response.getVolumeBuilder().setQuotaBytes(quota).setUsedBytes(2);
    response.getSpaceBuilder().setAvailableBytes(disks);

    assertThat(FreeSpace.of(response.build(), 0).usage())
        .isEqualTo(new FileSystem.Usage(total, total - 2, 0));
  }
}
