package dev.trivet.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Versions;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TransferStepsTest {
  private final ObjectMachine machine;

  TransferStepsTest(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
    machine.accept(
        ObjectCommand.newBuilder()
            .setCreateBucket(NewBucket.newBuilder().setBucket("locked").setObjectLock(true)));
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void aRetryAddsNoVersionAndAConcurrentWriteIsNotSuperseded() {
    Manifest first = machine.accept(imported("v1", 0)).getManifest();

    assertThat(machine.accept(imported("v1", 0)).getManifest()).isEqualTo(first);
    assertThat(machine.apply(imported("v2", 0)).getRefusal().getCode())
        .isEqualTo("PRECONDITION_FAILED");
    assertThat(machine.accept(imported("v2", first.getVersion())).getManifest().getVersion())
        .isGreaterThan(first.getVersion());
  }

  @Test
  void anImportReplacesTheMarkerOfALifecycleRule() {
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    Manifest first = machine.accept(imported("v1", 0)).getManifest();
    expire(first);
    assertThat(latest().getIsExpiryMarker()).isTrue();

    Manifest second = machine.accept(imported("v2", first.getVersion())).getManifest();

    assertThat(latest()).isEqualTo(second);
    assertThat(oldVersions()).isEqualTo(1);
  }

  @Test
  void aWriteInTrivetIsKeptEvenAfterItHasExpired() {
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    Manifest first = machine.accept(imported("v1", 0)).getManifest();
    ObjectCommand.Builder put =
        ObjectCommand.newBuilder().setPut(imported("", 0).getTransfer().getPut());
    expire(machine.accept(put).getManifest());

    assertThat(machine.apply(imported("v2", first.getVersion())).getRefusal().getCode())
        .isEqualTo("PRECONDITION_FAILED");
    assertThat(latest().getIsExpiryMarker()).isTrue();
  }

  @Test
  void aVersionThatWasDestroyedMeanwhileDoesNotStopAnImport() {
    assertThat(machine.apply(imported("v2", 7)).hasRefusal()).as("at level 7").isTrue();
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());

    assertThat(machine.accept(imported("v2", 7)).getManifest()).isEqualTo(latest());
  }

  @Test
  void belowLevel8AnExpiryLeavesAnOrdinaryMarker() {
    Manifest first = machine.accept(imported("v1", 0)).getManifest();
    expire(first);

    assertThat(latest().getIsDeleteMarker()).isTrue();
    assertThat(latest().getIsExpiryMarker()).isFalse();
    assertThat(machine.apply(imported("v2", first.getVersion())).hasRefusal()).isTrue();
  }

  @Test
  void aCopyOfAnImportedVersionIsAnOrdinaryOne() {
    machine.accept(imported("v1", 0));
    ObjectCommand.Builder copy = ObjectCommand.newBuilder();
    copy.getCopyBuilder()
        .setBucket("locked")
        .setKey("copy")
        .getSourceBuilder()
        .setBucket("locked")
        .setKey("key");

    assertThat(machine.accept(copy).getManifest().hasImportedFrom()).isFalse();
  }

  /** The imported versions are from 1970, and a written one expires within three days. */
  private void expire(Manifest version) {
    ObjectCommand.Builder configure = ObjectCommand.newBuilder();
    configure
        .getConfigureBucketBuilder()
        .setBucket("locked")
        .setKind(BucketConfig.Kind.LIFECYCLE)
        .getConfigBuilder()
        .addRulesBuilder()
        .setIsEnabled(true)
        .setExpirationDays(1);
    machine.accept(configure);
    machine.millis += 3 * ObjectMachine.DAY;
    Command.Builder maintain = Command.newBuilder();
    maintain
        .getMaintainObjectsBuilder()
        .setBucket("locked")
        .addCandidatesBuilder()
        .setKey("key")
        .setVersion(version.getVersion());
    machine.accept(maintain);
  }

  private Manifest latest() {
    return machine.read(rows -> requireNonNull(Versions.find(rows, "locked", "key", "")));
  }

  private long oldVersions() {
    return machine.read(rows -> ObjectQueries.requireBucket(rows, "locked")).getOldVersionCount();
  }

  private static ObjectCommand.Builder imported(String versionId, long follows) {
    TransferStep.Builder step = TransferStep.newBuilder().setFollowsVersion(follows);
    step.getSourceBuilder().setBucket("old").setVersionId(versionId);
    step.getPutBuilder()
        .setBucket("locked")
        .setKey("key")
        .getContentBuilder()
        .setMd5(ByteString.copyFrom(new byte[16]));
    return ObjectCommand.newBuilder().setTransfer(step);
  }
}
