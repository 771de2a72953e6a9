package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.Errno;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.RequestFile;
import dev.trivet.mount.requests.VolumeFileSystem;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What is answered while nothing is heard of the cluster, and what is left of it. */
@Timeout(60)
final class VolumeFileSystemTest {
  private static final long ROOT = 1;
  private static final long FILE = 5;
  private static final long MADE = 6;
  private static final int O_DSYNC = 010000;
  private static final int O_DIRECT = 040000;
  private static final Duration TIME_TO_LIVE = Duration.ofMinutes(5);

  @TempDir private Path folder;

  private final AtomicLong now = new AtomicLong();
  private ScriptedChanges cluster;
  private SmallNode node;
  private TrivetClient client;
  private VolumeSession session;
  private MountState state;
  private OpenFiles files;
  private VolumeFileSystem fileSystem;

  @BeforeEach
  void open() throws IOException {
    Attributes made = GrantedSessions.inode(MADE);
    cluster = new ScriptedChanges(request -> ScriptedChanges.done(request, _ -> made));
    node = SmallNode.with(cluster);
    client = TrivetClient.connect(List.of(node.endpoint()));
    session = VolumeSession.open(client.channel(), "volume", "test", TIME_TO_LIVE, now::get);
    state = MountState.open(session, MountState.Settings.of(WriteMemory.ofHeap()));
    files = state.files();
    fileSystem = new VolumeFileSystem(session, new VolumeFiles(state));
  }

  @AfterEach
  void close() {
    session.close();
    state.close();
    client.close();
    node.close();
  }

  @Test
  void aFileWhoseOpeningIsAnsweredWithAnErrorIsNotOpen() throws Exception {
    assertThat(answerInSilence(Opcode.OPEN, FILE, body(8))).isEqualTo(Errno.EIO);

    assertThat(files.find(FILE)).isNull();
  }

  @Test
  void aFileWhoseMakingIsAnsweredWithAnErrorIsNotOpen() throws Exception {
    // The first file reserves the inode numbers, for which the second would otherwise wait.
    assertThat(answer(Opcode.CREATE, ROOT, body(18).put(16, (byte) 'e'))).isZero();
    ByteBuffer create = body(18).put(16, (byte) 'f');

    assertThat(answerInSilence(Opcode.CREATE, ROOT, create)).isEqualTo(Errno.EIO);

    assertThat(files.find(MADE)).isNotNull();
    assertThat(files.find(MADE + 1)).isNull();
  }

  @Test
  void aDirectoryWhoseOpeningIsAnsweredWithAnErrorIsNotOpen() throws Exception {
    assertThat(answerInSilence(Opcode.OPENDIR, ROOT, body(8))).isEqualTo(Errno.EIO);

    // A read at offset 0 starts a listing under any handle, since a previous driver may have
    // opened it. Only a later offset shows whether the handle is known.
    ByteBuffer readWithTheFirstHandle = body(40).putLong(0, 1).putLong(8, 1);
    assertThat(answer(Opcode.READDIR, ROOT, readWithTheFirstHandle)).isEqualTo(Errno.ESTALE);
  }

  @Test
  void aDirectSynchronousWriteIsStoredBeforeItsResponse() throws Exception {
    OpenFile file = openFile();

    assertThat(write(100, 0)).isZero();
    assertThat(file.isClean()).isFalse();
    assertThat(write(100, O_DIRECT | O_DSYNC)).isZero();
    assertThat(file.isClean()).isTrue();
  }

  @Test
  void anIoctlIsRejectedAsOnOtherFileSystems() throws Exception {
    assertThat(answer(Opcode.IOCTL, FILE, body(32))).isEqualTo(25);
  }

  @Test
  void aCloseWithNothingToStoreDoesNotWaitForTheCluster() throws Exception {
    var _ = openFile();
    now.addAndGet(TIME_TO_LIVE.toNanos());

    assertThat(answer(Opcode.FLUSH, MADE, body(24).putLong(0, 1))).isZero();
  }

