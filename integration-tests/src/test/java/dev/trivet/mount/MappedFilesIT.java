package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.volumes.VolumeSnapshots;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ReadRowsRequest;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.UpdateVolume;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bytes that a running program has stored through a mapping, and that only the kernel has. */
@Tag("system")
final class MappedFilesIT extends KernelMounts {
  /** Stores a byte in every other page of 2 MiB. The descriptor is closed first. */
  private static final String STORE = Python.file("python/mapped_files/store.py");

  /** Stores a byte in each of 32 separate pages of 100 files. */
  private static final String STORE_IN_MANY = Python.file("python/mapped_files/store_in_many.py");

  private static final String COUNT = "print(open('f', 'rb').read().count(b'x'))";

  /** A shared volume gets another mount, because a lone one works as an exclusive one does. */
  private String newVolume(boolean isShared) throws IOException {
    if (!isShared) {
      return node.newVolume(0, Durability.DURABILITY_FSYNC);
    }
    String volume = node.newSharedVolume(0);
    var _ = mount(volume);
    return volume;
  }

  /** One request, because a mount that has learned of the full disks rejects further ones. */
  private void writeWhileThereIsNoRoom(Mounted mounted) throws Exception {
    Process program =
        startReady(
            mounted,
            "fd = os.open('f', os.O_CREAT | os.O_WRONLY); os.fsync(fd); print('ready'); input(); os.write(fd, b'accepted')");
    mounted.channel().rejection =
        name -> Set.of("Mutate", "WriteExtent").contains(name) ? ErrorCode.NO_SPACE : null;
    proceed(program);
    assertThat(program.waitFor()).isZero();
  }

  private Process store(Mounted mounted) throws IOException {
    return startReady(mounted, STORE + "store(); print('ready'); input()");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSearchForDataFindsThemAndStillFindsHoles(boolean isShared) throws Exception {
    Mounted mounted = mount(newVolume(isShared));
    String search = Python.file("python/mapped_files/search.py");

    assertThat(run(mounted, STORE + search)).isEqualTo("0 0");
  }

  /** Only one search at a time fetches the mapped pages. The others assume data. */
  @Test
  void concurrentSearchesNeverFindAnEmptyRangeOfData() throws Exception {
    Mounted mounted = mount(newVolume(false));
    String searches = Python.file("python/mapped_files/concurrent_searches.py");

    assertThat(run(mounted, searches)).isEqualTo("0");
  }

  @Test
  void anArchiverDoesNotTakeTheFileForOneHole() throws Exception {
    Mounted mounted = mount(node.newVolume(0, Durability.DURABILITY_FSYNC));
    var _ = store(mounted);

    assertThat(run(mounted, "print(os.fstat(os.open('f', os.O_RDONLY)).st_blocks > 0)"))
        .isEqualTo("True");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSyncOfTheMountPointCommitsThem(boolean isShared) throws Exception {
    String volume = newVolume(isShared);
    Mounted mounted = mount(volume);
    var _ = store(mounted);

    try (Shell shell = new Shell()) {
      shell.run("sync '" + mounted.directory() + "'");
    }

    assertThat(run(mount(volume + "@now"), COUNT)).isEqualTo("256");
  }

  @ParameterizedTest
  @ValueSource(strings = {"snapshot", "schedule", "backup"})
  void aSnapshotOrBackupAsksTheMountForThemAndForItsBufferedWrites(String kind) throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mountWithShortLease(volume);
    String write =
        "store(); os.pwrite(os.open('f', os.O_WRONLY), b'x', 0); print('ready'); input()";
    var _ = startReady(mounted, STORE + write);
    VolumeSnapshots snapshots = node.client().volumes().snapshots();

    String saved = volume + "@";
    switch (kind) {
      case "snapshot" -> saved += snapshots.create("s", List.of(volume)).getFirst().getName();
      case "schedule" -> {
        UpdateVolume.Builder update = UpdateVolume.newBuilder().setName(volume);
        update.getSnapshotScheduleBuilder().setDaily(1);
        var _ = node.client().volumes().update(update.build());
        node.expireUntil(() -> !snapshots.list(volume).isEmpty());
        saved += snapshots.list(volume).getFirst().getName();
      }
      default -> {
        BackupsGrpc.newBlockingStub(node.client().channel())
            .readRows(ReadRowsRequest.getDefaultInstance())
            .forEachRemaining(_ -> {});
        saved += "now";
      }
    }

    assertThat(run(mount(saved), COUNT)).isEqualTo("257");
  }

  @Test
  void aMountThatIsCutOffDoesNotKeepASnapshotFromBeingTaken() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    mountWithShortLease(volume).cutOff("RenewSession", "Mutate");

    assertThat(node.client().volumes().snapshots().create("s", List.of(volume))).hasSize(1);
  }

