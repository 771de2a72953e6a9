package dev.trivet.chaos.week;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class WeekTest {
  @Test
  void aPlanIsTheSameAfterItsFileAndHasEveryKindOfStep() throws IOException {
    List<Step> steps = Plan.of(1, 600);

    assertThat(Step.parseAll(steps.stream().map(step -> " " + step + " # note\r").toList()))
        .isEqualTo(steps);
    assertThat(steps).startsWith(Plan.of(1, 10).toArray(Step[]::new)).isNotEqualTo(Plan.of(2, 600));
    assertThat(Stream.concat(steps.stream(), Week.plantedSteps().stream()).map(Step::kind))
        .contains(Step.Kind.values());
  }

  @Test
  void aShortWeekMakesEveryMistake() {
    assertThat(Plan.of(7, 15))
        .map(Step::toString)
        .contains("second-replica", "start-first", "remove-dangling", "shut-down-all")
        .containsSequence("shrink-slots", "cut slots +15s");
  }

  @Test
  void aContainerOnNewDataOrOnAnotherReplicasIsFound() {
    Records.Origin first = new Records.Origin("slots-1", "a", "a");

    assertThat(ownData(first, new Records.Origin("slots-1", "a", "b"))).isEqualTo(Outcome.KEPT);
    assertThat(ownData(first, new Records.Origin("slots-1", "b", "b"))).isEqualTo(Outcome.BROKEN);
    assertThat(ownData(first, new Records.Origin("slots-2", "a", "b"))).isEqualTo(Outcome.BROKEN);
  }

  private static Outcome ownData(Records.Origin... origins) {
    return Invariants.ownData(List.of(origins), List.of()).outcome();
  }

  @Test
  void anInvariantWithoutRecordsIsUndecided() {
    assertThat(
            List.of(
                ownData(),
                Invariants.oneWriter(List.of()).outcome(),
                Invariants.versions(List.of(), List.of()).outcome(),
                Invariants.replacements(List.of(), new Causes(() -> 0)).outcome()))
        .containsOnly(Outcome.UNDECIDED);
  }

  @Test
  void aWrongStepIsRejected() {
    assertThatThrownBy(() -> Step.parse("explode 1")).hasMessage("there is no step 'explode'");
    assertThatThrownBy(() -> Step.parse("cut 4; reboot")).hasMessageContaining("'cut' takes");
  }

  @Test
  void aRestoreExcusesOnlyTheWritesSinceItsCopy() {
    List<Records.Attempt> attempts =
        List.of(
            new Records.Attempt("before", 1, 2),
            new Records.Attempt("during", 9, 11),
            new Records.Attempt("after", 21, 22),
            new Records.Attempt("failed", 23, 0));

    assertThat(presence(attempts, "before", "after").passed()).isTrue();
    assertThat(presence(attempts, "during", "failed").findings())
        .map(Finding::what)
        .containsExactly("'before' is not there", "'after' is not there");
    assertThat(presence(List.of()).outcome()).isEqualTo(Outcome.UNDECIDED);
  }

  private static Judgement presence(List<Records.Attempt> attempts, String... found) {
    List<Restores.Read> reads = List.of(new Restores.Read(30, 31, List.of(found)));
    return Invariants.presence(
        "db",
        Invariants.history("db", attempts, List.of(new Restores.Discarded(10, 20)), reads),
        true);
  }

  @Test
  void aFormerWriterMayFinishAWriteButNotBeginOne() {
    Records.Write first = new Records.Write(App.DB, "a", 1, 2);
    Records.Write successor = new Records.Write(App.DB, "b", 5, 6);

    assertThat(
            Invariants.oneWriter(List.of(first, successor, new Records.Write(App.DB, "a", 3, 9)))
                .passed())
        .isTrue();
    assertThat(
            Invariants.oneWriter(List.of(first, successor, new Records.Write(App.DB, "a", 7, 9)))
                .passed())
        .isFalse();
  }

  @Test
  void aRollbackAllowsOlderVersionsOnlyUntilANewOneHasRun() {
    List<Records.Start> starts = new ArrayList<>(List.of(start(2, 10), start(1, 30)));
    List<Operator.Rollback> rollback = List.of(new Operator.Rollback(App.DB, 20, 2));
    assertThat(Invariants.versions(starts, List.of()).passed()).isFalse();
    assertThat(Invariants.versions(starts, rollback).passed()).isTrue();

    starts.addAll(List.of(start(3, 40), start(1, 50)));
    assertThat(Invariants.versions(starts, rollback).findings()).hasSize(1);
  }

  private static Records.Start start(int version, long millis) {
    return new Records.Start(App.DB, version, "c" + millis, millis);
  }

  @Test
  void aCauseExplainsOnlyItsOwnContainersAndTime() {
    Causes causes = new Causes(() -> 100_000);
    causes.begin(App.DB);
    causes.end(App.DB.stack());

    assertThat(causes.explains(end(App.DB, 100_000))).isTrue();
    assertThat(causes.explains(end(App.WEB, 100_000))).isFalse();
    assertThat(causes.explains(end(App.DB, 90_000))).isFalse();
    assertThat(causes.explains(end(App.DB, 200_000))).isFalse();
  }

  private static Observer.End end(App app, long millis) {
    return new Observer.End(
        new Observer.Container(1, "id", app.service(), "task", "1", "1"), millis, millis + 1_000);
  }
}
