package dev.trivet.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.nio.VolumeHealth.State;
import dev.trivet.nio.internal.TestVolumes;
import dev.trivet.nio.internal.vfs.TestSessions;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file system outlasts its sessions, and reports exactly what their end has cost. */
@Tag("system")
@Timeout(180)
final class NioSessionsIT {
  @TempDir static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() {
    node = new TestNode(directory);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pathsChannelsAndWatchesThatHaveLostNothingKeepWorking(boolean isShared) throws Exception {
    String volume = isShared ? node.newSharedVolume(Sharing.SHARING_DELEGATED) : node.newVolume();
    try (FileSystem files = node.open(volume);
        FileChannel log = FileChannel.open(files.getPath("log"), CREATE, WRITE, SYNC);
        FileChannel reader = FileChannel.open(Files.writeString(files.getPath("file"), "old"));
        WatchService watcher = files.newWatchService()) {
      log.write(UTF_8.encode("one"));
      force(files.getPath("/"));
      WatchKey key = files.getPath("/").register(watcher, ENTRY_CREATE);
      assertThat(reader.read(ByteBuffer.allocate(9), 0)).isEqualTo(3);

      end(files);
      try (FileSystem other = node.open(volume)) {
        Files.writeString(other.getPath("file"), "newer");
      }

      assertThat(Files.size(files.getPath("file"))).isEqualTo(5);
      assertThat(reader.read(ByteBuffer.allocate(9), 0)).isEqualTo(5);
      log.write(UTF_8.encode(" two"));
      force(files.getPath("/"));
      assertThat(files.getPath("log")).hasContent("one two");
      assertThat(watcher.take().pollEvents().getFirst().kind()).isEqualTo(OVERFLOW);
      assertThat(key.reset()).isTrue();
      Path later = Files.createFile(files.getPath("later"));
      assertThat(watcher.take().pollEvents().getFirst().context()).isEqualTo(later);
      assertThat(TrivetFileSystems.health(files))
          .extracting(VolumeHealth::state, VolumeHealth::reopenings, VolumeHealth::losses)
          .containsExactly(State.CONNECTED, 1, 0);
    }
  }

  @Test
  void lostWritesFailTheirChannelAndNeverReplaceAFile() throws IOException {
    try (FileSystem files = node.open(node.newVolume())) {
      Path current = Files.writeString(files.getPath("current"), "complete", CREATE, SYNC);
      FileChannel next = FileChannel.open(files.getPath("next"), CREATE, WRITE);
      force(files.getPath("/"));
      next.write(UTF_8.encode("buffered"));

      end(files);

      assertLost(() -> Files.move(files.getPath("next"), current, ATOMIC_MOVE));
      assertLost(() -> next.write(UTF_8.encode("more")));
      assertLost(() -> next.force(true));
      assertLost(next::close);
      assertLost(() -> force(files.getPath("/")));
      force(files.getPath("/"));
      assertThat(current).hasContent("complete");
      assertThat(TrivetFileSystems.health(files).losses()).isOne();
    }
  }

  @Test
  void closingReportsALossOnlyIfThereWasOne() throws IOException {
    FileSystem clean = node.open(node.newVolume());
    FileSystem dirty = node.open(node.newVolume());
    Files.writeString(clean.getPath("file"), "forced", CREATE, SYNC);
    FileChannel open = FileChannel.open(dirty.getPath("file"), CREATE, WRITE);
    open.write(UTF_8.encode("buffered"));

    end(clean);
    end(dirty);

    clean.close();
    assertLost(dirty::close);
    assertThat(open.isOpen()).isFalse();
    assertThat(TrivetFileSystems.health(clean).state()).isEqualTo(State.CLOSED);
  }

  @Test
  void aThreadCannotChangeAnythingUnawareThatItsLockIsLost() throws IOException {
    try (FileSystem files = node.open(node.newSharedVolume(Sharing.SHARING_STRICT));
        FileChannel channel = FileChannel.open(files.getPath("lock"), CREATE, WRITE)) {
      Path counter = Files.writeString(files.getPath("counter"), "1");
      force(files.getPath("/"));
      FileLock lock = channel.lock();

      end(files);

      assertLost(() -> Files.writeString(counter, "2"));
      assertThat(counter).hasContent("1");
      assertThat(lock.isValid()).isFalse();
      assertLost(() -> channel.write(UTF_8.encode("unprotected")));
      assertLost(lock::release);
      try (FileChannel again = FileChannel.open(files.getPath("lock"), WRITE)) {
        assertThat(again.lock().isValid()).isTrue();
        assertThat(Files.writeString(counter, "2")).hasContent("2");
      }
    }
  }

  @Test
  void anExclusiveVolumeReturnsWhenItIsFreeWithoutTheWritersOfChangedFiles() throws IOException {
    String volume = node.newVolume();
    try (FileSystem files = TrivetFileSystems.open(node.client, volume, Map.of("wait", 0));
        FileChannel stale = FileChannel.open(files.getPath("file"), CREATE, WRITE, SYNC)) {
      stale.write(UTF_8.encode("old"));

      end(files);
      try (FileSystem other = node.open(volume)) {
        Files.writeString(other.getPath("file"), "new");
        assertFails(() -> Files.size(files.getPath("file")), ErrorCode.VOLUME_IN_USE);
        assertThat(TrivetFileSystems.health(files).toString())
            .startsWith("REOPENING: the session has ended, and opening a new one failed");
      }

      await().until(() -> TrivetFileSystems.health(files).isHealthy());
      assertLost(() -> stale.write(UTF_8.encode("stale")));
      assertThat(files.getPath("file")).hasContent("new");
    }
  }

  @Test
  void aTemporarySnapshotAndAFileSystemThatMustNotReopenStayEnded() throws IOException {
    String volume = node.newVolume();
    try (FileSystem strict = TrivetFileSystems.open(node.client, volume, Map.of("reopen", false));
        FileSystem snapshot = node.open(volume + "@now")) {
      for (FileSystem files : new FileSystem[] {strict, snapshot}) {
        end(files);

        assertLost(() -> Files.size(files.getPath("/")));
        assertThat(TrivetFileSystems.health(files).state()).isEqualTo(State.ENDED);
      }
    }
  }

  @Test
  @Tag("long")
  void aLostRenameFailsTheForceOfItsThreadEvenIfAnotherWasToldFirst() throws Exception {
    try (FileSystem files = node.open(node.newVolume())) {
      Path uploads = Files.createDirectory(files.getPath("uploads"));
      Path part = Files.writeString(uploads.resolve("part"), "text");
      force(uploads);
      FutureTask<Boolean> other = new FutureTask<>(() -> force(uploads));

      // A rename that is committed before the fence is not lost, so this may take another try.
      for (int i = 0; TrivetFileSystems.health(files).losses() == 0; i++) {
        part = Files.move(part, uploads.resolve("file" + i), ATOMIC_MOVE);
        TestSessions.fence(TestVolumes.of(files));
      }
      Thread.ofPlatform().start(other).join();

      assertThat(other.exceptionNow()).hasMessageContaining("may be lost");
      assertLost(() -> force(uploads));
      force(uploads);
    }
  }

  @Test
  @Tag("long")
  void openingWaitsForTheClusterAsLongAsTheTimeoutSays(@TempDir Path data) throws Exception {
    try (TestNode own = new TestNode(data)) {
      String volume = own.newVolume();
      own.cluster.stop("n1");
      FutureTask<FileSystem> patient =
          new FutureTask<>(
              () -> TrivetFileSystems.open(own.client, volume, Map.of("timeout", "1h")));
      Thread.ofPlatform().start(patient);

      // This outlasts a session's time to live, and the wait for another mount does not count.
      assertFails(
          () -> TrivetFileSystems.open(own.client, volume, Map.of("timeout", "18s", "wait", "1h")),
          ErrorCode.DEADLINE_EXCEEDED);
      own.cluster.start("n1");

      try (FileSystem files = patient.get()) {
        assertThat(Files.writeString(files.getPath("file"), "text")).hasContent("text");
      }
    }
  }

  private static void end(FileSystem files) {
    TestSessions.end(TestVolumes.of(files));
  }

  private static boolean force(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
      return true;
    }
  }

  private static void assertLost(ThrowingCallable call) {
    assertFails(call, ErrorCode.SESSION_EXPIRED);
  }

  private static void assertFails(ThrowingCallable call, ErrorCode code) {
    assertThatThrownBy(call)
        .isInstanceOf(IOException.class)
        .cause()
        .extracting("code")
        .isEqualTo(code);
  }
}
