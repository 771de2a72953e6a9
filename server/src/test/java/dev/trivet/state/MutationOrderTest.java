package dev.trivet.state;

import static dev.trivet.state.DelegatedVolume.A;
import static dev.trivet.state.DelegatedVolume.FILE;
import static dev.trivet.state.DelegatedVolume.append;
import static dev.trivet.state.DelegatedVolume.mutation;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.cluster.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Several numbered mutations of a session in flight. Most append a byte to one file. */
final class MutationOrderTest {
  private static final String DUPLICATE_NAME = "make_node { parent: 1 name: 'file' }";

  private final DelegatedVolume volume = new DelegatedVolume();

  MutationOrderTest() {
    volume.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
  }

  @Test
  void aMutationThatOvertakesItsPredecessorIsAppliedOnlyByARetryAfterIt() {
    volume.assertRejected(appending(2, 1), ErrorCode.TOO_MANY_REQUESTS);
    volume.accept(appending(1, 0));
    volume.assertRejected(appending(3, 2), ErrorCode.TOO_MANY_REQUESTS);
    assertThat(sizeBytes()).isOne();

    volume.accept(appending(2, 1));
    volume.accept(appending(3, 2));

    assertThat(sizeBytes()).isEqualTo(3);
  }

  @Test
  void retriesOfTheLastFourGetTheirOutcomesAndChangeNothing() {
    List<Outcome> outcomes = new ArrayList<>();
    for (int number = 1; number <= 6; number++) {
      outcomes.add(volume.accept(appending(number, number - 1)));
    }

    for (int number = 3; number <= 6; number++) {
      assertThat(volume.apply(appending(number, number - 1))).isEqualTo(outcomes.get(number - 1));
    }
    volume.assertRejected(appending(2, 1), ErrorCode.INVALID_ARGUMENT);
    assertThat(sizeBytes()).isEqualTo(6);
  }

  @Test
  void nothingThatFollowsARejectionIsEverApplied() {
    Outcome first = volume.accept(appending(1, 0));
    Outcome rejection = volume.apply(numbered(2, 1, DUPLICATE_NAME));
    assertThat(rejection.hasRefusal()).isTrue();

    volume.assertRejected(appending(3, 2), ErrorCode.INVALID_ARGUMENT);
    volume.assertRejected(appending(4, 3), ErrorCode.TOO_MANY_REQUESTS);
    assertThat(volume.apply(appending(1, 0))).isEqualTo(first);
    assertThat(volume.apply(numbered(2, 1, DUPLICATE_NAME))).isEqualTo(rejection);
    volume.accept(appending(5, 0));
    volume.assertRejected(appending(3, 2), ErrorCode.INVALID_ARGUMENT);
    volume.assertRejected(appending(4, 3), ErrorCode.INVALID_ARGUMENT);

    assertThat(sizeBytes()).isEqualTo(2);
  }

  @Test
  void aMutationFollowsOnlyTheSessionsLast() {
    volume.accept(appending(1, 0));
    volume.accept(appending(2, 1));

    volume.assertRejected(appending(3, 1), ErrorCode.INVALID_ARGUMENT);

    assertThat(sizeBytes()).isEqualTo(2);
  }

  private static Command.Builder appending(long sequence, long follows) {
    return numbered(sequence, follows, append(FILE));
  }

  private static Command.Builder numbered(long sequence, long follows, String operation) {
    Command.Builder command = mutation(A, operation);
    command.getMutateVolumeBuilder().setSequence(sequence).setFollows(follows);
    return command;
  }

  private long sizeBytes() {
    return volume.found(A, "inode: " + FILE).getAttributes().getSizeBytes();
  }
}
