package dev.trivet.mount;

import static dev.trivet.mount.SharingMount.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UpdateVolume;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a mount of a delegated volume buffers and lets its kernel cache, beside a second mount. */
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class BufferedSharingIT {
  private static InProcessNode node;

  private SharingMount other;
  private SharingMount mount;

  @BeforeAll
  static void startNode() throws IOException {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws IOException {
    node.close();
  }

  @BeforeEach
  void mountTwice() {
    String volume = node.newSharedVolume(0);
    var _ =
        node.client()
            .volumes()
            .update(
                UpdateVolume.newBuilder()
                    .setName(volume)
                    .setSharing(Sharing.SHARING_DELEGATED)
                    .build());
    other = new SharingMount(node, volume);
    mount = new SharingMount(node, volume);
  }

  @AfterEach
  void unmount() {
    mount.close();
    other.close();
  }

  @Test
  void aRejectedTruncationKeepsTheBufferedWrites() {
    long file = openOnBoth();
    mount.channel.rejection = name -> name.equals("Mutate") ? ErrorCode.NO_SPACE : null;
    mount.write(file, 0, new byte[] {1, 2});
    SetAttributes empty = SetAttributes.newBuilder().setInode(file).setSizeBytes(0).build();

    InProcessMounts.assertFails(
        ErrorCode.NO_SPACE, () -> mount.run(files -> files.setAttributes(empty)));
    mount.channel.rejection = _ -> null;
    // A write-back that was already under way may still be rejected.
    await().ignoreException(TrivetException.class).untilAsserted(() -> mount.flush(file));

    assertThat(other.read(file)).containsExactly(1, 2);
  }

  @Test
  void anOutageDoesNotPileUpWriteBacks() {
    long file = openOnBoth();
    OpenFiles files = mount.shared.files().openFiles();
    CompletableFuture<Void> outage = new CompletableFuture<>();
    mount.channel.beforeMutate = request -> outage.thenApply(_ -> request).join();
    try {
      append(file, 1);
      CompletableFuture<Void> pending = files.require(file).flush();
      for (int round = 0; round < 100; round++) {
        files.proposeDue();
      }
      append(file, 2);

      assertThat(pending.getNumberOfDependents()).isLessThan(10);
    } finally {
      outage.complete(null);
    }
    await().untilAsserted(() -> assertThat(other.read(file)).containsExactly(1, 2));
  }

  @Test
  void batchedAppendsKeepTheirOrderAmongReadsAndWrites() {
    long file = openOnBoth();
    other.write(file, 0, new byte[1]);
    other.flush(file);

    append(file, 1);
    append(file, 2);
    mount.write(file, 0, new byte[] {3});
    append(file, 4);

    assertThat(mount.read(file)).containsExactly(3, 1, 2, 4);
  }

  @Test
  void aProposedRenameKeepsTheTimeOfAnOwnersBufferedWrite() {
    long file = mount.create("old", true);
    append(file, 1);
    long written = mount.call(files -> files.attributes(file)).getModifyTimeNanos();
    Rename rename =
        Rename.newBuilder()
            .setOldParent(ROOT)
            .setOldName(TestMount.name("old"))
            .setNewParent(ROOT)
            .setNewName(TestMount.name("new"))
            .build();

    mount.run(files -> files.rename(rename));
    mount.close(file);

    assertThat(other.call(files -> files.attributes(file)).getModifyTimeNanos()).isEqualTo(written);
  }

  @Test
  void aYoungNameIsLeasedUntilAnotherMountChangesItsDirectory() {
    mount.put("first", new byte[1]);
    assertThat(leaseSeconds("first")).isPositive();

    other.put("second", new byte[1]);

    assertThat(leaseSeconds("second")).isZero();
  }

  @Test
  void removingNamesGainsTheRestOfTheirDirectory() {
    int count = 300;
    mount.enterNew("tree");
    for (int i = 0; i < count; i++) {
      mount.put("file-" + i, new byte[0]);
    }
    mount.run(FileSystem::syncAll);
    await()
        .until(() -> {
          mount.skip(Duration.ofSeconds(3));
          return !mount.owns(mount.directory);
        });
    mount.channel.forgetCalls();

    mount
        .list()
        .forEach(name -> mount.run(files -> files.unlink(mount.directory, TestMount.name(name))));
    other.directory = mount.directory;

    assertThat(other.list()).isEmpty();
    assertThat(mount.channel.mutations()).hasSizeLessThan(count / 2);
  }

  @Test
  void afterARecallTheCloseOfANewFileInThatDirectoryReturnsIt() {
    // The other mount's changes keep this one from owning the directory.
    other.put("other", new byte[1]);
    AtomicLong count = new AtomicLong();

    // A close leaves the return to the background while another return is running.
    await()
        .until(() -> {
          String name = "upload-" + count.incrementAndGet();
          long file = mount.create(name, true);
          mount.write(file, 0, new byte[] {7});
          mount.flush(file);
          boolean isReturned = !mount.owns(file);
          assertThat(other.content(name)).containsExactly(7);
          return isReturned;
        });
  }

  /** Neither mount can own a file that the other has open. */
  private long openOnBoth() {
    var _ = other.create("file", true);
    await().until(() -> mount.lookup("file") != null);
    return mount.open("file");
  }

  private void append(long file, int value) {
    mount.run(files -> files.append(file, ByteBuffer.wrap(new byte[] {(byte) value})));
  }

  private int leaseSeconds(String name) {
    Attributes found = mount.lookup(name);
    return mount.call(files -> files.entrySeconds(ROOT, TestMount.name(name), found));
  }
}
