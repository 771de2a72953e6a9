package dev.trivet.cleaner;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.QuietLog;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.MemoryBackup;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.IndexBackfill;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One mounted volume on a node whose disk loses unflushed rows in a crash. */
final class TestVolume {
  static final long LOG_TIME = 1_000_000;
  private static final long ROOT = 1;

  final MemoryExtents extents = new MemoryExtents();
  Instant now = Instant.EPOCH;
  long freeBytes = 1L << 40;
  boolean isLeader = true;

  /** Receives the cleaner's commands. */
  Function<Command, Outcome> proposals = this::apply;

  final MemoryDisk disk = new MemoryDisk();
  private final List<Command> log = new ArrayList<>();
  private String name = "";
  private long session = 6;

  /** By the index of the first entry to which it applies: how far the log's time has jumped. */
  private final NavigableMap<Integer, Long> skippedMillis = new TreeMap<>(Map.of(0, 0L));

  private Store store = disk.open();
  private StateMachine machine = new StateMachine(store, extents::isHere);

  TestVolume(int featureLevel) {
    accept(FeatureLevel.raiseTo(featureLevel).toBuilder());
    accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    switchToNew("v");
  }

  Cleaner cleaner(CleanerPolicy policy) {
    CommandLog commands =
        new QuietLog() {
          @Override
          public CompletableFuture<Committed> propose(Command command) {
            try {
              return CompletableFuture.completedFuture(new Committed(0, proposals.apply(command)));
            } catch (TrivetException e) {
              return CompletableFuture.failedFuture(e);
            }
          }

          @Override
          public Leadership leadership() {
            return new Leadership(1, null, isLeader);
          }
        };
    DiskSpace space = new DiskSpace(() -> new DiskSpace.Usage(1L << 41, freeBytes, 0));
    return new Cleaner(store, commands, extents, space, () -> now, policy);
  }

  Outcome apply(Command command) {
    log.add(command);
    return applyEntry(log.size());
  }

  /** Lets time pass, for the cleaner and for the entries that follow. */
  void pass(Duration time) {
    now = now.plus(time);
    extents.nowMillis += time.toMillis();
    skippedMillis.put(log.size() + 1, extents.nowMillis - LOG_TIME);
  }

  private long skippedAt(int index) {
    return requireNonNull(skippedMillis.floorEntry(index)).getValue();
  }

  int logLength() {
    return log.size();
  }

  void flush() {
    store.flush();
  }

  /** Restarts from the flushed rows and replays the log. Earlier cleaners are invalid. */
  void crash() {
    long hash = store.stateHash();
    store = disk.open();
    machine = new StateMachine(store, extents::isHere);
    for (long index = Math.max(0, store.applied().index()) + 1; index <= log.size(); index++) {
      var _ = applyEntry((int) index);
    }
    assertThat(store.stateHash()).isEqualTo(hash);
  }

  long create(String name) {
    MakeNode.Builder file =
        MakeNode.newBuilder()
            .setParent(ROOT)
            .setName(ByteString.copyFromUtf8(name))
            .setMode(0100644);
    return mutate(Operation.newBuilder().setMakeNode(file)).getInode();
  }

  void unlink(String name) {
    Unlink.Builder unlink =
        Unlink.newBuilder().setParent(ROOT).setName(ByteString.copyFromUtf8(name));
    var _ = mutate(Operation.newBuilder().setUnlink(unlink));
  }

  Attributes truncate(long inode, long size) {
    SetAttributes.Builder resize = SetAttributes.newBuilder().setInode(inode).setSizeBytes(size);
    return mutate(Operation.newBuilder().setSetAttributes(resize));
  }

  Attributes write(long inode, List<Slice> slices) {
    return mutate(
        Operation.newBuilder().setWrite(Write.newBuilder().setInode(inode).addAllSlices(slices)));
  }

  static Slice inline(long offset, ByteString bytes) {
    return Slice.newBuilder().setOffset(offset).setLength(bytes.size()).setInline(bytes).build();
  }

  /** Uploads the bytes of inline slices as one extent. */
  List<Slice> upload(List<Slice> slices) {
    ByteString all = ByteString.copyFrom(slices.stream().map(Slice::getInline).toList());
    ExtentRange.Builder range =
        ExtentRange.newBuilder()
            .setExtentId(extents.store(all).toByteString())
            .setSizeBytes(all.size());
    List<Slice> uploaded = new ArrayList<>();
    for (Slice slice : slices) {
      uploaded.add(slice.toBuilder().setExtent(range).build());
      range.setOffset(range.getOffset() + slice.getLength());
    }
    return uploaded;
  }

