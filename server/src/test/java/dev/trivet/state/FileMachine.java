package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A state machine with at most one mounted volume, and builders for its operations. */
final class FileMachine implements AutoCloseable {
  static final long MILLIS = 1_000_000;
  static final long SESSION = 7;

  private final Store store;
  private final StateMachine machine;

  /** The most rows that one entry has touched since this was reset. */
  long mostRows;

  FileMachine(Store store, int level) {
    this.store = store;
    this.machine = new StateMachine(store, _ -> true);
    accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    accept(FeatureLevel.raiseTo(level).toBuilder());
  }

  Outcome apply(Command.Builder command) {
    LogPosition position = new LogPosition(1, store.applied().index() + 1);
    Applied applied = machine.apply(position, MILLIS, List.of(command.build()));
    mostRows = Math.max(mostRows, machine.lastEntryRows());
    return applied.outcomes().getFirst();
  }

  Outcome accept(Command.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  /**
   * @param from the source of a clone; empty for none
   */
  void createVolume(String name, String from, long quotaBytes) {
    CreateVolume.Builder create =
        CreateVolume.newBuilder().setName(name).setFrom(from).setQuotaBytes(quotaBytes);
    accept(Command.newBuilder().setCreateVolume(create));
  }

  void deleteVolume(String name) {
    accept(
        Command.newBuilder()
            .setDeleteVolume(DeleteVolume.newBuilder().setName(name).setPurge(true)));
  }

  void mount(String volume) {
    unmount();
    OpenSession.Builder open =
        OpenSession.newBuilder().setVolume(volume).setSessionId(SESSION).setTtlMillis(10_000);
    accept(Command.newBuilder().setOpenSession(open));
  }

  void unmount() {
    accept(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(SESSION)));
  }

  void snapshot(String volume, String name) {
    CreateSnapshot.Builder create = CreateSnapshot.newBuilder().addVolumes(volume).setName(name);
    accept(Command.newBuilder().setVolumeSnapshot(SnapshotCommand.newBuilder().setCreate(create)));
  }

  void rollBack(String volume, String name) {
    unmount();
    RollbackVolume.Builder rollback =
        RollbackVolume.newBuilder().setVolume(volume).setName(name).setDiscard(true);
    accept(
        Command.newBuilder().setVolumeSnapshot(SnapshotCommand.newBuilder().setRollback(rollback)));
  }

  void sweep(int rows) {
    accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(rows)));
  }

  void sweepAll() {
    for (int steps = 0; read(VolumeQueries::hasSweepBacklog); steps++) {
      assertThat(steps).as("steps of the sweep").isLessThan(10_000);
      sweep(4096);
    }
  }

  /** Retries as a mount does, with the leader's background work in between. */
  Outcome mutate(List<Operation> operations) {
    for (int attempts = 0; ; attempts++) {
      assertThat(attempts).as("attempts of a mutation").isLessThan(10_000);
      Outcome outcome = apply(mutation(operations));
      if (!outcome.getRefusal().getCode().equals("TOO_MANY_REQUESTS")) {
        return outcome;
      }
      sweep(4096);
    }
  }

  /** Returns the first operation's attributes. */
  Attributes accept(Operation... operations) {
    Outcome outcome = mutate(List.of(operations));
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome.getMutate().getResults(0).getAttributes();
  }

  long createFile(String name) {
    return accept(make(1, name, 0100644)).getInode();
  }

  /**
   * @param volume a volume's name, or {@code VOLUME@SNAPSHOT}
   */
  Attributes attributes(String volume, long inode) {
    return read(rows -> {
      VolumeView view = VolumeView.named(rows, volume);
      return VolumeQueries.attributes(view.rows(), view.id(), inode);
    });
  }

  List<Slice> slices(String volume, long inode, long from, int limit) {
    return read(rows -> {
      VolumeView view = VolumeView.named(rows, volume);
      return VolumeQueries.slices(view.rows(), view.id(), inode, from, Long.MAX_VALUE, limit);
    });
  }

  long usedBytes(String volume) {
    return read(rows -> VolumeView.requireVolume(rows, volume).getUsedBytes());
  }

  /** What a scrub finds wrong with reference counts and stored bytes. */
  List<String> problems() {
    List<String> problems = new ArrayList<>();
    try (ReadView view = store.view()) {
      StoredData.check(view, problems::add);
    }
    return problems;
  }

  static Command.Builder mutation(List<Operation> operations) {
    return Command.newBuilder()
        .setMutateVolume(
            MutateVolume.newBuilder()
                .setSessionId(SESSION)
                .setUploadBeganMillis(MILLIS)
                .addAllOperations(operations));
  }

  static Operation make(long parent, String name, int mode) {
    MakeNode.Builder make =
        MakeNode.newBuilder().setParent(parent).setName(ByteString.copyFromUtf8(name));
    return Operation.newBuilder().setMakeNode(make.setMode(mode)).build();
  }

  static Slice inline(long offset, byte[] bytes) {
    Slice.Builder slice = Slice.newBuilder().setOffset(offset).setLength(bytes.length);
    return slice.setInline(ByteString.copyFrom(bytes)).build();
  }

  static Slice inExtent(long offset, long length, long extent) {
    ExtentRange.Builder range =
        ExtentRange.newBuilder()
            .setExtentId(new ExtentId(1, extent).toByteString())
            .setSizeBytes(length);
    return Slice.newBuilder().setOffset(offset).setLength(length).setExtent(range).build();
  }

  static Operation write(long inode, List<Slice> slices) {
    return Operation.newBuilder()
        .setWrite(Write.newBuilder().setInode(inode).addAllSlices(slices))
        .build();
  }

  static Operation truncate(long inode, long size) {
    return Operation.newBuilder()
        .setSetAttributes(SetAttributes.newBuilder().setInode(inode).setSizeBytes(size))
        .build();
  }

  static Operation punch(long inode, long offset, long length) {
    return Operation.newBuilder()
        .setPunchHole(PunchHole.newBuilder().setInode(inode).setOffset(offset).setLength(length))
        .build();
  }

  static Operation allocate(long inode, long offset, long length, boolean zeroes) {
    Allocate.Builder allocate =
        Allocate.newBuilder().setInode(inode).setOffset(offset).setLength(length).setZero(zeroes);
    return Operation.newBuilder().setAllocate(allocate).build();
  }

  static Operation copy(long source, long from, long target, long to, long length) {
    CopyRange.Builder copy =
        CopyRange.newBuilder()
            .setSourceInode(source)
            .setSourceOffset(from)
            .setTargetInode(target)
            .setTargetOffset(to)
            .setLength(length);
    return Operation.newBuilder().setCopyRange(copy).build();
  }

  @Override
  public void close() {
    store.close();
  }
}
