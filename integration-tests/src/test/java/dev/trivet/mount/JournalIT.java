package dev.trivet.mount;

import static dev.trivet.mount.TestMount.ROOT;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.client.internal.session.SessionClock;
import dev.trivet.client.internal.session.SessionListener;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.client.internal.session.SessionTransport;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.MountState;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.queue.Futures;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.UpdateVolume;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a mount sends and when, and how it deals with a cluster that is slow or rejects it. */
@Tag("system")
final class JournalIT extends InProcessMounts {
  /** This many files, each created and written, fill a command. */
  private static final int FULL_COMMAND = 128;

  @Test
  void createWriteFsyncAndCloseTakeOneCommandAndNoRead() {
    put("first", bytes(1));
    mount.state.changes().drain();
    mount.channel.forgetCalls();

    assertThat(mount.state.names().lookup(ROOT, name("file"))).isNull();
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(256 << 10));
    mount.state.files().sync(file);
    mount.close(file);
    mount.state.changes().drain();

    assertThat(mount.channel.calls()).containsExactly("Mutate");
    crashAndMountAgain();
    assertThat(mount.content("file")).isEqualTo(bytes(256 << 10));
  }

  @Test
  void smallFilesThatAreClosedTogetherShareAnExtent() {
    int count = FULL_COMMAND;
    for (int i = 0; i < count; i++) {
      put("f" + i, bytes(8000 + i));
    }

    await().atMost(EVENTUALLY).until(() -> mount.state.queue().committedSequence() > count);
    assertThat(calls("WriteExtent")).isOne();
    mount.state.changes().drain();
    crashAndMountAgain();
    for (int i = 0; i < count; i++) {
      assertThat(mount.content("f" + i)).isEqualTo(bytes(8000 + i));
    }
  }

  @Test
  void aClosedFileIsCommittedWithoutAnFsync() {
    crashAndMountAgain(MountState.Settings.of(WriteMemory.ofHeap()));

    put("file", bytes(1000));

    await().atMost(EVENTUALLY).until(() -> node.client().volumes().get(volume).getUsedBytes() > 0);
  }

  @Test
  void twoUploadsOfAFileOverlapAndHoldUpNoCommit() {
    OpenFile large = mount.create("large");
    OpenFile small = mount.create("small");
    CompletableFuture<Void> uploads = hold("WriteExtent");
    for (int i = 0; i < 3; i++) {
      mount.write(large, (long) i * MIB, bytes(MIB));
      var _ = large.flush();
    }
    await().atMost(EVENTUALLY).until(() -> calls("WriteExtent") >= 2);

    mount.write(small, 0, bytes(100));
    mount.state.files().sync(small);

    assertThat(node.client().volumes().get(volume).getUsedBytes()).isEqualTo(100);
    assertThat(calls("WriteExtent")).isEqualTo(2);
    uploads.complete(null);
    mount.state.files().sync(large);
    assertThat(node.client().volumes().get(volume).getUsedBytes()).isEqualTo(3 * MIB + 100);
  }

  @Test
  void anFsyncDoesNotAbandonTheUploadOfASharedExtent() {
    // On a busy machine, an attempt's upload may be too slow.
    for (int attempt = 1; slices().stream().noneMatch(Slice::hasExtent); attempt++) {
      assertThat(attempt).as("attempts").isLessThan(20);
      mount.channel.forgetCalls();
      CompletableFuture<Void> upload = hold("WriteExtent");
      for (int i = 0; i < FULL_COMMAND; i++) {
        put(attempt + "-" + i, bytes(3000));
      }
      await().atMost(EVENTUALLY).until(() -> calls("WriteExtent") > 0);

      var _ = mount.state.queue().whenCommitted(mount.state.queue().lastSequence());
      upload.complete(null);
      mount.state.changes().drain();
    }
  }

  @Test
  void anFsyncDoesNotWaitForAStalledUploadOfASharedExtent() {
    CompletableFuture<Void> upload = hold("WriteExtent");
    for (int i = 0; i < FULL_COMMAND; i++) {
      put("f" + i, bytes(10_000));
    }
    await().atMost(EVENTUALLY).until(() -> calls("WriteExtent") == 1);

    mount.state.changes().drain();

    assertThat(slices()).hasSize(FULL_COMMAND).allMatch(Slice::hasInline);
    upload.complete(null);
  }

  @Test
  void anOutageBlocksCallersOnceTheJournalIsFullAndLosesNothing() {
    mount.make(ROOT, "first", FileTypes.DIRECTORY);
    reject("Mutate", ErrorCode.NO_LEADER);
    Thread caller =
        Thread.ofPlatform()
            .start(() -> {
              for (int i = 0; i < 3000; i++) {
                mount.make(ROOT, "d" + i, FileTypes.DIRECTORY);
              }
            });
    await().atMost(EVENTUALLY).until(() -> calls("Mutate") > 4 && isAwaitingRoom(caller));

    assertThat(mount.state.changes().uncommittedEntries()).isEqualTo(1024);
    reject("Mutate", null);
    await().atMost(EVENTUALLY).until(() -> !caller.isAlive());
    mount.state.changes().drain();
    crashAndMountAgain();
    assertThat(mount.list(ROOT)).hasSize(3001);
  }

  @Test
  void callsOutlastAnOutageOfHoursUnlessTheMountIsClosing() {
    AtomicLong now = new AtomicLong();
    SessionClock clock = new SessionClock(now::get, Duration.ofSeconds(15), Duration.ZERO, 0);
    SessionRetries retries =
        new SessionRetries(clock, SessionRetries.Mode.WAIT, SessionListener.NONE, now::get);
    SessionCalls calls = new SessionCalls(1, SessionTransport.of(mount.channel), retries);
    GetVolumeRequest request = GetVolumeRequest.newBuilder().setName(volume).build();
    mount.channel.rejection =
        _ ->
            now.addAndGet(Duration.ofHours(1).toNanos()) < Duration.ofHours(5).toNanos()
                ? ErrorCode.UNREACHABLE
                : null;

    assertThat(calls.call(VolumesGrpc.getGetVolumeMethod(), request).hasVolume()).isTrue();

    now.set(0);
    clock.giveUpAfter(SessionRetries.PATIENCE);
    assertFails(ErrorCode.UNREACHABLE, () -> calls.call(VolumesGrpc.getGetVolumeMethod(), request));
  }

  @Test
  void anExpiredUploadIsRepeated() {
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(MIB));
    mount.channel.beforeMutate =
        request ->
            calls("WriteExtent") == 1
                ? request.toBuilder().setUploadBeganMillis(1).build()
                : request;

    mount.state.files().sync(file);

    assertThat(calls("WriteExtent")).isEqualTo(2);
    crashAndMountAgain();
    assertThat(mount.content("file")).isEqualTo(bytes(MIB));
  }

  @Test
  void aRejectedUploadFailsFsyncAndIsRetriedWhileTheFileIsOpen() {
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(MIB));
    reject("WriteExtent", ErrorCode.NO_SPACE);

    assertFails(ErrorCode.NO_SPACE, () -> mount.state.files().sync(file));
    put("other", bytes(10));
    reject("WriteExtent", null);
    mount.state.files().sync(file);

    crashAndMountAgain();
    assertThat(mount.content("file")).isEqualTo(bytes(MIB));
    assertThat(mount.content("other")).isEqualTo(bytes(10));
  }

  @Test
  void everyFsyncFailsAfterTheLastCloseDroppedBytes() {
    OpenFile file = mount.create("file");
    long inode = file.inode().number();
    mount.write(file, 0, bytes(MIB));
    reject("WriteExtent", ErrorCode.INVALID_ARGUMENT);

    assertFails(ErrorCode.INVALID_ARGUMENT, () -> mount.close(file));
    await().atMost(EVENTUALLY).until(file::isClean);
    reject("WriteExtent", null);

    assertThat(mount.content("file")).isEmpty();
    for (int opener = 0; opener < 2; opener++) {
      assertFails(Errno.EIO, () -> mount.state.files().sync(mount.state.files().open(inode)));
    }
  }

  @Test
  void aClosedFileKeepsItsBytesUntilThereIsRoom() {
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(MIB));
    reject("WriteExtent", ErrorCode.NO_SPACE);

    assertFails(ErrorCode.NO_SPACE, () -> mount.close(file));
    assertFails(ErrorCode.NO_SPACE, () -> mount.state.files().syncAll());
    reject("WriteExtent", null);
    mount.state.files().syncAll();

    crashAndMountAgain();
    assertThat(mount.content("file")).isEqualTo(bytes(MIB));
  }

  @Test
  void aLastCloseThatFailsKeepsWhatTheNextOpenerWrote() {
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(MIB));
    CompletableFuture<Void> release = new CompletableFuture<>();
    mount.channel.rejection = name -> name.equals("WriteExtent") ? noSpaceAfter(release) : null;
    mount.state.files().close(file.inode().number());
    OpenFile again = mount.state.files().open(file.inode().number());
    mount.write(again, MIB, bytes(10));
    CompletableFuture<Void> flush = again.flush();

    release.complete(null);
    assertFails(ErrorCode.NO_SPACE, () -> Futures.join(flush));
    reject("WriteExtent", null);
    mount.state.files().sync(again);

    crashAndMountAgain();
    assertThat(mount.content("file")).hasSize(MIB + 10).endsWith(bytes(10));
  }

  @Test
  void fullDisksStallTheJournalUntilThereIsRoom() {
    put("file", bytes(10));
    reject("Mutate", ErrorCode.NO_SPACE);

    assertFails(ErrorCode.NO_SPACE, () -> mount.state.changes().drain());
    assertFails(ErrorCode.NO_SPACE, () -> mount.create("other"));
    reject("Mutate", null);

    await().atMost(EVENTUALLY).until(() -> mount.state.changes().uncommittedEntries() == 0);
    crashAndMountAgain();
    assertThat(mount.list(ROOT)).containsExactly("file");
    assertThat(mount.content("file")).isEqualTo(bytes(10));
  }

  @Test
  void anyOtherRejectionOfAnAcceptedChangeFencesTheMount() {
    put("file", bytes(10));
    reject("Mutate", ErrorCode.INVALID_ARGUMENT);

    assertFails(ErrorCode.SESSION_EXPIRED, () -> mount.state.changes().drain());

    assertThat(mount.session().isFenced()).isTrue();
  }

  @Test
  void bytesAcceptedBeforeTheQuotaWasLoweredAreCommittedAndLaterOnesRejected() {
    OpenFile file = mount.create("file");
    mount.write(file, 0, bytes(100_000));
    update(UpdateVolume.newBuilder().setQuotaBytes(10_000));

    mount.state.files().sync(file);

    assertFails(Errno.EDQUOT, () -> mount.write(file, 100_000, bytes(1)));
    mount.close(file);
    mount.state.names().unlink(ROOT, name("file"));
    put("next", bytes(1000));
  }

  @Test
  void aRejectedFallocateDoesNotAffectTheChangesInItsCommand() {
    OpenFile file = mount.create("file");
    update(UpdateVolume.newBuilder().setQuotaBytes(10_000));
    put("other", bytes(10));

    Allocate range = Allocate.newBuilder().setInode(file.inode().number()).setLength(MIB).build();

    assertFails(ErrorCode.QUOTA_EXCEEDED, () -> mount.state.space().allocate(file, range));

    crashAndMountAgain();
    assertThat(mount.content("file")).isEmpty();
    assertThat(mount.content("other")).isEqualTo(bytes(10));
  }

  @Test
  void aMountWhoseMemoryIsTakenByOthersWritesThrough() {
    WriteMemory budget = new WriteMemory(MIB);
    crashAndMountAgain(MountState.Settings.of(budget));
    OpenFile file = mount.create("file");
    budget.add(MIB);

    mount.write(file, 0, bytes(1000));

    assertThat(file.isClean()).isTrue();
  }

  @Test
  void aMountThatEndsReturnsItsMemoryToTheSharedBudget() {
    WriteMemory budget = new WriteMemory(MIB);
    crashAndMountAgain(MountState.Settings.of(budget));
    mount.write(mount.create("lost"), 0, bytes(900_000));
    crashAndMountAgain(MountState.Settings.of(budget));
    OpenFile file = mount.create("file");

    mount.write(file, 0, bytes(400_000));

    assertThat(calls("WriteExtent")).isZero();
    mount.write(file, 400_000, bytes(400_000));
    assertThat(calls("WriteExtent")).isOne();
  }

  @Test
  void writeBackDoesNotMoveTheTimesOfAFile() {
    OpenFile file = mount.create("file");
    long inode = file.inode().number();
    mount.write(file, 0, bytes(MIB));
    var _ =
        mount.state.attributes().set(SetAttributes.newBuilder().setInode(inode).setUid(7).build());
    Attributes written = mount.state.attributes().get(inode);

    mount.state.files().sync(file);

    assertThat(mount.state.attributes().get(inode)).isEqualTo(written);
    crashAndMountAgain();
    assertThat(mount.state.attributes().get(inode)).isEqualTo(written);
  }

  @Test
  void aChangeOfDurabilityTakesEffectWhileMounted() {
    update(UpdateVolume.newBuilder().setDurability(Durability.DURABILITY_CLOSE));
    var _ = mount.state.space().usage();

    put("file", bytes(10));

    crashAndMountAgain();
    assertThat(mount.content("file")).isEqualTo(bytes(10));
  }

  @Test
  void theClusterRejectsInodeNumbersThatAreUsedOrNotReserved() {
    long used = mount.make(ROOT, "file", FileTypes.REGULAR);

    for (long number : List.of(ROOT, used, used + 1_000_000, -1L)) {
      MakeNode.Builder make =
          MakeNode.newBuilder().setParent(ROOT).setName(name("x")).setInode(number);
      assertFails(
          ErrorCode.INVALID_ARGUMENT, () -> propose(Operation.newBuilder().setMakeNode(make)));
    }
    ReserveInodes.Builder tooMany = ReserveInodes.newBuilder().setCount(-1);
    assertFails(
        ErrorCode.INVALID_ARGUMENT,
        () -> propose(Operation.newBuilder().setReserveInodes(tooMany)));
  }

  private void propose(Operation.Builder operation) {
    Changes changes = mount.state.changes();
    var _ = changes.make(() -> changes.propose(operation));
  }

  private static ErrorCode noSpaceAfter(CompletableFuture<Void> release) {
    release.join();
    return ErrorCode.NO_SPACE;
  }

  private static boolean isAwaitingRoom(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("awaitUninterruptibly"));
  }

  private List<Slice> slices() {
    return mount.channel.mutations().stream()
        .flatMap(request -> request.getOperationsList().stream())
        .flatMap(operation -> operation.getWrite().getSlicesList().stream())
        .toList();
  }
}