  /** Removes the rows of deleted files, then unlinks all garbage without a grace period. */
  void sweep() {
    while (read(VolumeQueries::hasSweepBacklog) || read(IndexBackfill::hasBacklog)) {
      sweepRows(1000);
    }
    unlinkGarbage();
  }

  void sweepRows(int limit) {
    accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(limit)));
  }

  void upgrade() {
    accept(FeatureLevel.raiseTo(FeatureLevel.HIGHEST).toBuilder());
  }

  /** Creates another volume, which the methods for files use from now on. */
  void switchToNew(String volume) {
    name = volume;
    session++;
    accept(Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(volume)));
    OpenSession.Builder open =
        OpenSession.newBuilder().setVolume(volume).setSessionId(session).setTtlMillis(15_000);
    accept(Command.newBuilder().setOpenSession(open));
  }

  /** Checks the metadata as a scrub does. */
  void assertScrubIsClean() {
    try (ReadView view = store.view()) {
      assertThat(ReadView.matchesStateHash(view)).as("the rows match the state hash").isTrue();
      StoredData.check(view, problem -> assertThat(problem).isNull());
    }
  }

  /** How many rows some work reads, in apply and in views. */
  long rowsReadBy(Runnable work) {
    long before = Arrays.stream(Table.values()).mapToLong(disk::rowsRead).sum();
    work.run();
    return Arrays.stream(Table.values()).mapToLong(disk::rowsRead).sum() - before;
  }

  /** Runs a cleaner until it is idle, with enough time for volumes to be at rest. */
  void clean(Cleaner cleaner) {
    for (int round = 0; round < 4; round++) {
      for (int steps = 0; cleaner.step(); steps++) {
        assertThat(steps).as("the cleaner comes to rest").isLessThan(10_000);
      }
      now = now.plusSeconds(60);
    }
  }

  void unlinkGarbage() {
    read(rows -> ObjectQueries.garbage(rows, Long.MAX_VALUE, Integer.MAX_VALUE))
        .forEach(garbage -> extents.files.remove(garbage.id()));
  }

  VolumeRecord record() {
    return read(rows -> requireNonNull(VolumeQueries.volume(rows, name)));
  }

  Attributes attributes(long inode) {
    long id = record().getId();
    return read(rows -> VolumeQueries.attributes(rows, id, inode));
  }

  List<Slice> slices(long inode) {
    long id = record().getId();
    return read(
        rows -> VolumeQueries.slices(rows, id, inode, 0, Long.MAX_VALUE, Integer.MAX_VALUE));
  }

  ByteString content(long inode) {
    byte[] bytes = new byte[(int) attributes(inode).getSizeBytes()];
    for (Slice slice : slices(inode)) {
      ExtentStorage.Sink sink = part -> part.copyTo(bytes, (int) slice.getOffset());
      if (slice.hasExtent()) {
        extents.read(
            SliceCopier.extentOf(slice), slice.getExtent().getOffset(), slice.getLength(), sink);
      } else {
        sink.accept(slice.getInline());
      }
    }
    return ByteString.copyFrom(bytes);
  }

  /** Takes over what it can from an earlier backup. */
  MemoryBackup backUpAfter(MemoryBackup earlier) {
    return read(rows -> new MemoryBackup(rows, store.changes(), earlier));
  }

  /** Makes the next files' inode numbers this much higher. */
  void skipInodes(int count) {
    var _ =
        mutate(Operation.newBuilder().setReserveInodes(ReserveInodes.newBuilder().setCount(count)));
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  private Attributes mutate(Operation.Builder operation) {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder()
            .setSessionId(session)
            .setUploadBeganMillis(extents.nowMillis)
            .addOperations(operation);
    Outcome outcome = apply(Command.newBuilder().setMutateVolume(mutation).build());
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome.getMutate().getResults(0).getAttributes();
  }

  void accept(Command.Builder command) {
    assertThat(apply(command.build()).getRefusal().getMessage()).isEmpty();
  }

  /** Time advances with each entry, so that a changed timestamp would show. */
  private Outcome applyEntry(int index) {
    List<Command> entry = List.of(log.get(index - 1));
    return machine
        .apply(new LogPosition(1, index), LOG_TIME + index + skippedAt(index), entry)
        .outcomes()
        .getFirst();
  }
}
