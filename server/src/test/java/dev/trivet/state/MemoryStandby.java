package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.DropGarbage;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.proto.standby.ChunkList;
import dev.trivet.proto.standby.FollowedBackup;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.SealUpdate;
import dev.trivet.proto.standby.StagedChunk;
import dev.trivet.proto.standby.StandbyResult;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.backup.content.RestoreCleanup;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.standby.StandbyWork;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/**
 * A standby's state machine, for models to run beside their own. It repeats steps, abandons updates
 * and crashes, and checks all the while that readers see exactly one backup.
 */
public final class MemoryStandby {
  private static final List<Table> DERIVED =
      List.of(Table.CURRENT, Table.LEASE_KEY, Table.NULL_VERSION, Table.VOLUME_NAME, Table.INLINE);

  private final MemoryDisk disk = new MemoryDisk();
  private final List<Command> log = new ArrayList<>();
  private final List<Long> times = new ArrayList<>();
  private final Random random;
  private Store store = disk.open();
  private StateMachine machine = new StateMachine(store, _ -> true);
  private long millis = 1_000_000;
  private int backups;
  private Set<List<Object>> held;

  public MemoryStandby(long seed) {
    random = new Random(seed);
    accept(FeatureLevel.raiseTo(FeatureLevel.HIGHEST).toBuilder());
    accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    held = read(MemoryStandby::content);
  }

  /** Follows a backup of these rows, or abandons the update halfway. Returns the chunks sent. */
  public int followOrAbandon(Rows source) {
    if (random.nextInt(4) > 0) {
      return follow(source);
    }
    List<StandbyStep> steps = begin(source);
    int count = random.nextInt(steps.size());
    steps.subList(0, count).forEach(this::send);
    assertHolds(held);
    return count;
  }

  /** Returns how many chunks the standby lacked. */
  int follow(Rows source) {
    List<StandbyStep> steps = begin(source);
    steps.forEach(this::send);
    Set<List<Object>> next = content(source);
    while (read(StandbyWork::hasBacklog)) {
      Phase before = status().getPhase();
      work(1 + random.nextInt(40));
      if (random.nextInt(8) == 0) {
        crash();
      }
      if (status().getPhase() != before || random.nextInt(4) == 0) {
        assertHolds(status().getPhase() == Phase.COMPARING ? held : next);
      }
    }
    held = next;
    assertConsistent();
    List<ExtentId> used =
        new MemoryBackup(source)
            .chunks().stream()
                .flatMap(chunk -> chunk.getExtentsList().stream())
                .map(extent -> ExtentId.of(extent.getId()))
                .distinct()
                .sorted()
                .toList();
    List<ExtentId> kept = read(rows -> ObjectQueries.referencedExtents(rows, null, 100_000));
    assertThat(kept).isEqualTo(used);
    return steps.size() - 1;
  }

  /**
   * Begins an update and sends its extents. Returns the missing chunks in any order, and the seal.
   */
  List<StandbyStep> begin(Rows source) {
    // Extents keep their ids here, so one that returns must be forgotten first.
    millis += ObjectCommands.MAX_UPLOAD_AGE_MILLIS + 1;
    accept(
        Command.newBuilder()
            .setDropGarbage(DropGarbage.newBuilder().setBeforeMillis(millis).setLimit(4096)));
    List<BackupPart> parts = new MemoryBackup(source).parts();
    FollowedBackup.Builder backup =
        FollowedBackup.newBuilder()
            .setId("backup-" + ++backups)
            .setHead(parts.getFirst().getHead())
            .setEnd(parts.getLast().getEnd());
    while (send(StandbyStep.newBuilder().setBegin(backup).build()).getStatus().getPhase()
        != Phase.RECEIVING) {
      work(50);
    }
    StandbyStep.Builder step = StandbyStep.newBuilder().setUpdateNumber(status().getUpdateNumber());
    List<StandbyStep> steps = new ArrayList<>();
    Section section = Section.getDefaultInstance();
    long listed = 0;
    for (BackupPart part : parts) {
      section =
          part.hasSection() ? part.getSection().toBuilder().clearSizeBytes().build() : section;
      if (part.hasChunk()) {
        ByteString rows = part.getChunk().getRows();
        ByteString id =
            ByteString.copyFrom(
                Hashing.sha256()
                    .hashBytes(section.toByteString().concat(rows).toByteArray())
                    .asBytes());
        if (send(step.setList(ChunkList.newBuilder().setOffset(listed++).addIds(id)).build())
                .getMissingIdsCount()
            > 0) {
          part.getChunk().getExtentsList().forEach(this::addExtent);
          steps.add(
              step.setChunk(
                      StagedChunk.newBuilder()
                          .setId(id)
                          .setSection(section)
                          .setRows(RestoredIds.parse(RowChunk.parser(), rows)))
                  .build());
        }
      }
    }
    Collections.shuffle(steps, random);
    steps.add(step.setSeal(SealUpdate.newBuilder().setChunks(listed)).build());
    return steps;
  }

