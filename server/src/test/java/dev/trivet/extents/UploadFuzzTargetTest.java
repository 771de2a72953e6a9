package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The inputs next to the fuzzer's seed, without the fuzzer. */
final class UploadFuzzTargetTest {
  @Test
  void anUploadWithAnyByteChangedOrCutOffStoresOnlyWhatWasAccepted(@TempDir Path directory)
      throws IOException {
    byte[] seed = UploadFuzzTarget.seeds().getFirst();
    try (LocalExtents local = LocalExtents.open(directory)) {
      assertThat(UploadFuzzTarget.check(local, seed)).isOne();

      for (int i = 0; i < seed.length; i++) {
        byte[] changed = seed.clone();
        changed[i] ^= (byte) (1 << (i % 8));
        var _ = UploadFuzzTarget.check(local, changed);
        var _ = UploadFuzzTarget.check(local, Arrays.copyOf(seed, i));
      }
    }
    assertThat(RawFrames.extentFiles(directory)).isEmpty();
  }
}
