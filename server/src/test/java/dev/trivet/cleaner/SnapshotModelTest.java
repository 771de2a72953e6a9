package dev.trivet.cleaner;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.PurgeTrash;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.DeleteSnapshot;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.MemoryBackup;
import dev.trivet.state.MemoryStandby;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.SnapshotAudit;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.index.IndexAudit;
import dev.trivet.state.volumes.index.IndexBackfill;
import dev.trivet.state.volumes.layers.SnapshotSpace;
import dev.trivet.state.volumes.layers.SnapshotSpace.Sizes;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import dev.trivet.testing.Seeds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Seeded programs of file changes, snapshots, clones, rollbacks, deletions, restores, cleaner steps
 * and crashes, compared with a model in which every snapshot and clone is a full copy. Background
 * work advances a few rows at a time, so that every command meets it halfway. Half of the programs
 * start without the space index, and build it on their way.
 */
@Tag("system")
final class SnapshotModelTest {
  private static final int PROGRAMS =
      Math.max(20, Integer.getInteger("trivet.programs", 10_000) / 25);
  private static final int STEPS = 500;
  private static final int MAX_VOLUMES = 4;
  private static final int MAX_SNAPSHOTS = 4;

  @Test
  void everySnapshotReadsAsItWasAndDeletingAllLeavesNothing() {
    Set<String> situations = new TreeSet<>();
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      try {
        new Program(seed, situations).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertThat(situations)
        .contains(
            "clone of an unfinished clone",
            "rollback of an unfinished clone",
            "snapshot with an orphan",
            "destroyed while in use",
            "backup of an unfinished clone",
            "backup during a rollback",
            "a backup takes over a range",
            "mount during a rollback",
            "moved a saved slice",
            "deleted a snapshot during the backfill",
            "deleting one snapshot frees bytes",
            "snapshots share bytes",
            "a clone keeps a snapshot's bytes");
  }

  @Test
  void aSnapshotThatEndsWithItsRollbackLeavesNoSavedRow() {
    TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
    long file = node.create("file");
    var _ =
        node.write(
            file, node.upload(List.of(TestVolume.inline(0, ByteString.copyFromUtf8("old")))));
    Command.Builder command = Command.newBuilder();
    command.getVolumeSnapshotBuilder().getCreateBuilder().addVolumes("v").setName("s");
    node.accept(command);
    node.unlink("file");
    command.getCloseSessionBuilder().setSessionId(node.record().getSessionId());
    node.accept(command);
    command
        .getVolumeSnapshotBuilder()
        .getRollbackBuilder()
        .setVolume("v")
        .setName("s")
        .setDiscard(true);
    node.accept(command);
    command.getVolumeSnapshotBuilder().getDeleteBuilder().setVolume("v").setName("s");
    node.accept(command);

    node.sweep();

    assertThat(node.content(file).toStringUtf8()).isEqualTo("old");
    List<byte[]> saved =
        node.read(rows -> SnapshotChecks.values(rows, Table.SAVED_ROW, new byte[0]));
    assertThat(saved).isEmpty();
  }

  /** A snapshot's files, and their attributes when it was taken. */
  private record Frozen(ModelTree tree, Map<String, Attributes> attributes) {}

  private static final class Volume {
    final String name;
    final Map<String, Frozen> snapshots = new TreeMap<>();
    ModelTree tree;
    @Nullable ModelMount mount;

    Volume(String name, ModelTree tree) {
      this.name = name;
      this.tree = tree;
    }
  }

  private static final class Program {
    private final Random random;
    private final Set<String> situations;
    private final TestVolume node;
    private final List<Volume> volumes = new ArrayList<>();
    private final List<Volume> trash = new ArrayList<>();
    private final Map<Long, Frozen> snapshotSessions = new TreeMap<>();

    /** Varies, so that some programs finish their background work and others rarely do. */
    private final int sweepRows;

    private final MemoryStandby standby;
    private Cleaner cleaner;
    private MemoryBackup lastBackup;
    private int lastNumber = 100;

    Program(long seed, Set<String> situations) {
      this.random = new Random(seed);
      this.situations = situations;
      this.standby = new MemoryStandby(seed);
      this.sweepRows = 4 << (seed % 5);
      this.node = new TestVolume(seed % 2 == 0 ? FeatureLevel.HIGHEST : FeatureLevel.LAYOUT);
      this.cleaner = node.cleaner(CleanerPolicy.EAGER);
      this.lastBackup = node.read(MemoryBackup::new);
    }

    void run() {
      close(node.record().getSessionId());
      volumes.add(new Volume(node.record().getName(), new ModelTree()));
      node.proposals = this::proposeAfterChanges;
      for (int i = 0; i < STEPS; i++) {
        if (i == STEPS / 2) {
          node.upgrade();
        }
        step(pick(volumes));
        if (i % 10 == 0) {
          compare();
        }
        if (i % 4 == 0) {
          backUp();
        }
        if (i % 70 == 69) {
          var _ = node.read(standby::followOrAbandon);
        }
      }
      standby.promote();
      settle();
      if (random.nextBoolean()) {
        List.copyOf(snapshotSessions.keySet()).forEach(this::close);
        node.sweep();
        volumes.forEach(this::deleteSnapshotsAndCompareSizes);
        settle();
      }
      deleteEverything();
    }

    private void step(Volume volume) {
      int choice = random.nextInt(100);
      if (choice < 48) {
        change(volume);
      } else if (choice < 66) {
        var _ = cleaner.step();
      } else if (choice < 78) {
        ExpireDue.Builder sweep = ExpireDue.newBuilder().setLimit(1 + random.nextInt(sweepRows));
        accept(Command.newBuilder().setExpireDue(sweep));
      } else if (choice < 85) {
        takeOrDeleteSnapshot(volume);
      } else if (choice < 89) {
        cloneOrDelete(volume);
      } else if (choice < 91) {
        rollBack(volume);
      } else if (choice < 94) {
        openOrCloseSnapshot(volume);
      } else {
        disturb(volume, choice - 94);
      }
    }

    private void disturb(Volume volume, int kind) {
      switch (kind) {
        case 0 -> unmount(volume);
        case 1 -> node.flush();
        case 2 -> {
          node.crash();
          cleaner = node.cleaner(CleanerPolicy.EAGER);
        }
        case 3 -> emptyTrash();
        case 4 -> replaceWithRestoredCopy(volume);
        default -> node.unlinkGarbage();
      }
    }

    private void backUp() {
      lastBackup = node.backUpAfter(lastBackup);
      note("a backup takes over a range", lastBackup.reusedRanges() > 0);
      assertThat(lastBackup.rows())
          .isEqualTo(node.read(rows -> new MemoryBackup(rows, Map.of())).rows());
    }

    private void replaceWithRestoredCopy(Volume volume) {
      note("backup of an unfinished clone", isUnfinishedClone(volume));
      note("backup during a rollback", isRollingBack(volume));
      backUp();
      MemoryBackup backup = lastBackup;
      Volume copy = new Volume("v" + ++lastNumber, volume.tree.copy());
      copy.snapshots.putAll(volume.snapshots);
      Command begin = backup.begin(Section.Kind.VOLUME, volume.name, copy.name);
      RestoreJob job = accept(begin.toBuilder()).getRestoreJob();
      backup
          .steps(
              job,
              TestVolume.LOG_TIME,
              id -> node.extents.store(backup.content(id, node.extents.files)))
          .forEach(step -> accept(step.toBuilder()));
      accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1)));
      delete(volume, true);
      volumes.add(copy);
    }

    private Outcome proposeAfterChanges(Command command) {
      while (random.nextInt(3) == 0) {
        Volume volume = pick(volumes);
        if (random.nextInt(4) == 0) {
          takeOrDeleteSnapshot(volume);
        } else {
          change(volume);
        }
      }
      note(
          "moved a saved slice",
          command.getMoveSlices().getMovesList().stream().anyMatch(m -> m.getGeneration() != 0));
      return node.apply(command);
    }

    private void change(Volume volume) {
      ModelMount mount = volume.mount;
      if (mount == null) {
        long session = ++lastNumber;
        if (!succeedsUnlessRollingBack(volume, open(volume.name, session))) {
          situations.add("mount during a rollback");
          return;
        }
        mount = new ModelMount(node, session, volume.tree, random);
        volume.mount = mount;
      }
      mount.change();
    }

    private void unmount(Volume volume) {
      if (volume.mount != null) {
        close(volume.mount.session);
        volume.mount = null;
        volume.tree = volume.tree.copy();
      }
    }

    private void takeOrDeleteSnapshot(Volume volume) {
      if (random.nextInt(MAX_SNAPSHOTS + 1) < volume.snapshots.size()) {
        deleteSnapshot(volume, pick(volume.snapshots.keySet()));
        return;
      }
      String name = "s" + ++lastNumber;
      CreateSnapshot.Builder create =
          CreateSnapshot.newBuilder().setName(name).addVolumes(volume.name);
      if (succeedsUnlessRollingBack(volume, of(SnapshotCommand.newBuilder().setCreate(create)))) {
        volume.snapshots.put(name, freeze(volume));
        note("snapshot with an orphan", !volume.tree.orphans.isEmpty());
      }
    }

    private void deleteSnapshot(Volume volume, String name) {
      DeleteSnapshot.Builder delete =
          DeleteSnapshot.newBuilder().setVolume(volume.name).setName(name);
      accept(of(SnapshotCommand.newBuilder().setDelete(delete)));
      volume.snapshots.remove(name);
      note("deleted a snapshot during the backfill", node.read(IndexBackfill::hasBacklog));
    }

    /** Each deletion frees what was predicted, whatever the memory limit of the measurement. */
    private void deleteSnapshotsAndCompareSizes(Volume volume) {
      long id = record(volume).getId();
      Sizes atFirst = sizes(id, Integer.MAX_VALUE);
      long heldAtFirst = node.read(rows -> SnapshotChecks.heldBytes(rows, id));
      while (!volume.snapshots.isEmpty()) {
        String name = pick(volume.snapshots.keySet());
        long generation =
            node.read(rows -> requireNonNull(SnapshotTable.find(rows, id, name))).getGeneration();
        Sizes sizes = sizes(id, Integer.MAX_VALUE);
        assertThat(sizes(id, 2 + random.nextInt(8))).isEqualTo(sizes);
        long held = node.read(rows -> SnapshotChecks.heldBytes(rows, id));

        deleteSnapshot(volume, name);
        node.sweep();

        long freed = held - node.read(rows -> SnapshotChecks.heldBytes(rows, id));
        assertThat(sizes.exclusiveBytes()).containsEntry(generation, freed);
        note("deleting one snapshot frees bytes", freed > 0);
      }
      assertThat(heldAtFirst - node.read(rows -> SnapshotChecks.heldBytes(rows, id)))
          .isEqualTo(atFirst.totalBytes());
      long exclusive = atFirst.exclusiveBytes().values().stream().mapToLong(each -> each).sum();
      note("snapshots share bytes", atFirst.totalBytes() > exclusive);
    }

    private Sizes sizes(long volume, int maxRanges) {
      note(
          "a clone keeps a snapshot's bytes",
          node.read(rows -> SnapshotChecks.sharesSavedExtent(rows, volume)));
      return node.read(
          rows -> requireNonNull(SnapshotSpace.measure(rows, volume, maxRanges, () -> false)));
    }

    private void cloneOrDelete(Volume volume) {
      if (random.nextInt(MAX_VOLUMES - 1) < volumes.size() - 1 && random.nextBoolean()) {
        delete(volume, random.nextBoolean());
      } else if (volumes.size() < MAX_VOLUMES && !isRollingBack(volume)) {
        Map.Entry<String, Frozen> source = pickSource(volume);
        String name = "v" + ++lastNumber;
        CreateVolume.Builder create =
            CreateVolume.newBuilder().setName(name).setFrom(source.getKey());
        note("clone of an unfinished clone", isUnfinishedClone(volume));
        accept(Command.newBuilder().setCreateVolume(create));
        volumes.add(new Volume(name, source.getValue().tree().copy()));
        assertThat(freeze(volumes.getLast()).attributes())
            .isEqualTo(source.getValue().attributes());
      }
    }

    private void delete(Volume volume, boolean purge) {
      unmount(volume);
      note("destroyed while in use", purge && record(volume).getSnapshots().getUsers() > 0);
      DeleteVolume.Builder delete = DeleteVolume.newBuilder().setName(volume.name).setPurge(purge);
      accept(Command.newBuilder().setDeleteVolume(delete));
      volumes.remove(volume);
      if (!purge) {
        trash.add(volume);
      }
    }

    /** Restores the volume that was removed last, and destroys the others. */
    private void emptyTrash() {
      if (!trash.isEmpty()) {
        UndeleteVolume.Builder undelete = UndeleteVolume.newBuilder().setName(trash.getLast().name);
        accept(Command.newBuilder().setUndeleteVolume(undelete));
        volumes.add(trash.getLast());
      }
      accept(Command.newBuilder().setPurgeTrash(PurgeTrash.newBuilder().setAll(true)));
      trash.clear();
    }

    private void rollBack(Volume volume) {
      if (volume.snapshots.isEmpty() || isRollingBack(volume)) {
        return;
      }
      unmount(volume);
      note("rollback of an unfinished clone", isUnfinishedClone(volume));
      Map.Entry<String, Frozen> target = pick(volume.snapshots.entrySet());
      Frozen replaced = freeze(volume);
      RollbackVolume.Builder rollback =
          RollbackVolume.newBuilder()
              .setVolume(volume.name)
              .setName(target.getKey())
              .setDiscard(random.nextBoolean());
      Outcome outcome = accept(of(SnapshotCommand.newBuilder().setRollback(rollback)));
      volume.tree = target.getValue().tree().copy();
      for (VolumeSnapshot taken : outcome.getVolumeSnapshots().getSnapshotsList()) {
        volume.snapshots.put(taken.getName(), replaced);
      }
    }

    private void openOrCloseSnapshot(Volume volume) {
      if (random.nextInt(2) < snapshotSessions.size()) {
        close(pick(snapshotSessions.keySet()));
      } else if (!isRollingBack(volume)) {
        Map.Entry<String, Frozen> source = pickSource(volume);
        long session = ++lastNumber;
        accept(open(source.getKey(), session));
        snapshotSessions.put(session, source.getValue());
      }
    }

    private Map.Entry<String, Frozen> pickSource(Volume volume) {
      if (volume.snapshots.isEmpty() || random.nextInt(3) == 0) {
        return Map.entry(volume.name + "@now", freeze(volume));
      }
      Map.Entry<String, Frozen> snapshot = pick(volume.snapshots.entrySet());
      return Map.entry(volume.name + "@" + snapshot.getKey(), snapshot.getValue());
    }

    /** Runs all background work to its end. */
    private void settle() {
      node.proposals = node::apply;
      node.sweep();
      for (int steps = 0; cleaner.step(); steps++) {
        assertThat(steps).as("the cleaner comes to rest").isLessThan(20_000);
      }
      node.sweep();
      compare();
      node.assertScrubIsClean();
      check(SnapshotChecks::assertEverySavedRowIsNeeded);
      for (Volume volume : volumes) {
        check(rows -> SnapshotChecks.assertNothingElseIsStored(rows, record(volume), volume.tree));
      }
    }

    private void deleteEverything() {
      emptyTrash();
      List.copyOf(volumes).forEach(volume -> delete(volume, true));
      node.sweep();
      compare();
      List.copyOf(snapshotSessions.keySet()).forEach(this::close);
      node.sweep();
      assertThat(node.extents.files).isEmpty();
      for (Table table :
          List.of(
              Table.VOLUME,
              Table.VOLUME_SNAPSHOT,
              Table.SAVED_ROW,
              Table.SPACE_INDEX,
              Table.INODE,
              Table.DENTRY,
              Table.SLICE,
              Table.XATTR,
              Table.ORPHAN,
              Table.SESSION,
              Table.DUE)) {
        check(rows ->
            assertThat(SnapshotChecks.values(rows, table, new byte[0])).as(table.name()).isEmpty());
      }
      check(SnapshotChecks::assertReferencesAreExact);
    }

    private void compare() {
      check(rows -> {
        volumes.forEach(volume -> compare(rows, volume));
        snapshotSessions.forEach((id, frozen) ->
            compare(VolumeView.of(rows, VolumeQueries.requireSession(rows, id)), frozen));
        SnapshotChecks.assertReferencesAreExact(rows);
        assertThat(IndexAudit.isConsistent(rows)).as("the index is consistent").isTrue();
      });
    }

    private void compare(Rows rows, Volume volume) {
      VolumeView live = VolumeView.named(rows, volume.name);
      var _ = SnapshotChecks.assertHolds(live, volume.tree, node.extents);
      assertThat(SnapshotTable.named(rows, live.id()))
          .map(VolumeSnapshot::getName)
          .containsExactlyInAnyOrderElementsOf(volume.snapshots.keySet());
      assertThat(live.volume().getSnapshots().getCount()).isEqualTo(volume.snapshots.size());
      if (!isUnfinishedClone(volume)) {
        assertThat(SnapshotAudit.suspects(rows, live.volume()))
            .allMatch(each ->
                SnapshotChecks.hasOrphanWithoutData(
                    VolumeView.snapshot(rows, live.volume(), each)));
      }
      volume.snapshots.forEach(
          (name, frozen) -> compare(VolumeView.named(rows, volume.name + "@" + name), frozen));
    }

    private void compare(VolumeView view, Frozen frozen) {
      assertThat(SnapshotChecks.assertHolds(view, frozen.tree(), node.extents))
          .isEqualTo(frozen.attributes());
    }

    private Frozen freeze(Volume volume) {
      return new Frozen(
          volume.tree.copy(),
          node.read(rows ->
              SnapshotChecks.assertHolds(
                  VolumeView.named(rows, volume.name), volume.tree, node.extents)));
    }

    private boolean succeedsUnlessRollingBack(Volume volume, Command.Builder command) {
      boolean isRollingBack = isRollingBack(volume);
      assertThat(node.apply(command.build()).getRefusal().getCode())
          .isEqualTo(isRollingBack ? "VOLUME_IN_USE" : "");
      return !isRollingBack;
    }

    private boolean isRollingBack(Volume volume) {
      return record(volume).getSnapshots().getRollbackGeneration() != 0;
    }

    private boolean isUnfinishedClone(Volume volume) {
      return record(volume).getSnapshots().getOriginVolumeId() != 0;
    }

    private VolumeRecord record(Volume volume) {
      return node.read(rows -> VolumeView.requireVolume(rows, volume.name));
    }

    private static Command.Builder open(String name, long session) {
      return Command.newBuilder()
          .setOpenSession(
              OpenSession.newBuilder()
                  .setVolume(name)
                  .setSessionId(session)
                  .setTtlMillis(3_600_000));
    }

    private void close(long session) {
      accept(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(session)));
      snapshotSessions.remove(session);
    }

    private static Command.Builder of(SnapshotCommand.Builder command) {
      return Command.newBuilder().setVolumeSnapshot(command);
    }

    private Outcome accept(Command.Builder command) {
      Outcome outcome = node.apply(command.build());
      assertThat(outcome.getRefusal().getMessage()).isEmpty();
      return outcome;
    }

    private void check(Consumer<Rows> assertion) {
      var _ =
          node.read(rows -> {
            assertion.accept(rows);
            return true;
          });
    }

    private void note(String situation, boolean hasOccurred) {
      if (hasOccurred) {
        situations.add(situation);
      }
    }

    private <T> T pick(Collection<T> choices) {
      return List.copyOf(choices).get(random.nextInt(choices.size()));
    }
  }
}
