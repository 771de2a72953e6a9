package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.state.cluster.FeatureLevel;
import org.junit.jupiter.api.Test;

/** Older nodes do not know reservations. */
final class AllocateLevelTest {
  @Test
  void onlyAMutationThatAllocatesNeedsLevelOne() {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder()
            .addOperations(Operation.newBuilder().setWrite(Write.getDefaultInstance()));
    assertThat(level(mutation)).isZero();

    mutation.addOperations(Operation.newBuilder().setAllocate(Allocate.getDefaultInstance()));
    assertThat(level(mutation)).isEqualTo(FeatureLevel.STORAGE_CONTROL);
  }

  private static int level(MutateVolume.Builder mutation) {
    return FeatureLevel.requiredBy(Command.newBuilder().setMutateVolume(mutation).build());
  }
}
