package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Release;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.HoleSearch;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import dev.trivet.testing.Seeds;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Holes, reservations, copies, extended attributes and unnamed files, against a model. */
@Tag("system")
final class FileContentModelTest {
  private static final int PROGRAMS = 6;
  private static final int STEPS = 400;
  private static final long SESSION = 7;
  private static final long MILLIS = 1_000_000;

  /** So small that operations on many slices are written in parts. */
  private static final StoreOptions TINY = new StoreOptions(1 << 20, 1 << 20, 16, 1 << 10, 4_000);

  @TempDir Path directory;
  private Store store;
  private StateMachine machine;
  private long index;
  private int extents;

  @BeforeEach
  void open() {
    store = Store.open(directory.resolve("store"), TINY);
    machine = new StateMachine(store, id -> true);
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    apply(FeatureLevel.raiseTo(FeatureLevel.EXTENDED_STORAGE).toBuilder());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void randomProgramsMatchTheModelAndLeaveNothingBehind() {
    Set<String> errors = new TreeSet<>();
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      long quota = seed % 2 == 0 ? 2_000 : 1 << 20;
      FileContentModel model = new FileContentModel(quota);
      Random random = new Random(seed);
      mount(quota);
      for (int step = 0; step < STEPS; step++) {
        Operation operation = next(random, model);
        String at = "seed " + seed + ", step " + step + ": " + operation.getKindCase();
        String expected = model.apply(operation, volume().getNextInode());
        assertThat(mutate(operation).getRefusal().getCode()).as(at).isEqualTo(expected);
        errors.add(expected);
        compare(model, random, at);
      }
      apply(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(SESSION)));
      apply(
          Command.newBuilder()
              .setDeleteVolume(DeleteVolume.newBuilder().setName("v").setPurge(true)));
      apply(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(4_000)));
      assertThat(List.of(Table.XATTR, Table.SLICE, Table.ORPHAN, Table.INODE))
          .allSatisfy(table -> assertThat(values(table)).isEmpty());
    }
    assertThat(errors)
        .contains("QUOTA_EXCEEDED", "XATTRS_TOO_LARGE", "INVALID_ARGUMENT", "NO_ENTRY");
  }

  @Test
  void copiesAndSearchesOfManySlicesProceedInSteps() {
    mount(0);
    long source = inodeOf(mutate(Operation.newBuilder().setMakeNode(unnamed()).build()));
    long target = inodeOf(mutate(Operation.newBuilder().setMakeNode(unnamed()).build()));
    Write.Builder write = Write.newBuilder().setInode(source);
    for (int i = 0; i < 2_500; i++) {
      write.addSlices(
          Slice.newBuilder().setOffset(i).setLength(1).setInline(ByteString.copyFromUtf8("x")));
    }
    mutate(Operation.newBuilder().setWrite(write).build());

    CopyRange.Builder copy =
        CopyRange.newBuilder().setSourceInode(source).setTargetInode(target).setLength(9_000);
    OperationResult copied =
        mutate(Operation.newBuilder().setCopyRange(copy).build()).getMutate().getResults(0);

    assertThat(copied.getCopiedBytes()).isEqualTo(1_024);
    assertThat(copied.getAttributes().getSizeBytes()).isEqualTo(1_024);
    try (ReadView view = store.view()) {
      long volume = volume().getId();
      assertThat(HoleSearch.find(view, volume, source, 0, true))
          .isEqualTo(new HoleSearch.Result(2_048, true));
      assertThat(HoleSearch.find(view, volume, source, 2_048, true))
          .isEqualTo(new HoleSearch.Result(2_500, false));
    }
  }

  private Operation next(Random random, FileContentModel model) {
    Operation.Builder operation = Operation.newBuilder();
    List<Long> inodes = List.copyOf(model.files.keySet());
    if (inodes.size() < 3 && (inodes.isEmpty() || random.nextInt(8) == 0)) {
      MakeNode.Builder make = unnamed();
      if (random.nextBoolean()) {
        make.addXattrs(Xattr.newBuilder().setName(xattrName(1)).setValue(bytes(random, 5)));
      }
      return operation.setMakeNode(make).build();
    }
    long inode = inodes.get(random.nextInt(inodes.size()));
    int offset = random.nextInt(FileContentModel.CAPACITY - 60);
    int length = 1 + random.nextInt(60);
    ByteString name = ByteString.copyFromUtf8(Long.toString(inode));
    switch (random.nextInt(32)) {
      case 0, 1 -> {
        if (Objects.requireNonNull(model.files.get(inode)).hasName) {
          operation.setUnlink(Unlink.newBuilder().setParent(1).setName(name));
        } else {
          operation.setLink(
              Link.newBuilder()
                  .setInode(inode)
                  .setParent(1)
                  .setName(name)
                  .setAllowUnnamed(random.nextInt(3) != 0));
        }
      }
      case 2 -> operation.setRelease(Release.newBuilder().setInode(inode));
      case 3, 4, 5 ->
          operation.setSetAttributes(
              SetAttributes.newBuilder().setInode(inode).setSizeBytes(offset / 40 * 40L));
      case 6, 7, 8 ->
          operation.setPunchHole(
              PunchHole.newBuilder().setInode(inode).setOffset(offset).setLength(length));
      case 9, 10, 11, 12 ->
          operation.setAllocate(
              Allocate.newBuilder()
                  .setInode(inode)
                  .setOffset(offset)
                  .setLength(length)
                  .setKeepSize(random.nextBoolean())
                  .setZero(random.nextBoolean()));
      case 13, 14, 15, 16, 17 ->
          operation.setCopyRange(
              CopyRange.newBuilder()
                  .setSourceInode(inodes.get(random.nextInt(inodes.size())))
                  .setSourceOffset(random.nextInt(FileContentModel.CAPACITY))
                  .setTargetInode(inode)
                  .setTargetOffset(offset)
                  .setLength(length));
      case 18, 19, 20, 21, 22 -> operation.setSetXattr(setXattr(random).setInode(inode));
      default ->
          operation.setWrite(
              Write.newBuilder()
                  .setInode(inode)
                  .addSlices(slice(random, length).setOffset(offset)));
    }
    return operation.build();
  }

  private static SetXattr.Builder setXattr(Random random) {
    SetXattr.Builder set = SetXattr.newBuilder().setName(xattrName(random.nextInt(4)));
    if (random.nextInt(3) != 0) {
      set.setValue(bytes(random, random.nextInt(3) == 0 ? 40_000 : random.nextInt(30)));
    }
    return random.nextInt(4) == 0 ? set.setMode(random.nextInt(010000)) : set;
  }

  private static ByteString xattrName(int length) {
    return ByteString.copyFromUtf8("n".repeat(length));
  }

  private Slice.Builder slice(Random random, int length) {
    Slice.Builder slice = Slice.newBuilder().setLength(length);
    if (random.nextBoolean()) {
      return slice.setInline(bytes(random, length));
    }
    ByteString id = ByteString.copyFrom(ByteBuffer.allocate(16).putInt(12, ++extents).array());
    return slice.setExtent(ExtentRange.newBuilder().setExtentId(id).setOffset(3).setSizeBytes(64));
  }

  private static ByteString bytes(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static MakeNode.Builder unnamed() {
    return MakeNode.newBuilder().setParent(1).setMode(0100644).setUnnamed(true);
  }

  private void compare(FileContentModel model, Random random, String at) {
    VolumeRecord volume = volume();
    assertThat(volume.getUsedBytes()).as(at).isEqualTo(model.usedBytes());
    assertThat(values(Table.XATTR))
        .as(at)
        .hasSize(
            (int) model.files.values().stream().filter(file -> !file.xattrs.isEmpty()).count());
    assertThat(values(Table.ORPHAN))
        .as(at)
        .hasSize((int) model.files.values().stream().filter(file -> !file.hasName).count());
    try (ReadView view = store.view()) {
      StoredData.check(view, problem -> assertThat(problem).as(at).isNull());
      model.files.forEach((inode, file) -> {
        Attributes found = VolumeQueries.attributes(view, volume.getId(), inode);
        assertThat(found.getSizeBytes()).as(at).isEqualTo(file.size);
        assertThat(found.getStoredBytes()).as(at).isEqualTo(file.storedBytes());
        assertThat(found.getXattrBytes()).as(at).isEqualTo(file.xattrBytes());
        assertThat(found.getMode()).as(at).isEqualTo(0100000 | file.mode);
        assertThat(found.getLinks()).as(at).isEqualTo(file.hasName ? 1 : 0);
        assertThat(
                VolumeQueries.xattrs(view, volume.getId(), inode)
                    .toMessage()
                    .getXattrsList()
                    .stream()
                    .map(x -> Map.entry(x.getName(), x.getValue()))
                    .toList())
            .as(at)
            .isEqualTo(List.copyOf(file.xattrs.entrySet()));
        assertThat(read(view, volume.getId(), inode, file.size)).as(at).isEqualTo(file.bytes());
        int from = random.nextInt(FileContentModel.CAPACITY);
        boolean wantsHole = random.nextBoolean();
        assertThat(HoleSearch.find(view, volume.getId(), inode, from, wantsHole))
            .as(at)
            .isEqualTo(new HoleSearch.Result(file.seek(from, wantsHole), false));
      });
    }
    if (random.nextInt(20) == 0) {
      compareReferences(at);
    }
  }

  private static byte[] read(ReadView view, long volume, long inode, int size) {
    byte[] bytes = new byte[size];
    for (Slice slice : VolumeQueries.slices(view, volume, inode, 0, size, 1_000)) {
      for (int i = 0; i < slice.getLength(); i++) {
        bytes[(int) slice.getOffset() + i] = FileContentModel.byteOf(slice, i);
      }
    }
    return bytes;
  }

  private void compareReferences(String at) {
    try {
      long named = 0;
      for (byte[] row : values(Table.SLICE)) {
        named += Slice.parseFrom(row).hasExtent() ? 1 : 0;
      }
      long counted = 0;
      for (byte[] row : values(Table.EXTENT)) {
        counted += ExtentRecord.parseFrom(row).getReferences();
      }
      assertThat(counted).as(at).isEqualTo(named);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private List<byte[]> values(Table table) {
    List<byte[]> values = new ArrayList<>();
    try (ReadView view = store.view();
        Cursor cursor = view.scan(table, new byte[0], null)) {
      while (cursor.next()) {
        values.add(cursor.value());
      }
    }
    return values;
  }

  private void mount(long quota) {
    apply(
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("v").setQuotaBytes(quota)));
    apply(
        Command.newBuilder()
            .setOpenSession(
                OpenSession.newBuilder()
                    .setVolume("v")
                    .setHolder("test")
                    .setSessionId(SESSION)
                    .setTtlMillis(10_000)));
  }

  private VolumeRecord volume() {
    try (ReadView view = store.view()) {
      return Objects.requireNonNull(VolumeQueries.volume(view, "v"));
    }
  }

  private static long inodeOf(Outcome outcome) {
    return outcome.getMutate().getResults(0).getAttributes().getInode();
  }

  private Outcome mutate(Operation operation) {
    return apply(mutation(operation));
  }

  private static Command.Builder mutation(Operation operation) {
    return Command.newBuilder()
        .setMutateVolume(
            MutateVolume.newBuilder()
                .setSessionId(SESSION)
                .setUploadBeganMillis(MILLIS)
                .addOperations(operation));
  }

  private Outcome apply(Command.Builder command) {
    return machine
        .apply(new LogPosition(1, ++index), MILLIS, List.of(command.build()))
        .outcomes()
        .getFirst();
  }
}
