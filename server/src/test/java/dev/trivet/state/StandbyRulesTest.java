package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.volumes.VolumeQueries;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A standby's state machine. SnapshotModelTest and VersionModelTest cover its volumes and buckets.
 */
@Tag("system")
final class StandbyRulesTest {
  private final ObjectMachine source;
  private final MemoryStandby standby = new MemoryStandby(1);

  StandbyRulesTest(@TempDir Path directory) {
    source = new ObjectMachine(directory);
    source.accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
  }

  @AfterEach
  void close() {
    source.close();
  }

  @Test
  void keysLeasesAndCompactionsAreFollowed() {
    Random random = new Random(1);
    for (Command command : new KeyCommandMaker(random).commands(400)) {
      var _ = source.apply(command.toBuilder());
      if (random.nextInt(30) == 0) {
        var _ =
            source.apply(
                Command.newBuilder()
                    .setCompact(
                        CompactionRequest.newBuilder()
                            .setRevision(source.read(Counter.REVISION::in))));
      }
      if (random.nextInt(12) == 0) {
        var _ = source.read(standby::followOrAbandon);
      }
    }
    standby.promote();

    assertThat(standby.read(Counter.COMPACTED_REVISION::in)).isPositive();
  }

  @Test
  void onlyChangedChunksAreSent() {
    source.accept(ObjectMachine.createBucket(false));
    for (int i = 0; i < 100; i++) {
      source.accept(ObjectMachine.put("many-" + i, source.inline("x".repeat(15_000))));
    }
    assertThat(source.read(standby::follow)).isGreaterThan(8);
    assertThat(source.read(standby::follow)).isZero();

    source.accept(ObjectMachine.delete("many-50", ""));

    assertThat(source.read(standby::follow)).isBetween(1, 3);
  }

  @Test
  void anUpdateIsNotSealedWhileAChunkIsMissing() {
    List<StandbyStep> steps = source.read(standby::begin);

    assertThat(
            standby
                .apply(Command.newBuilder().setStandby(steps.getLast()))
                .getRefusal()
                .getMessage())
        .contains("lacks");
  }

  @Test
  void aPromotionAndNewMountsWaitForASealedUpdate() {
    source.accept(createVolume("v"));
    source.read(standby::begin).forEach(standby::send);
    StandbyStep promote =
        StandbyStep.newBuilder().setPromote(Promotion.getDefaultInstance()).build();

    assertThat(standby.send(promote).getStatus().getPhase()).isEqualTo(Phase.COMPARING);
    standby.work(1000);
    assertThat(standby.send(promote).getStatus().getPhase()).isEqualTo(Phase.MERGING);
    assertThat(ObjectMachine.error(standby.apply(open("v", 1)))).isEqualTo("RESTORING");
    standby.work(1000);
    assertThat(standby.send(promote).getStatus().getPhase()).isEqualTo(Phase.PROMOTED);
    assertThat(standby.accept(open("v", 1)).getSession().getIsReadOnly()).isFalse();
    assertThat(standby.accept(createVolume("new")).getVolume().getId()).isEqualTo(2);
  }

  @Test
  void aPausedMergeChangesNothingAndContinuesLater() {
    source.accept(createVolume("v"));
    source.read(standby::begin).forEach(standby::send);
    Command.Builder paused =
        Command.newBuilder()
            .setExpireDue(ExpireDue.newBuilder().setLimit(1000).setPausesMerge(true));

    standby.accept(paused);
    standby.accept(paused);

    assertThat(standby.status().getPhase()).isEqualTo(Phase.MERGING);
    standby.work(1000);
    assertThat(standby.status().getPhase()).isEqualTo(Phase.RELEASING);
  }

  @Test
  void mountsAreReadOnlyAndEndOnlyWhenTheirVolumeChanges() {
    source.accept(createVolume("same"));
    source.accept(createVolume("changed"));
    var _ = source.read(standby::follow);
    assertThat(standby.accept(open("same", 1)).getSession().getIsReadOnly()).isTrue();
    standby.accept(open("changed", 2));

    source.accept(
        Command.newBuilder()
            .setUpdateVolume(UpdateVolume.newBuilder().setName("changed").setQuotaBytes(1 << 30)));
    var _ = source.read(standby::follow);

    List<Long> sessions =
        standby.read(rows ->
            Stream.of(1L, 2L).filter(id -> VolumeQueries.session(rows, id) != null).toList());
    assertThat(sessions).containsExactly(1L);
  }

  private static Command.Builder createVolume(String name) {
    return Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(name));
  }

  private static Command.Builder open(String volume, long id) {
    return Command.newBuilder()
        .setOpenSession(
            OpenSession.newBuilder()
                .setVolume(volume)
                .setSessionId(id)
                .setTtlMillis(ObjectMachine.DAY));
  }
}
