package dev.trivet.mount;

import static dev.trivet.mount.DelegationInvariant.AGREES_WITH_MODEL;
import static dev.trivet.mount.DelegationInvariant.ENDS_BY_RETURN_OR_REPLAY;
import static dev.trivet.mount.DelegationInvariant.RESPONDS_ONLY_WITH_LEASE;
import static dev.trivet.mount.DelegationInvariant.RETURN_FOLLOWS_CHANGES;
import static dev.trivet.mount.InProcessMounts.assertFails;
import static dev.trivet.mount.InProcessMounts.bytes;
import static dev.trivet.mount.InProcessMounts.inBackground;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Interleavings that random calls would rarely produce. Each works in new directories of the root,
 * and is valid in any state of the volume. It returns whether the intended interleaving took place,
 * which needs delegations.
 */
final class DelegationScenarios {
  private static final Duration CROSSING_WAIT = Duration.ofMillis(500);
  private static final int MAX_ATTEMPTS = 12;

  private final DelegatingMounts mounts;
  private int directories;

  DelegationScenarios(DelegatingMounts mounts) {
    this.mounts = mounts;
  }

  /** A mount keeps changing a file that another has created and cached, until it owns the file. */
  boolean grant(SharingMount writer, SharingMount reader) {
    String directory = enterNew(reader);
    reader.put("file", bytes(1));
    enter(writer, directory);
    long file = writer.open("file");
    assertThat(reader.content("file")).hasSize(1);
    // A mount does not ask for an inode that another has used lately.
    for (int i = 0; i < 4; i++) {
      mounts.skip(null);
    }
    for (int size = 1; size < MAX_ATTEMPTS && !writer.owns(file); size++) {
      writer.write(file, 0, bytes(size));
      writer.flush(file);
    }
    boolean isGranted = writer.owns(file);
    writer.write(file, 0, bytes(100));
    writer.close(file);
    assertThat(reader.content("file")).as("%s", AGREES_WITH_MODEL).isEqualTo(bytes(100));
    return isGranted;
  }

  /** A file is recalled while it is open and has buffered writes. */
  boolean recall(SharingMount owner, SharingMount reader, int size) {
    String directory = enterNew(owner);
    long file = owner.create("file", true);
    boolean isOwned = write(owner, file, 0, bytes(size));
    enter(reader, directory);
    assertThat(reader.content("file")).as("%s", RETURN_FOLLOWS_CHANGES).isEqualTo(bytes(size));
    owner.close(file);
    return isOwned;
  }

  /**
   * An owner's journal has no space for a write that it has accepted. Another mount reads that
   * file, and one whose changes are committed.
   */
  boolean stall(SharingMount owner, SharingMount reader) {
    String directory = enterNew(owner);
    owner.put("stored", bytes(1));
    long file = owner.create("late", true);
    owner.run(FileSystem::syncAll);
    mounts.beforeMutate =
        request -> {
          if (request.getOperationsList().stream()
              .anyMatch(each -> each.getIsDelegated() && each.getWrite().getInode() == file)) {
            throw FaultyChannel.rejected(ErrorCode.NO_SPACE);
          }
        };
    boolean isOwned = write(owner, file, 0, bytes(2));
    if (isOwned) {
      enter(reader, directory);
      assertFails(ErrorCode.NO_SPACE, () -> reader.content("late"));
      assertThat(reader.content("stored")).as("%s", AGREES_WITH_MODEL).isEqualTo(bytes(1));
    }
    mounts.beforeMutate = _ -> {};
    await()
        .ignoreException(TrivetException.class)
        .untilAsserted(() -> owner.run(FileSystem::syncAll));
    owner.close(file);
    enter(reader, directory);
    byte[] content =
        await()
            .ignoreException(TrivetException.class)
            .until(() -> reader.content("late"), _ -> true);
    assertThat(content).as("%s", RETURN_FOLLOWS_CHANGES).isEqualTo(bytes(2));
    return isOwned;
  }

  /**
   * Writes so that every mount must see the bytes. A recall does that for an owned file, and any
   * other is flushed. Returns whether the file was owned.
   */
  static boolean write(SharingMount mount, long file, long offset, byte[] bytes) {
    boolean wasOwned = mount.owns(file);
    mount.write(file, offset, bytes);
    if (wasOwned && mount.owns(file)) {
      return true;
    }
    mount.flush(file);
    return false;
  }