  @Test
  void aMountThatIsStoppedKeepsThem() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    var _ = store(mounted);

    mounted.mount().close();

    assertThat(run(mount(volume), COUNT)).isEqualTo("256");
  }

  @Test
  void thoseThatExceedTheQuotaAreReportedAsLost() throws Exception {
    Mounted mounted = mount(node.newVolume(1 << 20, Durability.DURABILITY_FSYNC));
    String script = Python.file("python/mapped_files/exceed_quota.py");

    assertThat(run(mounted, script)).isEqualTo("No space left on device");
    mounted.mount().close();

    assertThat(mounted.mount().hasLostWrites()).isTrue();
  }

  @Test
  void anUnmountKeepsWhatTheClusterHasNoRoomForYet() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    writeWhileThereIsNoRoom(mounted);

    assertThatThrownBy(() -> Unmount.run(mounted.directory()))
        .hasMessageContaining("is still mounted");
    await().until(() -> Mounts.unmount(mounted.directory()) == 0);
    mounted.channel().forgetCalls();
    await().until(() -> mounted.channel().calls().size() > 3);
    mounted.cutOff();
    mounted.mount().awaitEnd();

    assertThat(mounted.mount().hasLostWrites()).isFalse();
    assertThat(run(mount(volume), "print(open('f').read())")).isEqualTo("accepted");
  }

  @Test
  void aMountThatIsStoppedWaitsUntilTheClusterHasRoomForItsData() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    writeWhileThereIsNoRoom(mounted);

    CompletableFuture<Void> closed =
        CompletableFuture.runAsync(mounted.mount()::close, Thread::startVirtualThread);
    await().until(() -> mounted.mount().local().isWaitingForRoom() || closed.isDone());
    mounted.channel().forgetCalls();
    await().until(() -> mounted.channel().calls().size() > 3 || closed.isDone());
    mounted.cutOff();
    closed.join();

    assertThat(mounted.mount().hasLostWrites()).isFalse();
    assertThat(run(mount(volume), "print(open('f').read())")).isEqualTo("accepted");
  }

  @Test
  void aCopyIntoAMappedPageNeitherLosesAStoreNorIsUndoneByIt() throws Exception {
    String script = Python.file("python/mapped_files/copy_into_page.py");

    assertThat(run(mount(newVolume(false)), script)).isEqualTo("0");
  }

  /** The writes of the first files fill the kernel's queue of background requests. */
  @Test
  void aMountThatIsStoppedKeepsThoseOfManyFiles() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    var _ = startReady(mounted, STORE_IN_MANY + "print('ready'); input()");

    mounted.mount().close();

    String count = "print(sum(open(name, 'rb').read().count(b'x') for name in os.listdir()))";
    assertThat(run(mount(volume), count)).isEqualTo("3200");
  }

  @Test
  void aSearchForDataFindsThemBehindThoseOfOtherFiles() throws Exception {
    Mounted mounted = mount(newVolume(false));

    assertThat(run(mounted, STORE_IN_MANY + "print(os.lseek(fds[-1], 0, os.SEEK_DATA))"))
        .isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(ints = {0x03, 0x10})
  void aStoreIntoTheSamePageDoesNotUndoAPunchedOrZeroedRange(int mode) throws Exception {
    String script =
        Python.set("mode", mode) + Python.file("python/mapped_files/store_beside_hole.py");

    assertThat(run(mount(newVolume(false)), script)).isEqualTo("0");
  }
}
