package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.VolumeRecord;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The options for a new volume's root directory and sharing mode. */
final class DriverOptionsTest {
  @Test
  void aSharingModeMakesTheVolumeShared() {
    CreateVolumeRequest request = DriverOptions.of(Map.of("sharing", " Delegated")).toRequest("v");

    assertThat(request.getShared()).isTrue();
    assertThat(request.getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
  }

  @Test
  void anExistingVolumeConflictsOnlyWithAModeThatIsNamed() {
    VolumeRecord volume =
        VolumeRecord.newBuilder().setShared(true).setSharing(Sharing.SHARING_DELEGATED).build();

    DriverOptions.of(Map.of("shared", "true")).requireMatch(volume);
    DriverOptions.of(Map.of("sharing", "delegated")).requireMatch(volume);
    assertThatThrownBy(() -> DriverOptions.of(Map.of("sharing", "strict")).requireMatch(volume))
        .hasMessageContaining("exists with sharing=delegated");
  }

  @ParameterizedTest
  @CsvSource({
    "uid, ' 1000 ', uid: 1000",
    "gid, 4294967294, gid: 4294967294",
    "mode, 770, mode: 504",
    "mode, 0o770, mode: 504",
    "mode, 02775, mode: 1533",
    "mode, 1777, mode: 1023",
    "mode, 0504, mode: 324",
    "mode, 0, mode: 0"
  })
  void aValueReachesTheRequest(String option, String value, String expected) {
    DriverOptions options = DriverOptions.of(Map.of(option, value));

    assertThat(options.toRequest("v").getRoot().toString()).isEqualToIgnoringNewLines(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "uid, postgres, must be a number",
    "uid, '', must be a number",
    "uid, -1, must be a number",
    "gid, 4294967295, must be a number",
    "gid, 99999999999999999999, must be a number",
    "mode, 493, must be octal",
    "sharing, true, must be strict or delegated",
    "mode, 17777, must be octal",
    "mode, u+rwx, must be octal",
    "mode, 504, write 0504 or 0770"
  })
  void aMalformedValueIsRejected(String option, String value, String message) {
    assertThatThrownBy(() -> DriverOptions.of(Map.of(option, value)))
        .hasMessageContainingAll(option, message);
  }

  @Test
  void withoutThemTheRequestSuitsAnOlderCluster() {
    assertThat(DriverOptions.of(Map.of()).toRequest("v").hasRoot()).isFalse();
  }
}
