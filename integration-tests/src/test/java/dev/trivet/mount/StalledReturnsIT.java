package dev.trivet.mount;

import static dev.trivet.mount.InProcessMounts.assertFails;
import static dev.trivet.mount.InProcessMounts.bytes;
import static dev.trivet.mount.InProcessMounts.inBackground;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mount owns a file whose accepted writes it cannot store, and other files that are stored. */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class StalledReturnsIT {
  /** Too large to travel in a command. */
  private static final byte[] UPLOADED = bytes(300_000);

  private static final int OLD_FILES = 8;

  private static InProcessNode node;

  private final List<SharingMount> mounts = new ArrayList<>();
  private String volume;
  private SharingMount owner;

  @BeforeAll
  static void startNode() throws IOException {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws IOException {
    node.close();
  }

  @BeforeEach
  void mountOwner() {
    volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    owner = mount();
  }

  @AfterEach
  void unmount() {
    mounts.forEach(SharingMount::close);
  }

  @ParameterizedTest
  @CsvSource({"NO_SPACE, NO_SPACE", "QUOTA_EXCEEDED, QUOTA_EXCEEDED", "INTERNAL, INTERNAL"})
  void onlyTheFileWhoseUploadFailsIsUnreadable(ErrorCode cause, ErrorCode reported) {
    SharingMount other = mount();
    createOldFiles(other);
    long log = writeLog(UPLOADED, () -> rejectUploads(cause));

    assertFails(reported, () -> other.content("log"));

    assertOldFilesWork(other);
    assertFails(reported, () -> other.content("log"));
    assertStoredOnceThereIsRoom(other, UPLOADED);
    owner.close(log);
  }

  @Test
  void returnsOvertakeAJournalThatHasNoSpace() {
    SharingMount other = mount();
    createOldFiles(other);
    long log = writeLog(bytes(10), () -> owner.channel.beforeMutate = this::rejectWrites);

    assertFails(ErrorCode.NO_SPACE, () -> other.content("log"));

    assertOldFilesWork(other);
    assertFails(ErrorCode.NO_SPACE, () -> other.content("log"));
    assertStoredOnceThereIsRoom(other, bytes(10));
    owner.close(log);
  }

  @Test
  void anUploadThatHangsHoldsUpOnlyItsOwnFile() {
    SharingMount other = mount();
    createOldFiles(other);
    writeLog(UPLOADED, () -> rejectUploads(ErrorCode.NO_QUORUM_FOR_DATA));
    CompletableFuture<Void> waiting =
        inBackground(() -> assertThat(other.content("log")).isEqualTo(UPLOADED));
    await().until(() -> owner.channel.calls().contains("WriteExtent"));

    assertOldFilesWork(other);

    assertThat(waiting).isNotDone();
    owner.channel.rejection = _ -> null;
    waiting.join();
  }

  @Test
  void idleInodesAreReturnedAndNoneAreAskedForWhileAReturnFails() {
    SharingMount other = mount();
    createOldFiles(other);
    long old = Objects.requireNonNull(owner.lookup("old-0")).getInode();
    long log = writeLog(UPLOADED, () -> rejectUploads(ErrorCode.NO_SPACE));
    assertFails(ErrorCode.NO_SPACE, () -> other.content("log"));
    owner.run(files -> files.unlink(owner.directory, name("old-7")));

    // The owner forgets that another mount has needed the directory.
    owner.skip(Duration.ofSeconds(40));
    await().until(() -> node.owningSession(volume, old) == 0);
    owner.channel.forgetCalls();
    for (int i = 1; i < 7; i++) {
      String removed = "old-" + i;
      owner.run(files -> files.unlink(owner.directory, name(removed)));
    }

    assertThat(owner.channel.mutations())
        .flatMap(MutateRequest::getOperationsList)
        .noneMatch(Operation::hasOfferInodes);
    assertThat(owner.owns(log)).isTrue();
  }

  @Test
  void aChangeToStrictReturnsAllOtherInodes() {
    SharingMount other = mount();
    createOldFiles(other);
    long old = owner.open("old-0");
    long log = writeLog(UPLOADED, () -> rejectUploads(ErrorCode.NO_SPACE));

    node.setSharing(volume, Sharing.SHARING_STRICT);

    await()
        .until(() -> {
          // The file never counts as idle.
          owner.write(old, 0, bytes(1));
          return node.owningSession(volume, old) == 0;
        });
    assertFails(ErrorCode.NO_SPACE, () -> other.content("log"));
    assertStoredOnceThereIsRoom(other, UPLOADED);
    assertThat(owner.owns(log)).isFalse();
  }

  @Test
  void aSecondMountJoinsALoneOneThatCannotStoreAFile() {
    createOldFiles(owner);
    long log = writeLog(UPLOADED, () -> rejectUploads(ErrorCode.NO_SPACE));

    SharingMount other = mount();

    other.directory = owner.directory;
    assertFails(ErrorCode.NO_SPACE, () -> other.content("log"));
    assertOldFilesWork(other);
    assertStoredOnceThereIsRoom(other, UPLOADED);
    owner.close(log);
  }

  private SharingMount mount() {
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    channel.hasFrames = false;
    mounts.add(new SharingMount(node, volume, channel, 1 << 20));
    return mounts.getLast();
  }

  private void createOldFiles(SharingMount other) {
    owner.enterNew("directory");
    other.directory = owner.directory;
    for (int i = 0; i < OLD_FILES; i++) {
      owner.put("old-" + i, bytes(i + 1));
    }
  }

  /**
   * Leaves an owned file open, with buffered bytes that meet a fault when they are written back.
   */
  private long writeLog(byte[] content, Runnable fault) {
    long log = owner.create("log", true);
    owner.write(log, 0, bytes(1));
    owner.run(files -> files.syncAll());
    owner.write(log, 0, content);
    fault.run();
    assertThat(owner.owns(log)).isTrue();
    return log;
  }

  private void rejectUploads(ErrorCode code) {
    owner.channel.rejection = method -> method.equals("WriteExtent") ? code : null;
  }

  private MutateRequest rejectWrites(MutateRequest request) {
    if (request.getOperationsList().stream().anyMatch(Operation::hasWrite)) {
      throw FaultyChannel.rejected(ErrorCode.NO_SPACE);
    }
    return request;
  }

  private static void assertOldFilesWork(SharingMount other) {
    assertThat(other.content("old-0")).isEqualTo(bytes(1));
    other.run(files -> files.unlink(other.directory, name("old-1")));
    assertThat(other.list()).hasSize(OLD_FILES).contains("log").doesNotContain("old-1");
    assertThat(other.content("old-2")).isEqualTo(bytes(3));
  }

  private void assertStoredOnceThereIsRoom(SharingMount other, byte[] content) {
    owner.channel.rejection = _ -> null;
    owner.channel.beforeMutate = request -> request;
    byte[] found =
        await().ignoreException(TrivetException.class).until(() -> other.content("log"), _ -> true);
    assertThat(found).isEqualTo(content);
  }
}
