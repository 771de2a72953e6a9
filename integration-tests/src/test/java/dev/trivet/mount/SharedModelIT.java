package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.SharingProgram.Pause;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The logic of shared mounts on a real node, without a kernel. */
@Timeout(value = 30, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class SharedModelIT {
  /** Programs mostly wait, so several run at once. */
  private static final int AT_ONCE = 4;

  private static final int PROGRAMS =
      Math.max(AT_ONCE, Integer.getInteger("trivet.programs", 0) / 250);

  private static final int STEPS = 150;
  private static final int KIB = 1024;

  private static InProcessNode node;

  @BeforeAll
  static void startNode() throws Exception {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws Exception {
    node.close();
  }

  @Test
  void threeMountsAgreeWithTheModelThroughKillsPausesAndPartitions() throws Exception {
    try (ExecutorService pool = Executors.newFixedThreadPool(AT_ONCE)) {
      List<CompletableFuture<Void>> runs =
          Seeds.take(PROGRAMS).stream()
              .map(seed -> CompletableFuture.runAsync(() -> run(seed, each -> each), pool))
              .toList();
      runs.forEach(CompletableFuture::join);
    }
    assertThat(node.cleanerCommands()).isPositive();
  }

  @Test
  void aPausedMountLosesItsSessionOnlyAfterItsLeaseAndToACompetitor() throws IOException {
    for (long seed : Seeds.take(PROGRAMS / AT_ONCE)) {
      runPauses(seed, each -> each, STEPS / 15, List.of(Pause.values()));
    }
  }

  /** The planted bug: a mount believes that its lease is twice as long as it is. */
  @Test
  void anOverlongLeaseIsFound() {
    UnaryOperator<Object> bug =
        response -> {
          if (!(response instanceof SessionResponse granted)) {
            return response;
          }
          SessionResponse.Builder changed = granted.toBuilder();
          changed
              .getSessionBuilder()
              .getLeaseBuilder()
              .setMillis(2 * granted.getSession().getLease().getMillis());
          return changed.build();
        };

    assertThatThrownBy(() -> runPauses(1, bug, 0, List.of(Pause.LONG)))
        .rootCause()
        .hasMessageContaining(SharingProgram.SERVES_LAPSED);
  }

  /** The planted bug: a write counts as acknowledged as soon as it is committed. */
  @Test
  void anEarlyAcknowledgementIsFound() {
    UnaryOperator<Object> bug =
        response -> {
          if (!(response instanceof MutateResponse committed)
              || committed.getOwnChange().getChange().getNamesCount() > 0) {
            return response;
          }
          MutateResponse.Builder changed = committed.toBuilder();
          changed.getOwnChangeBuilder().setIsPrivate(true);
          return changed.build();
        };
    // On a slow machine, a write that does not wait may still take as long as one pause.
    List<Pause> pauses = Collections.nCopies(20, Pause.SHORT_WITH_WRITE);

    assertThatThrownBy(() -> runPauses(1, bug, 0, pauses))
        .rootCause()
        .message()
        .containsAnyOf(SharingProgram.DID_NOT_WAIT, SharingProgram.OUTDATED);
  }

  /** Uses a node of its own, because it moves the clock. */
  private static void runPauses(
      long seed, UnaryOperator<Object> bug, int stepsBetween, List<Pause> pauses)
      throws IOException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    try (InProcessNode own = new InProcessNode();
        SharingProgram program = new SharingProgram(random, own, own.newSharedVolume(0), bug)) {
      own.expireUntil(() -> true);
      for (Pause pause : pauses) {
        try {
          for (int step = 0; step < stepsBetween; step++) {
            program.step();
          }
          program.pause(pause);
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError("seed " + seed + ", pause " + pause, e);
        }
      }
      program.finish();
    }
  }

  @Test
  void aMissingInvalidationIsFound() {
    assertThatThrownBy(() -> run(1, SharedModelIT::withoutInodes))
        .rootCause()
        .hasMessageContaining(SharingProgram.OUTDATED);
  }

  /** The planted bug: a mount hears of the others' names, but not of their inodes. */
  private static Object withoutInodes(Object response) {
    if (!(response instanceof ChangeFeed feed)) {
      return response;
    }
    ChangeFeed.Builder changed = feed.toBuilder();
    changed.getChangesBuilderList().stream()
        .filter(change -> !change.getIsOwn())
        .forEach(VolumeChange.Builder::clearInodes);
    return changed.build();
  }

  private static void run(long seed, UnaryOperator<Object> bug) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    String volume = node.newSharedVolume(0);
    int step = 0;
    try (SharingProgram program = new SharingProgram(random, node, volume, bug)) {
      for (; step < STEPS; step++) {
        program.step();
        if (step % 10 == 0) {
          node.clean();
        }
      }
      program.finish();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("seed " + seed + ", step " + step, e);
    }
    node.purge(volume);
  }

  @Test
  void unchangedFilesAreOpenedAndListedWithoutARequest() {
    String volume = node.newSharedVolume(0);
    try (SharingMount writer = new SharingMount(node, volume);
        SharingMount reader = new SharingMount(node, volume)) {
      writer.put("file", new byte[10]);
      Runnable visit =
          () -> {
            reader.close(reader.open("file"));
            assertThat(reader.lookup("missing")).isNull();
            assertThat(reader.list()).containsExactly("file");
          };
      visit.run();
      long other = writer.create("other", true);
      writer.run(files -> files.unlink(SharingMount.ROOT, TestMount.name("other")));
      visit.run();
      reader.channel.forgetCalls();

      writer.write(other, 0, new byte[1]);
      writer.close(other);
      visit.run();

      assertThat(reader.channel.calls()).isSubsetOf("FollowChanges", "UpdateMount");
    }
  }

  @Test
  void aMountThatIsAloneAgainNeitherCommitsAtCloseNorStoresLocks() {
    String volume = node.newSharedVolume(0);
    try (SharingMount mount = new SharingMount(node, volume)) {
      try (SharingMount _ = new SharingMount(node, volume)) {
        await().until(() -> !mount.shared.isAlone());
      }
      await().atMost(InProcessMounts.EVENTUALLY).until(mount.shared::isAlone);
      mount.put("first", new byte[1]);
      mount.channel.forgetCalls();

      mount.put("second", new byte[1]);
      LockRange range = LockRange.newBuilder().setIsExclusive(true).build();
      assertThat(mount.locks().tryLock(mount.open("second"), new ProcessLock(1, 1, 1, range)))
          .isTrue();

      assertThat(mount.channel.calls()).isSubsetOf("FollowChanges");
    }
  }

  /** The caller of the downgrade is killed, just after another mount has taken a shared lock. */
  @Test
  void anAbandonedDowngradeDoesNotMakeASharedRangeExclusiveAgain() {
    String volume = node.newSharedVolume(0);
    LockRange range = LockRange.newBuilder().setEnd(9).build();
    ProcessLock shared = new ProcessLock(1, 1, 1, range);
    ProcessLock exclusive =
        new ProcessLock(1, 1, 1, range.toBuilder().setIsExclusive(true).build());
    try (SharingMount one = new SharingMount(node, volume);
        SharingMount other = new SharingMount(node, volume)) {
      one.put("file", new byte[1]);
      long file = one.open("file");
      assertThat(other.open("file")).isEqualTo(file);
      assertThat(one.locks().tryLock(file, exclusive)).isTrue();

      assertThat(one.locks().tryLock(file, shared, () -> other.locks().tryLock(file, shared)))
          .isFalse();

      assertThat(other.locks().test(file, shared)).isNull();
    }
  }

  @Test
  void writesToAFileThatStaysOpenReachTheOtherMounts() {
    String volume = node.newSharedVolume(0);
    try (SharingMount writer = new SharingMount(node, volume);
        SharingMount reader = new SharingMount(node, volume)) {
      writer.put("log", new byte[0]);
      long read = reader.open("log");

      writer.write(writer.open("log"), 0, new byte[] {7});

      await().atMost(InProcessMounts.EVENTUALLY).until(() -> reader.read(read).length == 1);
    }
  }

  /** The kernel sends no FLUSH after the write-back of a mapped file. */
  @Test
  void renamingOrSyncingADirectoryCommitsClosedFiles() {
    String volume = node.newSharedVolume(0);
    try (SharingMount mount = new SharingMount(node, volume);
        SharingMount _ = new SharingMount(node, volume)) {
      await().until(() -> !mount.shared.isAlone());
      long directory =
          mount.call(files -> files.make(SharingMount.node("old", FileTypes.DIRECTORY))).getInode();
      Rename.Builder rename =
          Rename.newBuilder().setOldParent(SharingMount.ROOT).setOldName(TestMount.name("old"));
      rename.setNewParent(SharingMount.ROOT).setNewName(TestMount.name("new"));
      List<Consumer<FileSystem>> calls =
          List.of(files -> files.syncDirectory(directory), files -> files.rename(rename.build()));

      for (Consumer<FileSystem> call : calls) {
        long file = mount.create("file", false);
        mount.write(file, 0, new byte[1]);
        mount.run(files -> files.close(file));
        mount.run(call);

        assertThat(mount.shared.uncommittedBytes()).isZero();
      }
    }
  }

  @Test
  void theQuotaFailsTheWriteThatExceedsItAndAnUnlinkMakesRoom() {
    String volume = node.newSharedVolume(100 * KIB);
    try (SharingMount one = new SharingMount(node, volume);
        SharingMount other = new SharingMount(node, volume)) {
      one.put("first", new byte[60 * KIB]);
      long second = other.create("second", true);

      InProcessMounts.assertFails(
          ErrorCode.QUOTA_EXCEEDED, () -> other.write(second, 0, new byte[60 * KIB]));
      one.run(files -> files.unlink(SharingMount.ROOT, TestMount.name("first")));
      await()
          .atMost(InProcessMounts.EVENTUALLY)
          .until(() -> node.client().volumes().get(volume).getUsedBytes() == 0);
      other.write(second, 0, new byte[60 * KIB]);
      other.close(second);

      assertThat(one.content("second")).hasSize(60 * KIB);
    }
  }

  @Test
  void rejectedWritesOfAnOpenFileStayReadableAndAreCommittedInOrder() {
    String volume = node.newSharedVolume(0);
    try (SharingMount reader = new SharingMount(node, volume);
        SharingMount writer = new SharingMount(node, volume)) {
      long file = writer.create("file", true);
      writer.channel.rejection = name -> name.equals("Mutate") ? ErrorCode.NO_SPACE : null;
      writer.write(file, 0, new byte[] {1, 1, 1});
      InProcessMounts.assertFails(ErrorCode.NO_SPACE, () -> writer.flush(file));
      writer.write(file, 2, new byte[] {2, 2});
      assertThat(writer.read(file)).containsExactly(1, 1, 2, 2);

      writer.channel.rejection = _ -> null;
      writer.close(file);

      assertThat(reader.content("file")).containsExactly(1, 1, 2, 2);
      assertThat(writer.shared.uncommittedBytes()).isZero();
      assertThat(writer.shared.isCommitted()).isTrue();
    }
  }

  @Test
  void fsyncFailsAfterTheWritesOfAClosedFileWereDropped() {
    String volume = node.newSharedVolume(0);
    try (SharingMount reader = new SharingMount(node, volume);
        SharingMount writer = new SharingMount(node, volume)) {
      long file = writer.create("file", true);
      writer.channel.rejection = name -> name.equals("Mutate") ? ErrorCode.INVALID_ARGUMENT : null;
      writer.write(file, 0, new byte[3]);

      InProcessMounts.assertFails(ErrorCode.INVALID_ARGUMENT, () -> writer.close(file));
      await().until(() -> writer.shared.uncommittedBytes() == 0);
      writer.channel.rejection = _ -> null;

      long again = writer.open("file");
      InProcessMounts.assertFails(Errno.EIO, () -> writer.run(files -> files.sync(again)));
      assertThat(reader.content("file")).isEmpty();
    }
  }

  @Test
  void fullDisksFailTheCallsThatNeedSpace() {
    String volume = node.newSharedVolume(0);
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    try (SharingMount writer = new SharingMount(node, volume);
        SharingMount full = new SharingMount(node, volume, channel, 1 << 20)) {
      writer.put("file", new byte[1]);
      long file = full.open("file");
      channel.response =
          response ->
              response instanceof VolumeResponse room
                  ? room.toBuilder().setSpace(ClusterSpace.getDefaultInstance()).build()
                  : response;

      InProcessMounts.assertFails(Errno.ENOSPC, () -> full.write(file, 0, new byte[1]));
      InProcessMounts.assertFails(Errno.ENOSPC, () -> full.create("new", true));
      full.run(files -> files.unlink(SharingMount.ROOT, TestMount.name("file")));

      assertThat(writer.list()).isEmpty();
    }
  }
}
