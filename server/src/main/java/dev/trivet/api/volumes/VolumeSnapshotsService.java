package dev.trivet.api.volumes;

import static java.util.stream.Collectors.toSet;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.DeleteSnapshot;
import dev.trivet.proto.volumes.ListSnapshots;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.proto.volumes.SnapshotList;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.proto.volumes.VolumeSnapshotsGrpc;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.SnapshotSpace;
import dev.trivet.state.volumes.layers.SnapshotSpace.Sizes;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The gRPC service VolumeSnapshots. The state machine validates and authorizes its commands. */
public final class VolumeSnapshotsService extends VolumeSnapshotsGrpc.VolumeSnapshotsImplBase {
  /** About 30 MB. A volume whose snapshots have more byte ranges is read several times. */
  private static final int MAX_RANGES = 200_000;

  /** Well below the time that a client allows for one attempt. */
  private static final Duration SIZES_WAIT = Duration.ofSeconds(1);

  private final SnapshotSizes sizes =
      new SnapshotSizes(
          this::measure,
          task -> Thread.ofVirtual().name("snapshot-sizes").start(task),
          System::nanoTime);
  private final CommandLog log;
  private final Store store;
  private final AuthInterceptor authInterceptor;

  public VolumeSnapshotsService(CommandLog log, Store store, AuthInterceptor authInterceptor) {
    this.log = log;
    this.store = store;
    this.authInterceptor = authInterceptor;
  }

  @Override
  public void create(CreateSnapshot request, StreamObserver<SnapshotList> observer) {
    propose(SnapshotCommand.newBuilder().setCreate(request), observer);
  }

  @Override
  public void delete(DeleteSnapshot request, StreamObserver<SnapshotList> observer) {
    propose(SnapshotCommand.newBuilder().setDelete(request), observer);
  }

  @Override
  public void rollback(RollbackVolume request, StreamObserver<SnapshotList> observer) {
    propose(SnapshotCommand.newBuilder().setRollback(request), observer);
  }

  @Override
  public void list(ListSnapshots request, StreamObserver<SnapshotList> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(observer, () -> list(caller, request));
  }

  private SnapshotList list(Caller caller, ListSnapshots request) {
    Calls.awaitBarrier(log.readBarrier());
    VolumeRecord volume;
    List<VolumeSnapshot> all;
    try (ReadView view = store.view()) {
      volume = VolumeView.requireVolume(view, request.getVolume());
      caller.storage(view).requireSee(volume);
      all = SnapshotTable.all(view, volume.getId());
    }
    Optional<Sizes> measured = request.getWithSizes() ? sizesOf(volume, all) : Optional.empty();
    SnapshotList.Builder list =
        SnapshotList.newBuilder().setIsMeasuring(request.getWithSizes() && measured.isEmpty());
    measured.ifPresent(found -> list.setTotalBytes(found.totalBytes()));
    for (VolumeSnapshot snapshot : all) {
      if (!snapshot.getName().isEmpty()) {
        VolumeSnapshot.Builder listed = snapshot.toBuilder().setVolume(request.getVolume());
        measured
            .map(found -> found.exclusiveBytes().get(snapshot.getGeneration()))
            .ifPresent(listed::setExclusiveBytes);
        list.addSnapshots(listed);
      }
    }
    return list.build();
  }

  private Optional<Sizes> sizesOf(VolumeRecord volume, List<VolumeSnapshot> snapshots) {
    if (snapshots.isEmpty()) {
      return Optional.of(new Sizes(Map.of(), 0));
    }
    Set<Long> generations = snapshots.stream().map(VolumeSnapshot::getGeneration).collect(toSet());
    return Calls.await(sizes.of(volume.getId(), generations, SIZES_WAIT));
  }

  /** Gives up as soon as the store is to be replaced or closed, which ends the thread. */
  private Optional<Sizes> measure(long volume) {
    try (ReadView view = store.view()) {
      return Optional.ofNullable(
          SnapshotSpace.measure(view, volume, MAX_RANGES, store::isWaitingForViews));
    }
  }

  private void propose(SnapshotCommand.Builder command, StreamObserver<SnapshotList> observer) {
    Calls.answer(
        observer,
        () -> {
          if (command.hasCreate()) {
            new FlushBarrier(log, store).await(command.getCreate().getVolumesList()::contains);
          }
          Command numbered =
              RequestIds.numbered(Command.newBuilder().setVolumeSnapshot(command)).build();
          return Calls.accepted(Calls.await(log.propose(numbered))).getVolumeSnapshots();
        });
  }
}
