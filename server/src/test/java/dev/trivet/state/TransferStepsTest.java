package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Path;
import java.util.stream.Stream;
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

  @Test
  void transfersAndImportedKeysNeedTheirFeatureLevel() {
    Command.Builder key = Command.newBuilder();
    key.getCreateAccessKeyBuilder().setEncryptedSecret(ByteString.copyFromUtf8("x"));

    assertThat(
            Stream.of(key.build(), Command.newBuilder().setObject(imported("v1", 0)).build())
                .map(FeatureLevel::requiredBy))
        .containsOnly(FeatureLevel.LARGE_DATA);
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
