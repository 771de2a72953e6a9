package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.Python;
import dev.trivet.mount.MountableMachine;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class FuseConnectionIT {
  @TempDir private Path folder;

  private final OneFile handler = new OneFile();
  private Path directory;
  private FuseConnection connection;

  @BeforeEach
  void mount() throws IOException {
    MountableMachine.require();
    // A blank must survive the kernel's table of mounts.
    directory = Files.createDirectory(folder.resolve("a mount"));
    connection = FuseConnection.mount(directory, "test", handler);
  }

  @AfterEach
  void detach() {
    handler.slowReadMayEnd.countDown();
    MountableMachine.detachBelow(folder);
  }

  @Test
  void aFileIsListedAndReadInManyPieces() throws IOException {
    Path file = directory.resolve(OneFile.NAME);

    byte[] read = Files.readAllBytes(file);

    assertThat(read).isEqualTo(OneFile.CONTENT);
    try (Stream<Path> names = Files.list(directory)) {
      assertThat(names).containsExactly(file);
    }
    assertThat(Files.getLastModifiedTime(file)).isEqualTo(FileTime.fromMillis(1_500));
  }

  @Test
  void aMountTakesNothingOfTheMemoryForDirectBuffers() throws IOException {
    Path second = Files.createDirectory(folder.resolve("second"));
    // The JDK keeps a direct buffer for a thread that reads a file.
    assertThat(directory.resolve(OneFile.NAME)).hasBinaryContent(OneFile.CONTENT);
    long before = directBytes();

    try (FuseConnection _ = FuseConnection.mount(second, "test", new OneFile())) {
      assertThat(second.resolve(OneFile.NAME)).hasBinaryContent(OneFile.CONTENT);

      assertThat(directBytes() - before).isLessThan(FuseConnection.MAX_TRANSFER_BYTES);
    }
  }

  @Test
  void anErrorReachesTheProgram() {
    assertThat(directory.resolve("absent")).doesNotExist();
  }

  @Test
  void aHandlerThatFailsIsAnsweredWithAnErrorAndTheMountGoesOn() throws IOException {
    Path file = directory.resolve(OneFile.NAME);

    assertThatThrownBy(() -> Files.delete(file)).hasMessageContaining("Input/output error");

    assertThat(Files.size(file)).isEqualTo(OneFile.CONTENT.length);
  }

  @Test
  void theMountIsInTheTableUntilItIsClosed() throws IOException {
    assertThat(Mounts.below(folder)).containsExactly(directory);

    connection.close();

    assertThat(Mounts.below(folder)).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void anUnmountFromOutsideEndsTheConnection() throws InterruptedException {
    assertThat(Mounts.unmount(directory)).isZero();

    connection.awaitUnmounted();

    assertThat(Mounts.unmount(directory)).isNotZero();
  }

  @Test
  void othersAreServedWhileOneRequestWaits() throws Exception {
    CompletableFuture<byte[]> slow = readInBackground(directory.resolve(OneFile.SLOW_NAME));
    assertThat(handler.slowReadBegan.await(10, TimeUnit.SECONDS)).isTrue();

    assertThat(Files.readAllBytes(directory.resolve(OneFile.NAME))).isEqualTo(OneFile.CONTENT);

    assertThat(slow).isNotDone();
    handler.slowReadMayEnd.countDown();
    assertThat(slow.get()).isEqualTo(OneFile.CONTENT);
  }

  @Test
  void controlCInterruptsAProgramOnATerminalWhileTheHandlerIsStalled() throws Exception {
    // Python handles SIGINT, so the signal is not fatal. O_DIRECT makes the read synchronous.
    String script = Python.file("python/fuse_connection/control_c.py");
    handler.isStalled = true;
    Process program =
        new ProcessBuilder(Python.command(script, directory.resolve(OneFile.SLOW_NAME))).start();
    try {
      handler.slowReadBegan.await();

      program.getOutputStream().write('\n');
      program.getOutputStream().flush();

      assertThat(program.waitFor()).isEqualTo(42);
    } finally {
      program.destroyForcibly();
    }
  }

  @Test
  void closingWhileAProgramReadsGivesItAnError() throws Exception {
    CompletableFuture<byte[]> slow = readInBackground(directory.resolve(OneFile.SLOW_NAME));
    assertThat(handler.slowReadBegan.await(10, TimeUnit.SECONDS)).isTrue();

    CompletableFuture<Void> closing = CompletableFuture.runAsync(connection::close);

    assertThatThrownBy(slow::get)
        .isInstanceOf(ExecutionException.class)
        .hasRootCauseInstanceOf(IOException.class);
    await().until(() -> Mounts.below(folder).isEmpty());
    handler.slowReadMayEnd.countDown();
    closing.get();
  }

  @Test
  void aCloseEndsTheConnectionThoughTheMountHasACopyElsewhere() throws Exception {
    Path copy = copyOfTheMount();

    connection.close();

    assertThat(Mounts.below(folder)).containsExactly(copy);
    assertThatThrownBy(() -> Files.readAllBytes(copy.resolve(OneFile.NAME)))
        .hasMessageContaining("not connected");
  }

  @Test
  void aDeadMountIsDetachedThoughASymbolicLinkLeadsToIt() throws Exception {
    Path dead = copyOfTheMount();
    connection.close();
    Path link = Files.createSymbolicLink(folder.resolve("link"), folder);

    Mounts.detachDead(link.resolve(dead.getFileName()));

    assertThat(Mounts.below(folder)).isEmpty();
  }

  @Test
  void aDeadMountIsDetachedThoughItsNameIsASymbolicLink() throws Exception {
    Path dead = copyOfTheMount();
    connection.close();
    Path link = Files.createSymbolicLink(folder.resolve("link"), dead);

    Mounts.detachDead(link);

    assertThat(Mounts.below(folder)).isEmpty();
  }

  @Test
  void theEndOfAnUnmountedOneLeavesTheNextMountAtItsDirectoryAlone() throws Exception {
    Path copy = copyOfTheMount();
    assertThat(Mounts.unmount(directory)).isZero();
    FuseConnection next = FuseConnection.mount(directory, "next", new OneFile());

    connection.close();

    assertThatThrownBy(() -> Files.readAllBytes(copy.resolve(OneFile.NAME)))
        .hasMessageContaining("not connected");
    assertThat(Mounts.unmount(copy)).isZero();
    assertThat(Files.readAllBytes(directory.resolve(OneFile.NAME))).isEqualTo(OneFile.CONTENT);
    next.close();
  }

  @Test
  void aDirectoryThatSomebodyUnmountedIsNotServedThoughTheMountHasACopyElsewhere()
      throws Exception {
    Path copy = copyOfTheMount();
    assertThat(connection.isServed()).isTrue();

    assertThat(Mounts.unmount(directory)).isZero();

    assertThat(connection.isServed()).isFalse();
    assertThat(Mounts.unmount(copy)).isZero();
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getTotalCapacity)
        .sum();
  }

  /** As a container has one: it stays when the mount itself is taken away. */
  private Path copyOfTheMount() throws IOException, InterruptedException {
    Path copy = Files.createDirectory(folder.resolve("copy"));
    Process bind =
        new ProcessBuilder("mount", "--bind", directory.toString(), copy.toString()).start();
    assertThat(bind.waitFor()).isZero();
    return copy;
  }

  private static CompletableFuture<byte[]> readInBackground(Path file) {
    CompletableFuture<byte[]> read = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            read.complete(Files.readAllBytes(file));
          } catch (IOException e) {
            read.completeExceptionally(e);
          }
        });
    return read;
  }
}
