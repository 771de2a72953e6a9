package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import com.google.protobuf.TextFormat;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OptionChangesTest {
  /** Its operator has set the quota. */
  private static final VolumeRecord VOLUME =
      VolumeRecord.newBuilder()
          .setName("v")
          .setQuotaBytes(5_000)
          .setDurability(Durability.DURABILITY_FSYNC)
          .setShared(true)
          .build();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quota:1k     | size:1024                   | ''
          quota:1k     | quota:1k snapshots:daily=7  | snapshot_schedule { daily: 7 }
          quota:1k     | quota:2k                    | quota_bytes: 2048
          quota:1k     | ''                          | quota_bytes: 0
          ''           | durability:close            | durability: DURABILITY_CLOSE
          shared:true  | spares:true                 | shared: false spares: true
          ''           | backup:false                | skips_backups: true
          ''           | shared:false                | shared: false
          shared:true  | sharing:delegated           | sharing: SHARING_DELEGATED
          from:a uid:1 | ''                          | ''
          """)
  void onlyWhatTheFileHasChangedIsApplied(String before, String now, String expected) {
    UpdateVolume update =
        OptionChanges.forNewContainer(recorded(before), mount("shop", now)).orElseThrow();

    assertThat(settings(update)).isEqualTo(expected);
    assertThat(OptionChanges.changesSettings(update)).isEqualTo(!expected.isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "from:a, from:b, trivet volume rm v",
    "uid:1, uid:2, chown",
    "'', ro:true, ro and suid",
    "'', qouta:1k, unknown option"
  })
  void aChangeThatCannotTakeEffectIsRejected(String before, String now, String message) {
    VolumeRecord volume = recorded(before);

    assertThatThrownBy(() -> OptionChanges.forNewContainer(volume, mount("shop", now)))
        .hasMessageContaining(message);
  }

  @Test
  void anUnchangedFileAndAServiceOutsideAStackUndoNothing() {
    VolumeRecord volume = recorded("quota:1k shared:true");

    assertThat(OptionChanges.forNewContainer(volume, mount("shop", "shared:true quota:1k")))
        .isEmpty();
    assertThat(OptionChanges.forNewContainer(volume, mount("", "uid:5")))
        .map(OptionChangesTest::settings)
        .hasValue("");
  }

  @Test
  void aSecondStackIsRejectedUnlessItHasSharedTheVolumeBefore() {
    VolumeRecord volume = recorded("");
    MountSpec staging = mount("staging", "");

    assertThatThrownBy(() -> OptionChanges.forNewContainer(volume, staging))
        .hasMessageContainingAll("belongs to the stack shop", "external: true");

    VolumeRecord shared =
        volume.toBuilder()
            .addStackOptions(
                OptionChanges.forOldContainer(volume, staging).orElseThrow().getStackOptions())
            .build();
    assertThat(OptionChanges.forNewContainer(shared, mount("staging", "quota:1k"))).isPresent();
    assertThat(OptionChanges.forNewContainer(shared, mount("shop", "quota:1k"))).isPresent();
  }

  @Test
  void aContainerFromBeforeTheDriverOnlyAddsAMissingSchedule() {
    MountSpec mount = mount("shop", "quota:1k snapshots:daily=7");

    assertThat(OptionChanges.forOldContainer(VOLUME, mount))
        .map(OptionChangesTest::settings)
        .hasValue("snapshot_schedule { daily: 7 }");
    assertThat(OptionChanges.forOldContainer(recorded("quota:2k"), mount)).isEmpty();
  }

  private static VolumeRecord recorded(String options) {
    return VOLUME.toBuilder()
        .addStackOptions(
            OptionChanges.forOldContainer(VOLUME, mount("shop", options))
                .orElseThrow()
                .getStackOptions())
        .build();
  }

  private static String settings(UpdateVolume update) {
    return TextFormat.printer()
        .emittingSingleLine(true)
        .printToString(update.toBuilder().clearName().clearStackOptions())
        .strip();
  }

  private static MountSpec mount(String stack, String options) {
    return new MountSpec(
        "volume",
        "v",
        "/data",
        false,
        "",
        "trivet",
        Splitter.on(' ').omitEmptyStrings().withKeyValueSeparator(':').split(options),
        Map.of("com.docker.stack.namespace", stack));
  }
}
