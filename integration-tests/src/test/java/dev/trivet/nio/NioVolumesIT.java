package dev.trivet.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.TestClients;
import dev.trivet.nio.internal.vfs.TransferBuffer;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a volume has beyond a local directory: sessions, snapshots, other mounts and outages. */
@Tag("system")
@Timeout(180)
final class NioVolumesIT {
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

  @Test
  void aListingEndsAlthoughEachEntryIsRenamedToALaterName() throws IOException {
    try (FileSystem files = node.open(node.newVolume())) {
      for (int count : List.of(3, 1500)) {
        Path parent = Files.createDirectory(files.getPath("of-" + count));
        List<Path> created = new ArrayList<>();
        for (int i = 0; i < count; i++) {
          created.add(Files.createFile(parent.resolve("%04d".formatted(i))));
        }

        List<Path> visited = new ArrayList<>();
        try (Stream<Path> entries = Files.list(parent)) {
          for (Iterator<Path> each = entries.limit(2L * count).iterator(); each.hasNext(); ) {
            visited.add(each.next());
            Files.move(
                visited.getLast(), parent.resolve("done-" + visited.getLast().getFileName()));
          }
        }

        assertThat(visited).startsWith(created.toArray(Path[]::new));
        assertThat(visited.size()).isLessThanOrEqualTo(count + count / 40);
      }
    }
  }

  @Test
  void onlyTemporaryFilesAndDirectoriesArePrivate() throws IOException {
    try (FileSystem files = node.open(node.newVolume())) {
      Path root = files.getPath("/");

      assertThat(
              List.of(
                  Files.createTempFile(root, "a", null),
                  Files.createTempDirectory(root, "b"),
                  Files.createFile(root.resolve("c")),
                  Files.createDirectory(root.resolve("d"))))
          .extracting(each -> PosixFilePermissions.toString(Files.getPosixFilePermissions(each)))
          .containsExactly("rw-------", "rwx------", "rw-r--r--", "rwxr-xr-x");
    }
  }

  @Test
  void aUriNamesAnyFileOfAnOpenVolume() throws IOException {
    String endpoint = node.cluster.endpoint();
    URI uri = URI.create("trivet://" + endpoint + "," + endpoint + "/" + node.newVolume());
    assertThatThrownBy(() -> FileSystems.newFileSystem(uri, Map.of("user", "app")))
        .hasMessage("the option 'password' is missing");
    assertThatThrownBy(() -> FileSystems.newFileSystem(uri, Map.of("timout", 1)))
        .hasMessageStartingWith("unknown option 'timout'");

    try (FileSystem files = FileSystems.newFileSystem(uri, Map.of("timeout", "2m"))) {
      Path file = Files.writeString(Path.of(URI.create(uri + "/caf%E9%20%C3%A9%25")), "text");

      assertThat(file.toString()).isEqualTo("/caf\udce9 é%");
      try (Stream<Path> listed = Files.list(files.getPath("/"))) {
        assertThat(listed.map(each -> Path.of(each.toUri()))).containsExactly(file);
      }
      assertThatThrownBy(() -> FileSystems.newFileSystem(uri, Map.of()))
          .isInstanceOf(FileSystemAlreadyExistsException.class);
    }
    assertThatThrownBy(() -> Path.of(uri)).isInstanceOf(FileSystemNotFoundException.class);
  }

