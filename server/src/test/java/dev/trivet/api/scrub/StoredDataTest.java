package dev.trivet.api.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.NewBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.blobs.PutPart;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.SnapshotAudit;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks of the metadata, on a store with every kind of extent reference. */
final class StoredDataTest {
  private static final ExtentId FILE = new ExtentId(1, 1);
  private static final ExtentId OLD_VERSION = new ExtentId(2, 2);
  private static final ExtentId CURRENT = new ExtentId(3, 3);
  private static final ExtentId COMPLETED_PART = new ExtentId(-2, 4);
  private static final ExtentId UPLOADED_PART = new ExtentId(-1, 5);

  private final Store store;
  private final StateMachine machine;

  StoredDataTest(@TempDir Path directory) {
    store = Store.open(directory, StoreOptions.DEFAULT);
    machine = new StateMachine(store, _ -> true);
  }

  @BeforeEach
  void fill() {
    apply(FeatureLevel.raiseTo(FeatureLevel.HIGHEST).toBuilder());
    apply(Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName("data")));
    apply(
        Command.newBuilder()
            .setOpenSession(
                OpenSession.newBuilder().setVolume("data").setSessionId(7).setTtlMillis(60_000)));
    mutate(Operation.newBuilder().setMakeNode(node(1, "dir", 040755)));
    mutate(Operation.newBuilder().setMakeNode(node(2, "file", 0100644)));
    mutate(Operation.newBuilder().setMakeNode(node(1, "empty", 0100644)));
    Write.Builder write = Write.newBuilder().setInode(3).setMinimumSizeBytes(2_000);
    for (int i = 0; i < 100; i++) {
      write.addSlices(
          Slice.newBuilder()
              .setOffset(20L * i)
              .setLength(10)
              .setExtent(ExtentRange.newBuilder().setExtentId(FILE.toByteString())));
    }
    mutate(Operation.newBuilder().setWrite(write));

    object(
        ObjectCommand.newBuilder()
            .setCreateBucket(NewBucket.newBuilder().setBucket("bucket").setObjectLock(true)));
    for (ExtentId id : List.of(OLD_VERSION, CURRENT)) {
      object(
          ObjectCommand.newBuilder()
              .setPut(
                  PutObject.newBuilder().setBucket("bucket").setKey("k").setContent(content(id))));
    }
    upload("open", UPLOADED_PART);
    ObjectCommand.Builder complete = ObjectCommand.newBuilder();
    complete
        .getCompleteUploadBuilder()
        .setUpload(upload("joined", COMPLETED_PART))
        .addPartsBuilder()
        .setNumber(1)
        .setEtag(COMPLETED_PART.toString());
    object(complete);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aConsistentStoreHasNoProblems() {
    assertThat(problems()).isEmpty();
    try (ReadView view = store.view()) {
      assertThat(ReadView.matchesStateHash(view)).isTrue();
    }
  }

  @Test
  void everyUserOfAnExtentIsNamed() {
    assertThat(users(FILE)).containsExactly("data:/dir/file");
    assertThat(users(CURRENT)).containsExactly("bucket/k");
    assertThat(users(OLD_VERSION)).singleElement().asString().startsWith("bucket/k (version 0");
    assertThat(users(COMPLETED_PART)).containsExactly("bucket/joined");
    assertThat(users(UPLOADED_PART)).singleElement().asString().startsWith("bucket/open (upload ");
  }

  @Test
  void snapshotsAndUnfilledClonesAreCheckedAndNamed() {
    snapshot("old");
    apply(
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("clone").setFrom("data@old")));
    mutate(
        Operation.newBuilder().setPunchHole(PunchHole.newBuilder().setInode(3).setLength(2_000)));

