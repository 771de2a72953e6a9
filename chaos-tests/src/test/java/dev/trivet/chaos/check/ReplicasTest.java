package dev.trivet.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ReplicasTest {
  private static final Replicas.Digest FIRST = new Replicas.Digest("n1", 70, 10, 0xabc);

  @Test
  void equalHashesAreKept() {
    Judgement judgement =
        Replicas.check(2, List.of(FIRST, new Replicas.Digest("n2", 70, 10, 0xabc)), List.of());

    assertThat(judgement.passed()).as("%s", judgement).isTrue();
  }

  @Test
  void anotherHashIsBroken() {
    Judgement judgement =
        Replicas.check(2, List.of(FIRST, new Replicas.Digest("n2", 70, 10, 0xabd)), List.of());

    assertThat(judgement.findings())
        .singleElement()
        .extracting(Finding::promise)
        .isEqualTo("all nodes hold the same state");
  }

  @Test
  void whatCannotBeComparedProvesNothing() {
    Judgement judgement =
        Replicas.check(2, List.of(FIRST, new Replicas.Digest("n2", 70, 20, 0xabd)), List.of());

    assertThat(judgement.outcome()).isEqualTo(Outcome.UNDECIDED);
    assertThat(judgement.note()).isEqualTo("2 of 2 nodes gave a digest, of 2 different revisions");
  }

  @Test
  void aNodeThatGivesNoDigestLeavesTheRunUndecided() {
    List<Replicas.Digest> two = List.of(FIRST, new Replicas.Digest("n2", 70, 10, 0xabc));

    assertThat(Replicas.check(3, two, List.of()).outcome()).isEqualTo(Outcome.UNDECIDED);
    assertThat(Replicas.check(3, List.of(), List.of()).outcome()).isEqualTo(Outcome.UNDECIDED);
  }

  @Test
  void aNodeThatFoundADifferenceItselfIsBelieved() {
    Judgement judgement =
        Replicas.check(3, List.of(FIRST), List.of(new Replicas.Complaint("n3", "mine differs")));

    assertThat(judgement.findings()).singleElement().asString().contains("n3 says: mine differs");
  }
}