  /**
   * Two mounts each move a file into the other's directory. Neither return is sent before the other
   * is ready, so each mount returns an inode while its own call waits for one.
   */
  boolean crossRecalls(SharingMount one, SharingMount other) {
    var _ = enterNew(one);
    var _ = enterNew(other);
    one.put("own", bytes(1));
    other.put("own", bytes(2));
    CountDownLatch ready = new CountDownLatch(2);
    AtomicInteger crossed = new AtomicInteger();
    mounts.beforeMutate =
        request -> {
          if (ready.getCount() > 0
              && request.getOperationsList().stream().anyMatch(Operation::hasReturnInodes)) {
            ready.countDown();
            crossed.addAndGet(Uninterruptibles.awaitUninterruptibly(ready, CROSSING_WAIT) ? 1 : 0);
          }
        };
    CompletableFuture.allOf(moveOver(one, other), moveOver(other, one)).join();
    mounts.beforeMutate = _ -> {};
    for (SharingMount each : List.of(one, other)) {
      assertThat(each.list()).as("%s", AGREES_WITH_MODEL).containsExactly("moved");
      assertThat(each.content("moved"))
          .as("%s", AGREES_WITH_MODEL)
          .isEqualTo(bytes(each == one ? 2 : 1));
    }
    return crossed.get() >= 2;
  }

  private static CompletableFuture<Void> moveOver(SharingMount from, SharingMount to) {
    Rename.Builder rename = Rename.newBuilder().setOldName(name("own")).setNewName(name("moved"));
    rename.setOldParent(from.directory).setNewParent(to.directory);
    return inBackground(() -> {
      // The kernel looks the target up first.
      from.run(files -> assertThat(files.lookup(to.directory, name("moved"))).isNull());
      from.run(files -> files.rename(rename.build()));
    });
  }

  /**
   * An owner is cut off for good when its last fsync is only in its journal, and another mount
   * reads its directory.
   *
   * @param lapses whether the recall waits out the lease, during which the leader may replay the
   *     idle journal. Otherwise the session is closed while the journal is open
   */
  boolean killOwner(SharingMount owner, SharingMount reader, int unsynced, boolean lapses) {
    owner.run(files -> files.syncDirectory(SharingMount.ROOT));
    String directory = enterNew(owner);
    int synced = 0;
    boolean isOnlyInJournal = false;
    while (!isOnlyInJournal && synced < MAX_ATTEMPTS) {
      int commands = owner.channel.mutations().size();
      long file = owner.create(fileName(synced), true);
      owner.write(file, 0, bytes(++synced));
      owner.run(files -> files.sync(file));
      owner.close(file);
      isOnlyInJournal = owner.channel.mutations().size() == commands;
    }
    for (int i = synced; i < synced + unsynced; i++) {
      owner.put(fileName(i), bytes(i + 1));
    }

    cutOff(owner, lapses, () -> enter(reader, directory));

    List<String> names = reader.list();
    ENDS_BY_RETURN_OR_REPLAY.require(
        names.size() >= synced, synced + " files were synced, but these exist: " + names);
    assertThat(names)
        .as("%s", RETURN_FOLLOWS_CHANGES)
        .isEqualTo(IntStream.range(0, names.size()).mapToObj(each -> fileName(each)).toList());
    for (int i = 0; i < names.size(); i++) {
      byte[] content = reader.content(fileName(i));
      if (i < synced || content.length > 0) {
        assertThat(content).as("%s", ENDS_BY_RETURN_OR_REPLAY).isEqualTo(bytes(i + 1));
      }
    }
    return isOnlyInJournal;
  }

  private void cutOff(SharingMount owner, boolean lapses, Runnable recall) {
    try {
      owner.channel.rejection = _ -> ErrorCode.UNREACHABLE;
      mounts.remove(owner);
      CompletableFuture<Void> recalled = inBackground(recall);
      recalled.copy().completeOnTimeout(null, 100, TimeUnit.MILLISECONDS).join();
      requireStillOwned(owner, recalled);
      if (lapses) {
        for (int fifths = 0; owner.holdsLease(); fifths++) {
          assertThat(fifths).as("the lease runs out").isLessThan(10);
          mounts.skip(owner);
          requireStillOwned(owner, recalled);
        }
        RESPONDS_ONLY_WITH_LEASE.require(
            !owner.session.isCertain(), "the owner would still serve its cache");
        mounts.node.expireUntil(recalled::isDone);
      }
      owner.expire();
      recalled.join();
    } finally {
      owner.channel.rejection = _ -> null;
      owner.close();
    }
  }

  private void requireStillOwned(SharingMount owner, CompletableFuture<Void> recalled) {
    boolean isTaken = recalled.isDone() || !mounts.isGranted(owner, owner.directory);
    ENDS_BY_RETURN_OR_REPLAY.require(
        !(isTaken && owner.owns(owner.directory) && owner.session.isCertain()),
        "a recall did not wait for the owner's lease");
  }

  private static String fileName(int number) {
    return "file-%02d".formatted(number);
  }

  private String enterNew(SharingMount mount) {
    String name = "scenario-" + ++directories;
    mount.enterNew(name);
    return name;
  }

  private static void enter(SharingMount mount, String directory) {
    mount.directory = SharingMount.ROOT;
    var found = mount.lookup(directory);
    assertThat(found).as("%s", AGREES_WITH_MODEL).isNotNull();
    mount.directory = found.getInode();
  }
}