    assertThat(problems()).isEmpty();
    assertThat(users(FILE)).containsExactly("clone:/dir/file", "data@old:/dir/file");
  }

  @Test
  void wrongReferenceCountsAreFoundHoweverTheExtentsAreDividedIntoPasses() {
    corrupt(rows -> {
      rows.delete(Table.EXTENT, CURRENT.toBytes());
      rows.put(
          Table.EXTENT,
          UPLOADED_PART.toBytes(),
          ExtentRecord.newBuilder().setReferences(2).build().toByteArray());
    });

    for (int perPass = 1; perPass <= 5; perPass++) {
      List<String> problems = new ArrayList<>();
      try (ReadView view = store.view()) {
        new ReferenceCheck(view, perPass, problems::add).run();
      }
      assertThat(problems)
          .containsExactlyInAnyOrder(
              "extent " + CURRENT + " is in use, but has no reference count",
              "extent " + UPLOADED_PART + " has a reference count of 2, but 1 references");
    }
  }

  @Test
  void correctReferenceCountsTakeOneScanHoweverManyExtentsThereAre() {
    MemoryDisk disk = new MemoryDisk();
    try (Store copy = disk.open();
        ReadView view = store.view()) {
      Batch rows = copy.begin();
      for (Table table :
          List.of(Table.SLICE, Table.EXTENT, Table.OBJECT, Table.OBJECT_VERSION, Table.PART)) {
        try (Cursor cursor = view.scan(table, new byte[0], null)) {
          while (cursor.next()) {
            rows.put(table, cursor.key(), cursor.value());
          }
        }
      }
      copy.commit(rows, next());
      long before = disk.rowsRead(Table.SLICE);

      new ReferenceCheck(copy.begin(), 1, problem -> assertThat(problem).isNull()).run();

      assertThat(disk.rowsRead(Table.SLICE) - before).isEqualTo(100 + 1);
    }
  }

  @Test
  void theLossOfAnySavedRowMakesOnlyItsSnapshotSuspect() {
    snapshot("old");
    mutate(Operation.newBuilder().setPunchHole(PunchHole.newBuilder().setInode(3).setLength(25)));
    mutate(Operation.newBuilder().setMakeNode(node(1, "new", 040755)));
    mutate(
        Operation.newBuilder()
            .setUnlink(Unlink.newBuilder().setParent(1).setName(ByteString.copyFromUtf8("empty"))));
    snapshot("new");
    List<String> reported = new ArrayList<>();

    try (ReadView intact = store.view();
        Cursor saved = intact.scan(Table.SAVED_ROW, new byte[0], null)) {
      while (saved.next()) {
        corrupt(rows -> rows.delete(Table.SAVED_ROW, saved.key()));
        try (ReadView view = store.view()) {
          assertThat(SnapshotAudit.suspects(view, VolumeView.requireVolume(view, "data")))
              .map(VolumeSnapshot::getName)
              .containsExactly("old");
        }
        reported.addAll(problems());
        corrupt(rows -> rows.put(Table.SAVED_ROW, saved.key(), saved.value()));
      }
    }

    assertThat(reported)
        .contains(
            "file data@old:/dir/file counts 1000 stored bytes, but its slices have 990",
            "directory data@old:/ cannot be read: inode 4 is gone",
            "directory data@old:/ has a link count of 4, but 1 subdirectories");
  }

  @Test
  void aLostRowOfTheSpaceIndexIsFound() {
    corrupt(rows -> {
      try (Cursor cursor = rows.scan(Table.SPACE_INDEX, new byte[0], null)) {
        assertThat(cursor.next()).isTrue();
        rows.delete(Table.SPACE_INDEX, cursor.key());
      }
    });

    assertThat(problems()).containsExactly("the space index does not match the slices");
  }

  @Test
  void aLostSliceNamesItsFile() {
    corrupt(rows -> rows.delete(Table.SLICE, key(1, 3, 20)));

    assertThat(problems())
        .containsExactly(
            "extent " + FILE + " has a reference count of 100, but 99 references",
            "file data:/dir/file counts 1000 stored bytes, but its slices have 990");
  }

  @Test
  void aNameWithoutAnInodeNamesItsDirectory() {
    corrupt(rows -> rows.delete(Table.INODE, key(1, 3)));

    assertThat(problems()).containsExactly("directory data:/dir cannot be read: inode 3 is gone");
  }

  @Test
  void aDirectoryCycleIsReportedAndEndsTheWalk() {
    corrupt(rows -> rows.put(Table.DENTRY, key(1, 2, 0x6161616161616161L), key(1)));

    assertThat(problems()).anyMatch(text -> text.startsWith("directory data:/dir/aaaaaaaa cannot"));
  }

  @Test
  void aRowThatTheStateHashDoesNotCoverIsFound() {
    try (ReadView view = store.view()) {
      Rows withoutSlices =
          new Rows() {
            @Override
            public byte @Nullable [] get(Table table, byte[] key) {
              return view.get(table, key);
            }

            @Override
            public Cursor scan(Table table, byte[] from, byte @Nullable [] to) {
              return view.scan(table, table == Table.SLICE ? key(2) : from, to);
            }

            @Override
            public Cursor scanBackward(Table table, byte[] from, byte @Nullable [] to) {
              return view.scanBackward(table, from, to);
            }
          };

      assertThat(ReadView.matchesStateHash(withoutSlices)).isFalse();
    }
  }

  private void snapshot(String name) {
    Command.Builder snapshot = Command.newBuilder();
    snapshot.getVolumeSnapshotBuilder().getCreateBuilder().addVolumes("data").setName(name);
    apply(snapshot);
  }

  private List<String> problems() {
    List<String> problems = new ArrayList<>();
    try (ReadView view = store.view()) {
      StoredData.check(view, problems::add);
    }
    return problems;
  }

  private List<String> users(ExtentId id) {
    List<String> names = new ArrayList<>();
    try (ReadView view = store.view()) {
      StoredData.forEachUser(view, id::equals, user -> names.add(user.getName()));
    }
    return names;
  }

  private void corrupt(Consumer<Batch> change) {
    Batch batch = store.begin();
    change.accept(batch);
    store.commit(batch, next());
  }

  private static byte[] key(long... numbers) {
    ByteBuffer key = ByteBuffer.allocate(Long.BYTES * numbers.length);
    key.asLongBuffer().put(numbers);
    return key.array();
  }

  private UploadName upload(String key, ExtentId part) {
    ObjectCommand.Builder create = ObjectCommand.newBuilder();
    create.getCreateUploadBuilder().setBucket("bucket").setKey(key);
    String id = object(create).getObject().getUpload().getUploadId();
    UploadName name =
        UploadName.newBuilder().setBucket("bucket").setKey(key).setUploadId(id).build();
    object(
        ObjectCommand.newBuilder()
            .setPutPart(
                PutPart.newBuilder().setUpload(name).setNumber(1).setContent(content(part))));
    return name;
  }

  static Content.Builder content(ExtentId id) {
    Extent.Builder extent = Extent.newBuilder().setId(id.toByteString()).setSizeBytes(100_000);
    return Content.newBuilder()
        .setMd5(id.toByteString())
        .setSizeBytes(100_000)
        .addPieces(Piece.newBuilder().setExtent(extent).setLength(100_000));
  }

  private static MakeNode.Builder node(long parent, String name, int mode) {
    return MakeNode.newBuilder()
        .setParent(parent)
        .setName(ByteString.copyFromUtf8(name))
        .setMode(mode);
  }

  private void mutate(Operation.Builder operation) {
    apply(
        Command.newBuilder()
            .setMutateVolume(MutateVolume.newBuilder().setSessionId(7).addOperations(operation)));
  }

  private Outcome object(ObjectCommand.Builder command) {
    return apply(Command.newBuilder().setObject(command));
  }

  private Outcome apply(Command.Builder command) {
    Outcome outcome = machine.apply(next(), 1, List.of(command.build())).outcomes().getFirst();
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }

  private LogPosition next() {
    return new LogPosition(1, store.applied().index() + 1);
  }
}
