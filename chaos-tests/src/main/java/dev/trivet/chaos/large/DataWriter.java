package dev.trivet.chaos.large;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.extents.OfflineExtents;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CommitManifest;
import dev.trivet.proto.log.CreateBucket;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RaiseFeatureLevel;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Applies the commands that create a {@link DataSet} to a store, while a second thread writes their
 * extents. Confined to one thread.
 */
final class DataWriter implements AutoCloseable {
  private static final int OBJECTS_PER_ENTRY = DataSet.STEP / 2;
  private static final long ROOT_INODE = 1;

  private final StateMachine state;
  private final List<OfflineExtents> disks;
  private final SplittableRandom ids = new SplittableRandom();
  private final ExecutorService diskThread = Executors.newSingleThreadExecutor();

  /** All entries have this time, so that no session or upload expires. */
  private final long timeMillis = System.currentTimeMillis();

  private CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);

  DataWriter(Store store, List<OfflineExtents> disks) {
    this.state = new StateMachine(store, _ -> true);
    this.disks = disks;
  }

  void write(DataSet data) {
    var _ =
        apply(
            Command.newBuilder()
                .setRaiseFeatureLevel(
                    RaiseFeatureLevel.newBuilder().setLevel(FeatureLevel.HIGHEST)));
    var _ =
        apply(
            Command.newBuilder()
                .setCreateBucket(CreateBucket.newBuilder().setBucket(DataSet.BUCKET)));
    for (int volume = 0; volume < DataSet.VOLUMES; volume++) {
      String name = DataSet.volume(volume);
      var _ = apply(Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(name)));
      var _ =
          apply(
              Command.newBuilder()
                  .setOpenSession(
                      OpenSession.newBuilder()
                          .setVolume(name)
                          .setSessionId(session(volume))
                          .setTtlMillis(60_000)));
    }
    for (int step = 0; step < data.directoriesPerVolume(); step++) {
      Map<Extent, byte[]> extents = new HashMap<>();
      putObjects(step * OBJECTS_PER_ENTRY, extents);
      for (int volume = 0; volume < DataSet.VOLUMES; volume++) {
        putDirectory(volume, step, extents);
      }
      writing.join();
      writing = CompletableFuture.runAsync(() -> extents.forEach(this::store), diskThread);
      if ((step + 1) % 500 == 0) {
        System.err.printf("generated %,d of %,d%n", (step + 1) * DataSet.STEP, data.items());
      }
    }
    writing.join();
    for (int volume = 0; volume < DataSet.VOLUMES; volume++) {
      var _ =
          apply(
              Command.newBuilder()
                  .setCloseSession(CloseSession.newBuilder().setSessionId(session(volume))));
    }
  }

  private void putObjects(int first, Map<Extent, byte[]> extents) {
    List<Command> commands = new ArrayList<>();
    for (int object = first; object < first + OBJECTS_PER_ENTRY; object++) {
      byte[] content = DataSet.objectContent(object);
      Manifest.Builder manifest =
          Manifest.newBuilder()
              .setSizeBytes(content.length)
              .setSha256(ByteString.copyFrom(Hashing.sha256().hashBytes(content).asBytes()))
              .addExtents(newExtent(content, extents));
      commands.add(
          Command.newBuilder()
              .setCommitManifest(
                  CommitManifest.newBuilder()
                      .setBucket(DataSet.BUCKET)
                      .setKey(DataSet.key(object))
                      .setManifest(manifest)
                      .setUploadBeganMillis(timeMillis))
              .build());
    }
    var _ = apply(commands);
  }

  private void putDirectory(int volume, int number, Map<Extent, byte[]> extents) {
    long directory =
        mutate(volume, List.of(make(ROOT_INODE, number, 040755)))
            .getResults(0)
            .getAttributes()
            .getInode();
    MutateResult made =
        mutate(
            volume,
            IntStream.range(0, DataSet.FILES_PER_DIRECTORY)
                .mapToObj(file -> make(directory, file, 0100644))
                .toList());
    Extent extent = newExtent(DataSet.directoryContent(volume, number), extents);
    List<Operation> writes = new ArrayList<>();
    for (int file = 0; file < DataSet.FILES_PER_DIRECTORY; file++) {
      ExtentRange.Builder range =
          ExtentRange.newBuilder()
              .setExtentId(extent.getId())
              .setOffset((long) file * DataSet.ITEM_BYTES)
              .setSizeBytes(extent.getSizeBytes());
      writes.add(
          wholeFile(
              made.getResults(file).getAttributes().getInode(),
              Slice.newBuilder().setExtent(range)));
    }
    var _ = mutate(volume, writes);
  }

  /** A write of all of a generated file from this source. */
  static Operation wholeFile(long inode, Slice.Builder source) {
    return Operation.newBuilder()
        .setWrite(
            Write.newBuilder()
                .setInode(inode)
                .setMinimumSizeBytes(DataSet.ITEM_BYTES)
                .addSlices(source.setLength(DataSet.ITEM_BYTES)))
        .build();
  }

  private static Operation make(long parent, int number, int mode) {
    return Operation.newBuilder()
        .setMakeNode(
            MakeNode.newBuilder()
                .setParent(parent)
                .setName(ByteString.copyFromUtf8(DataSet.name(number)))
                .setMode(mode))
        .build();
  }

  private Extent newExtent(byte[] payload, Map<Extent, byte[]> extents) {
    Extent extent = OfflineExtents.describe(new ExtentId(ids.nextLong(), ids.nextLong()), payload);
    extents.put(extent, payload);
    return extent;
  }

  private void store(Extent extent, byte[] payload) {
    try {
      for (OfflineExtents disk : disks) {
        disk.write(extent, payload, timeMillis);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long session(int volume) {
    return volume + 1L;
  }

  private MutateResult mutate(int volume, List<Operation> operations) {
    return apply(
            Command.newBuilder()
                .setMutateVolume(
                    MutateVolume.newBuilder()
                        .setSessionId(session(volume))
                        .setUploadBeganMillis(timeMillis)
                        .addAllOperations(operations)))
        .getMutate();
  }

  private Outcome apply(Command.Builder command) {
    return apply(List.of(command.build())).getFirst();
  }

  private List<Outcome> apply(List<Command> commands) {
    LogPosition position = new LogPosition(1, state.store().applied().index() + 1);
    List<Outcome> outcomes = state.apply(position, timeMillis, commands).outcomes();
    for (Outcome outcome : outcomes) {
      if (outcome.hasRefusal()) {
        throw new IllegalStateException("a command was rejected: " + outcome.getRefusal());
      }
    }
    return outcomes;
  }

  @Override
  public void close() {
    diskThread.close();
  }
}