  @Test
  void fullDisksFailTheCallThatNeedsSpaceUntilThereIsRoomAgain() throws Exception {
    var _ = openFile();
    setAvailableDiskBytes(150);
    fileSystem.writeBackOld();
    assertThat(write(100, 0)).isZero();
    setAvailableDiskBytes(50);

    assertThat(write(100, 0)).isEqualTo(Errno.ENOSPC);
    assertThat(answer(Opcode.MKDIR, ROOT, body(10).put(8, (byte) 'd'))).isEqualTo(Errno.ENOSPC);
    assertThat(answer(Opcode.FSYNC, MADE, body(16))).isZero();
    setAvailableDiskBytes(1000);
    assertThat(write(100, 0)).isZero();
  }

  @Test
  void aLoweredQuotaTakesEffect() throws Exception {
    var _ = openFile();
    assertThat(write(100, 0)).isZero();
    setQuotaUsedUp();

    fileSystem.writeBackOld();

    assertThat(write(100, 0)).isEqualTo(Errno.ENOSPC);
  }

  @Test
  void theClusterDecidesAFallocateThatMayNotFit() throws Exception {
    var _ = openFile();
    setQuotaUsedUp();
    fileSystem.writeBackOld();

    assertThat(answer(Opcode.FALLOCATE, MADE, body(32).putLong(16, 100))).isZero();

    assertThat(cluster.requests().getLast().getOperations(0).hasAllocate()).isTrue();
  }

  @Test
  void aReadOnlySessionIsMountedReadOnlyAndShowsTheFreeDiskSpace() throws Exception {
    MountableMachine.require();
    cluster.grantReadOnly();
    setAvailableDiskBytes(40_960);
    Path directory = Files.createDirectory(folder.resolve("mount"));
    try (VolumeMount _ = VolumeMount.openInProcess(client, "volume", directory, "test")) {
      assertThat(Files.readString(Path.of("/proc/self/mounts"), StandardCharsets.ISO_8859_1))
          .contains(directory.toRealPath() + " " + Mounts.TYPE + " ro,");
      Process stat = new ProcessBuilder("stat", "-f", "-c", "%a", directory.toString()).start();
      assertThat(stat.getInputStream()).hasContent("10");
      assertThat(stat.waitFor()).isZero();
    }
  }

  private OpenFile openFile() {
    return files.open(MADE);
  }

  private int write(int bytes, int flags) throws IOException {
    return answer(Opcode.WRITE, MADE, body(40 + bytes).putInt(16, bytes).putInt(32, flags));
  }

  private void setAvailableDiskBytes(long bytes) {
    ClusterSpace space = ClusterSpace.newBuilder().setAvailableBytes(bytes).build();
    cluster.setVolume(VolumeResponse.newBuilder().setSpace(space).build());
  }

  private void setQuotaUsedUp() {
    VolumeRecord record = VolumeRecord.newBuilder().setQuotaBytes(100).setUsedBytes(100).build();
    cluster.setVolume(VolumeResponse.newBuilder().setVolume(record).build());
  }

  private static ByteBuffer body(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
  }

  private int answer(int opcode, long inode, ByteBuffer body) throws IOException {
    try (RequestFile file = new RequestFile(folder.resolve("r"), opcode, inode, body)) {
      fileSystem.handle(file.request());
      return file.errno();
    }
  }

  /** The answer of a mount that does not wait for as long as it would for news of its session. */
  private int answerInSilence(int opcode, long inode, ByteBuffer body) throws Exception {
    now.addAndGet(TIME_TO_LIVE.toNanos());
    try (RequestFile file = new RequestFile(folder.resolve("r"), opcode, inode, body)) {
      Thread worker = Thread.ofPlatform().start(() -> fileSystem.handle(file.request()));
      await().until(() -> isAwaitingNews(worker));
      worker.interrupt();
      worker.join();
      return file.errno();
    } finally {
      now.addAndGet(-TIME_TO_LIVE.toNanos());
    }
  }

  private static boolean isAwaitingNews(Thread worker) {
    return Arrays.stream(worker.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("awaitCertain"));
  }
}