  @Test
  void urisResolveAndOpenAsThoseOfLocalFilesDo() throws IOException {
    String volume = node.newVolume();
    String endpoints = node.cluster.endpoint() + "," + node.cluster.endpoint();
    URI root = URI.create("trivet://" + volume + "@" + endpoints + "/");
    try (FileSystem files = FileSystems.newFileSystem(root, Map.of());
        FileSystem snapshot = node.open(volume + "@now")) {
      Path site = Files.createDirectory(files.getPath("/site"));
      Path page = Files.writeString(site.resolve("a b?.html"), "text");

      assertThat(site.toUri()).isEqualTo(root.resolve("site/"));
      assertThat(page.toUri().getPath()).isEqualTo(page.toString());
      assertThat(Path.of(site.toUri().resolve("a%20b%3F.html"))).isEqualTo(page);
      assertThat(Path.of(URI.create("trivet://" + endpoints + "/" + volume + "/site/")))
          .isEqualTo(site);
      assertThat(Path.of(snapshot.getPath("/").toUri())).isEqualTo(snapshot.getPath("/"));
      URLConnection connection = page.toUri().toURL().openConnection();
      assertThat(connection.getURL()).hasToString(page.toUri().toString());
      assertThat(connection.getContentLengthLong()).isEqualTo(4);
      assertThat(connection.getInputStream()).hasContent("text");
      assertThatThrownBy(() -> root.resolve("missing").toURL().openStream())
          .isInstanceOf(FileNotFoundException.class);
    }
    assertThatThrownBy(() -> Path.of(URI.create("trivet://app:secret@" + endpoints + "/data")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("secret");
  }

  @Test
  void closingStoresOpenFilesAndReleasesTheVolume() throws IOException {
    String volume = node.newVolume();
    FileSystem files = node.open(volume);
    FileChannel channel = FileChannel.open(files.getPath("open"), CREATE, WRITE);
    WatchService watcher = files.newWatchService();
    channel.write(UTF_8.encode("buffered"));
    assertThatThrownBy(() -> TrivetFileSystems.open(node.client, volume, Map.of("wait", 0)))
        .cause()
        .extracting("code")
        .isEqualTo(ErrorCode.VOLUME_IN_USE);

    files.close();

    assertThat(channel.isOpen()).isFalse();
    assertThatThrownBy(watcher::take).isInstanceOf(ClosedWatchServiceException.class);
    assertThatThrownBy(() -> Files.size(files.getPath("open")))
        .isInstanceOf(ClosedFileSystemException.class);
    try (FileSystem next = TrivetFileSystems.open(node.client, volume, Map.of("wait", 0))) {
      assertThat(next.getPath("open")).hasContent("buffered");
    }
  }

  @Test
  void aSnapshotKeepsItsContentAndRejectsChanges() throws IOException {
    String volume = node.newVolume();
    try (FileSystem live = node.open(volume)) {
      Files.writeString(live.getPath("file"), "old", CREATE, SYNC);
      try (FileSystem snapshot = node.open(volume + "@now")) {
        Path old = snapshot.getPath("file");
        Files.writeString(live.getPath("file"), "new", SYNC);

        assertThat(Files.isWritable(old)).isFalse();
        assertThatThrownBy(() -> Files.delete(old)).isInstanceOf(ReadOnlyFileSystemException.class);
        assertThatThrownBy(() -> Files.writeString(old, ""))
            .isInstanceOf(ReadOnlyFileSystemException.class);
        assertThat(Files.copy(old, live.getPath("file"), REPLACE_EXISTING)).hasContent("old");
      }
    }
  }

  @Test
  void attributesSurviveAMoveToAnotherVolume() throws IOException {
    try (FileSystem one =
            TrivetFileSystems.open(
                node.client, node.newVolume(), Map.of("uid", 70, "umask", "027"));
        FileSystem other = node.open(node.newVolume())) {
      Files.setAttribute(
          one.getPath("/"),
          "posix:group",
          one.getUserPrincipalLookupService().lookupPrincipalByGroupName("71"));
      Path file =
          Files.setAttribute(
              Files.writeString(one.getPath("file"), "text"), "user:tag", new byte[] {1, 2});

      Path moved = Files.move(file, other.getPath("moved"));

      assertThat(file).doesNotExist();
      assertThat(Files.readAttributes(moved, "unix:uid,gid,mode,size"))
          .isEqualTo(Map.of("uid", 70, "gid", 71, "mode", 0100640, "size", 4L));
      assertThat(Files.getAttribute(moved, "user:tag")).isEqualTo(new byte[] {1, 2});
      requireNonNull(Files.getFileAttributeView(moved, UserDefinedFileAttributeView.class))
          .delete("tag");
      assertThat(Files.readAttributes(moved, "user:*")).isEmpty();
    }
  }

  @Test
  void theQuotaLimitsWritesAndReplacedFilesFreeTheirSpace() throws IOException {
    try (FileSystem files =
        node.open(node.newVolume(CreateVolumeRequest.newBuilder().setQuotaBytes(1 << 20)))) {
      Path file = files.getPath("file");
      for (int i = 0; i < 6; i++) {
        Files.move(Files.write(files.getPath("next"), new byte[300_000]), file, ATOMIC_MOVE);
      }

      assertThatThrownBy(() -> Files.write(file, new byte[2 << 20]))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("quota");
      assertThat(Files.getFileStore(file).getTotalSpace()).isEqualTo(1 << 20);
      assertThat(Files.getFileStore(file).getUsableSpace()).isLessThan(100_000);
    }
  }

  @Test
  void aForgottenStreamIsClosedAndKeepsItsWrites() throws IOException {
    try (FileSystem files =
        node.open(node.newVolume(CreateVolumeRequest.newBuilder().setQuotaBytes(1 << 20)))) {
      Path removed = files.getPath("removed");
      Path kept = files.getPath("kept");
      Files.newOutputStream(kept).write('x');
      Files.newOutputStream(removed, CREATE, SYNC).write(new byte[800_000]);
      assertThat(Files.newInputStream(removed).read()).isZero();

      Files.delete(removed);

      await()
          .pollInterval(Duration.ofMillis(500))
          .ignoreExceptionsInstanceOf(FileSystemException.class)
          .untilAsserted(() -> {
            System.gc();
            assertThat(Files.write(files.getPath("next"), new byte[800_000])).hasSize(800_000);
          });
      assertThat(kept).hasContent("x");
    }
  }

  @Test
  void aListingContinuesAfterAFailure() throws IOException {
    try (FileSystem files = node.open(node.newVolume())) {
      Files.createSymbolicLink(files.getPath("/a"), files.getPath("missing"));
      Path file = Files.createFile(files.getPath("/b"));

      try (DirectoryStream<Path> empty =
          Files.newDirectoryStream(files.getPath("/"), each -> Files.size(each) == 0)) {
        Iterator<Path> entries = empty.iterator();

        assertThatThrownBy(entries::hasNext).isInstanceOf(DirectoryIteratorException.class);
        assertThat(entries).toIterable().containsExactly(file);
      }
    }
  }

  @Test
  void copiesAreCompleteWhenOthersHoldAllLargeBuffers() throws IOException {
    byte[] content = new byte[600_001];
    new Random(1).nextBytes(content);
    List<TransferBuffer> held =
        Stream.generate(() -> new TransferBuffer(content.length)).limit(100).toList();

    try (FileSystem one = node.open(node.newVolume());
        FileSystem other = node.open(node.newVolume())) {
      Path copy = Files.copy(Files.write(one.getPath("file"), content), other.getPath("copy"));
      try (FileChannel in = FileChannel.open(copy);
          FileChannel out = FileChannel.open(one.getPath("back"), CREATE, WRITE)) {
        out.transferFrom(in, 0, content.length / 2);
        out.write(ByteBuffer.wrap(content).position(content.length / 2), content.length / 2);
      }

      assertThat(held.getLast().bytes().capacity()).isEqualTo(16 << 10);
      assertThat(Files.readAllBytes(copy)).isEqualTo(content);
      assertThat(Files.readAllBytes(one.getPath("back"))).isEqualTo(content);
    } finally {
      held.forEach(TransferBuffer::close);
    }
    try (TransferBuffer later = new TransferBuffer(content.length)) {
      assertThat(later.bytes().capacity()).isEqualTo(256 << 10);
    }
  }

  @Test
  void manyVirtualThreadsAppendAndReplaceAtomically() throws Exception {
    try (FileSystem files = node.open(node.newVolume());
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Path current = Files.writeString(files.getPath("current"), "complete");
      Callable<String> task =
          () -> {
            Files.writeString(files.getPath("log"), "line\n", CREATE, APPEND);
            Path next = Files.createTempFile(files.getPath("/"), "next", "");
            return Files.readString(
                Files.move(Files.writeString(next, "complete"), current, ATOMIC_MOVE));
          };

      for (Future<String> read : threads.invokeAll(Collections.nCopies(200, task))) {
        assertThat(read.get()).isEqualTo("complete");
      }
      assertThat(Files.readString(files.getPath("log"))).isEqualTo("line\n".repeat(200));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aLockExcludesAnotherMountAndCarriesItsData(Sharing sharing) throws Exception {
    String volume = node.newSharedVolume(sharing);
    try (FileSystem one = node.open(volume);
        FileSystem other = node.open(volume);
        FileChannel first = FileChannel.open(Files.writeString(one.getPath("file"), "old"), WRITE);
        FileChannel second = FileChannel.open(other.getPath("file"), WRITE)) {
      assertThat(other.getPath("file")).hasContent("old");
      FileLock held = first.lock(0, 10, false);
      assertThat(second.tryLock(9, 1, false)).isNull();
      assertThat(second.tryLock(10, 1, false)).isNotNull();
      FutureTask<FileLock> waiting = new FutureTask<>(() -> second.lock(0, 10, false));
      Thread.startVirtualThread(waiting);

      first.write(UTF_8.encode("newer"));
      held.release();

      assertThat(waiting.get().isValid()).isTrue();
      assertThat(other.getPath("file")).hasContent("newer");
      waiting.get().channel().close();
      assertThat(first.tryLock()).isNotNull();
      assertThat(Files.move(one.getPath("file"), other.getPath("file"), REPLACE_EXISTING))
          .hasContent("newer");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aWatchSeesTheChangesOfEveryMount(Sharing sharing) throws Exception {
    String volume = node.newSharedVolume(sharing);
    try (FileSystem one = node.open(volume);
        FileSystem other = node.open(volume);
        WatchService watcher = one.newWatchService()) {
      for (FileSystem writer : List.of(one, other)) {
        Path watched = Files.createDirectory(writer.getPath("watched"));
        Path old = Files.createFile(watched.resolve("old"));
        WatchKey key =
            one.getPath("watched").register(watcher, ENTRY_CREATE, ENTRY_DELETE, ENTRY_MODIFY);

        for (int i = 0; i < 5; i++) {
          Files.writeString(old, "text", APPEND);
          expect(watcher, "ENTRY_MODIFY old");
        }
        try (OutputStream out = Files.newOutputStream(watched.resolve("new"))) {
          expect(watcher, "ENTRY_CREATE new");
          out.write(1);
        }
        expect(watcher, "ENTRY_MODIFY new");
        Files.move(watched.resolve("new"), old, ATOMIC_MOVE);
        expect(watcher, "ENTRY_DELETE new", "ENTRY_CREATE old");
        Files.delete(old);
        expect(watcher, "ENTRY_DELETE old");
        Files.delete(watched);
        await().until(() -> !key.isValid());
      }
    }
  }

  private static void expect(WatchService watcher, String... events) throws InterruptedException {
    List<String> seen = new ArrayList<>();
    while (!seen.containsAll(List.of(events))) {
      WatchKey key = watcher.poll(30, TimeUnit.SECONDS);
      assertThat(key).as("%s after %s", List.of(events), seen).isNotNull();
      key.pollEvents().forEach(event -> seen.add(event.kind() + " " + event.context()));
      key.reset();
    }
  }

  @Test
  void aWatchThatIsNotPolledOverflows() throws Exception {
    try (FileSystem files = node.open(node.newVolume());
        WatchService watcher = files.newWatchService()) {
      files.getPath("/").register(watcher, ENTRY_CREATE);
      for (int i = 0; i < 600; i++) {
        Files.createDirectory(files.getPath("d" + i));
      }

      List<WatchEvent<?>> events = watcher.take().pollEvents();

      assertThat(events).hasSize(513);
      assertThat(events.getLast().kind()).isEqualTo(OVERFLOW);
    }
  }

  @Test
  @Tag("long")
  void anInterruptOrATimeoutEndsACallInAnOutageAndLosesNothing(@TempDir Path data)
      throws Exception {
    try (TestNode own = new TestNode(data);
        FileSystem patient =
            TrivetFileSystems.open(own.client, own.newVolume(), Map.of("timeout", "1h"));
        FileSystem hasty =
            TrivetFileSystems.open(own.client, own.newVolume(), Map.of("timeout", "5s"));
        FileChannel interrupted = FileChannel.open(patient.getPath("file"), CREATE, WRITE, SYNC)) {
      own.cluster.stop("n1");
      try {
        FutureTask<Integer> write = new FutureTask<>(() -> interrupted.write(UTF_8.encode("old")));
        Thread writer = Thread.startVirtualThread(write);
        assertThatThrownBy(() -> Files.writeString(hasty.getPath("file"), "old", CREATE, SYNC))
            .cause()
            .extracting("code")
            .isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
        writer.interrupt();
        assertThatThrownBy(write::get).hasCauseInstanceOf(ClosedByInterruptException.class);
      } finally {
        own.cluster.start("n1");
      }

      for (FileSystem files : List.of(patient, hasty)) {
        await().ignoreExceptions().until(() -> !Files.deleteIfExists(files.getPath("missing")));
        assertThat(Files.writeString(files.getPath("file"), "new", CREATE, SYNC)).hasContent("new");
      }
    }
  }

  @Test
  @Tag("long")
  void anInterruptedThreadStoresEverythingWhenItClosesTheFileSystem(@TempDir Path data)
      throws Exception {
    try (TestNode own = new TestNode(data)) {
      String volume = own.newVolume();
      FileSystem files = own.open(volume);
      Files.newOutputStream(files.getPath("file")).write('x');
      FutureTask<Boolean> closing =
          new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            files.close();
            return Thread.interrupted();
          });

      own.cluster.stop("n1");
      Thread.startVirtualThread(closing);
      // Outlasts the second for which other calls wait after an interrupt.
      Thread.sleep(1500);
      own.cluster.start("n1");

      assertThat(closing.get()).as("the interrupt status").isTrue();
      try (FileSystem next = own.open(volume)) {
        assertThat(next.getPath("file")).hasContent("x");
      }
    }
  }

  @Test
  @Tag("long")
  void aFencedFileSystemServesNothingFromItsCaches() throws Exception {
    String volume = node.newVolume();
    TrivetClient lost = TestClients.connect(List.of(node.cluster.endpoint()));
    FileSystem old = TrivetFileSystems.open(lost, volume, Map.of("timeout", "3s"));
    FileChannel channel =
        FileChannel.open(Files.writeString(old.getPath("file"), "old", CREATE, SYNC), READ, WRITE);
    assertThat(channel.read(ByteBuffer.allocate(3), 0)).isEqualTo(3);
    lost.close();
    channel.write(UTF_8.encode("bad"));
    assertThat(channel.read(ByteBuffer.allocate(3), 0)).isEqualTo(3);

    try (FileSystem next = node.open(volume)) {
      assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(3), 0))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> Files.size(old.getPath("file"))).isInstanceOf(IOException.class);
      assertThatThrownBy(old::close).isInstanceOf(IOException.class);
      assertThat(next.getPath("file")).hasContent("old");
    }
  }
}
