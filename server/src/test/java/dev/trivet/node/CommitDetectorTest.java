package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.extents.io.CommitPriority;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.LogPosition;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CommitDetectorTest {
  private static final Outcome MUTATION =
      Outcome.newBuilder().setMutate(MutateResult.getDefaultInstance()).build();

  @Test
  void aSmallWriteIsACommit() {
    assertThat(isCommit(MUTATION)).isTrue();
  }

  @Test
  void aBulkCopyAndTheClustersOwnCommandsAreNot() {
    assertThat(isCommit(MUTATION, new Change.ExtentReferenced(new ExtentId(1, 1)))).isFalse();
    assertThat(isCommit(Outcome.newBuilder().setDone(Done.getDefaultInstance()).build())).isFalse();
  }

  private static boolean isCommit(Outcome outcome, Change... changes) {
    CommitPriority priority = new CommitPriority(InstantSource.fixed(Instant.ofEpochSecond(1000)));
    new CommitDetector(priority)
        .onApplied(new Applied(new LogPosition(1, 1), List.of(outcome), List.of(changes)));
    return priority.isServingCommits();
  }
}