  private void addExtent(ExtentSize extent) {
    accept(
        Command.newBuilder()
            .setRestoreStep(
                RestoreStep.newBuilder()
                    .setJob(status().getJob())
                    .setAddExtent(
                        AddExtent.newBuilder()
                            .setSourceId(extent.getId())
                            .setExtent(extent)
                            .setUploadBeganMillis(millis))));
  }

  /** Also lets the former standby finish its background work, which must leave it consistent. */
  public void promote() {
    long saved = read(Counter.REVISION::in);
    send(StandbyStep.newBuilder().setPromote(Promotion.newBuilder().setAllowEmpty(true)).build());
    long promoted = read(Counter.REVISION::in);
    assertThat(promoted).isGreaterThan(saved);
    Set<List<Object>> expected = new HashSet<>(held);
    expected.remove(List.of(Counter.REVISION, saved));
    expected.add(List.of(Counter.REVISION, promoted));
    held = expected;
    assertHolds(held);
    while (read(
        rows ->
            StandbyWork.hasBacklog(rows)
                || RestoreCleanup.anyDueBy(rows, millis)
                || VolumeQueries.hasSweepBacklog(rows))) {
      work(100);
    }
    assertConsistent();
    List<List<Object>> left = read(rows -> rowsOf(rows, List.of(Table.STANDBY, Table.RESTORE)));
    assertThat(left).isEmpty();
  }

  @CanIgnoreReturnValue
  StandbyResult send(StandbyStep step) {
    accept(Command.newBuilder().setStandby(step));
    return accept(Command.newBuilder().setStandby(step)).getStandby();
  }

  void work(int rows) {
    accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(rows)));
  }

  StandbyStatus status() {
    return read(rows -> StandbyState.status(rows, millis));
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  @CanIgnoreReturnValue
  Outcome accept(Command.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }

  Outcome apply(Command.Builder command) {
    log.add(command.build());
    times.add(millis);
    return applyEntry(log.size());
  }

  private Outcome applyEntry(int index) {
    return machine
        .apply(new LogPosition(1, index), times.get(index - 1), List.of(log.get(index - 1)))
        .outcomes()
        .getFirst();
  }

  private void crash() {
    long hash = store.stateHash();
    store = disk.open();
    machine = new StateMachine(store, _ -> true);
    for (int index = (int) Math.max(0, store.applied().index()) + 1; index <= log.size(); index++) {
      var _ = applyEntry(index);
    }
    assertThat(store.stateHash()).isEqualTo(hash);
    store.flush();
  }

  private void assertHolds(Set<List<Object>> expected) {
    assertThat(Sets.symmetricDifference(read(MemoryStandby::content), expected))
        .as("rows that differ in phase %s", status().getPhase())
        .isEmpty();
  }

  private void assertConsistent() {
    List<String> problems = new ArrayList<>();
    try (ReadView view = store.view()) {
      StoredData.check(view, problems::add);
    }
    assertThat(problems).isEmpty();
  }

  /** What a backup would save, and the rows that follow from it. */
  private static Set<List<Object>> content(Rows rows) {
    Set<List<Object>> content = new HashSet<>(rowsOf(rows, DERIVED));
    content.add(List.of(Counter.REVISION, Counter.REVISION.in(rows)));
    content.add(
        List.of(
            Counter.COMPACTED_REVISION.in(rows),
            Counter.VOLUME_COUNT.in(rows),
            Counter.AUTH_USERS.in(rows)));
    Section section = Section.getDefaultInstance();
    for (BackupPart part : new MemoryBackup(rows).parts()) {
      section = part.hasSection() ? part.getSection() : section;
      for (SnapshotRows table :
          RestoredIds.parse(RowChunk.parser(), part.getChunk().getRows()).getTablesList()) {
        for (SnapshotRow row : table.getRowsList()) {
          // A lease loses the number of its grant.
          content.add(
              List.of(
                  section,
                  table.getTable(),
                  table.getTable().equals("lease") ? row.getKey() : row));
        }
      }
    }
    return content;
  }

  private static List<List<Object>> rowsOf(Rows rows, List<Table> tables) {
    List<List<Object>> found = new ArrayList<>();
    for (Table table : tables) {
      try (Cursor cursor = rows.scan(table, new byte[0], null)) {
        while (cursor.next()) {
          found.add(
              List.of(
                  table, ByteString.copyFrom(cursor.key()), ByteString.copyFrom(cursor.value())));
        }
      }
    }
    return found;
  }
}
