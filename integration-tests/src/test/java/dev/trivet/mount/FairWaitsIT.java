package dev.trivet.mount;

import static dev.trivet.mount.InProcessMounts.bytes;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.ReadSharedResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * One mount wins every race against the other: it acts between any two requests of that mount. The
 * other's call must end after a few rounds all the same.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class FairWaitsIT {
  private static final String STATE = "state";
  private static final int FEW = 6;
  private static final int MAX_ROUNDS = 2 * FEW;

  private static InProcessNode node;

  private final AtomicInteger rounds = new AtomicInteger();
  private String volume;
  private SharingMount fast;
  private SharingMount slow;

  /** How a name in the root gets a new inode. */
  enum Replacement {
    RENAME,
    RENAME_IN_PLACE,
    EXCHANGE,
    LINK,
    CREATE,
    SYMBOLIC_LINK,
    RENAME_DIRECTORY,
    MAKE_DIRECTORY;

    boolean isOfDirectory() {
      return this == RENAME_DIRECTORY || this == MAKE_DIRECTORY;
    }
  }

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
    volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    slow = new SharingMount(node, volume);
    fast = new SharingMount(node, volume);
    fast.enterNew("fast");
    slow.enterNew("slow");
  }

  @AfterEach
  void unmount() {
    fast.close();
    slow.close();
  }

  @ParameterizedTest
  @EnumSource
  void aNameThatKeepsBeingReplacedStarvesNeitherALookupNorARename(Replacement how) {
    int type = how.isOfDirectory() ? FileTypes.DIRECTORY : FileTypes.REGULAR;
    slow.run(files -> files.make(SharingMount.node(STATE, type)));
    long own = slow.call(files -> files.make(nodeIn(slow.directory, "own", type))).getInode();
    long latest = replace(how);
    slow.channel.response =
        response -> {
          if (response instanceof ReadSharedResponse) {
            overtake(how);
          }
          return response;
        };

    Attributes found = lookUpState(slow);

    assertThat(rounds.getAndSet(0)).as("replacements during a lookup").isBetween(1, FEW);
    assertThat(found.getInode()).isNotEqualTo(own).isGreaterThanOrEqualTo(latest);
    slow.channel.response = response -> response;
    slow.channel.beforeMutate =
        request -> {
          if (request.getOperationsList().stream().anyMatch(each -> each.hasRename())) {
            overtake(how);
          }
          return request;
        };

    slow.run(files -> files.rename(toState(slow.directory, "own").build()));

    assertThat(rounds.get()).as("replacements during a rename").isBetween(1, FEW);
    assertThat(lookUpState(fast).getInode()).isEqualTo(own);
  }

  @Test
  void aNameThatKeepsBeingCreatedAndRemovedDoesNotStarveAnOpenThatMayCreateIt() {
    slow.directory = SharingMount.ROOT;
    AtomicLong made = new AtomicLong();
    AtomicBoolean exists = new AtomicBoolean();
    Thread opener = Thread.currentThread();
    slow.channel.rejection =
        _ -> {
          if (Thread.currentThread() == opener && exists.getAndSet(false)) {
            onAnotherThread(() -> fast.run(files -> files.unlink(SharingMount.ROOT, name(STATE))));
          }
          return null;
        };
    slow.channel.beforeMutate =
        request -> {
          if (request.getOperationsList().stream().anyMatch(each -> each.hasMakeNode())
              && rounds.incrementAndGet() < MAX_ROUNDS) {
            onAnotherThread(() -> {
              made.set(put(SharingMount.ROOT, STATE));
              fast.close(made.get());
            });
            exists.set(true);
          }
          return request;
        };

    long opened = slow.create(STATE, false);

    assertThat(rounds.get()).as("creations during the open").isBetween(2, FEW);
    assertThat(opened).isEqualTo(made.get());
    slow.write(opened, 0, bytes(3));
    assertThat(slow.read(opened)).isEqualTo(bytes(3));
    assertThat(slow.lookup(STATE)).isNull();
  }

  @Test
  void aMountThatKeepsTakingALockLetsAWaiterOfAnotherHaveIt() throws InterruptedException {
    slow.directory = SharingMount.ROOT;
    fast.directory = SharingMount.ROOT;
    fast.put("lock", bytes(1));
    long file = slow.open("lock");
    fast.open("lock");
    FileLocks locks = fast.shared.files().locks();
    LockRange range = LockRange.newBuilder().setEnd(1).setIsExclusive(true).build();
    ProcessLock lock = new ProcessLock(1, 1, 1, range);
    Thread waiter = Thread.currentThread();
    slow.channel.rejection =
        _ -> {
          if (Thread.currentThread() == waiter && rounds.incrementAndGet() < MAX_ROUNDS) {
            onAnotherThread(() -> lockUnlessItMustWait(locks, file, lock));
          }
          return null;
        };
    slow.channel.response =
        response -> {
          if (response instanceof LocksResponse decided && decided.getResult().hasConflict()) {
            onAnotherThread(() -> locks.unlock(file, lock.owner(), range));
          }
          return response;
        };

    assertThat(slow.shared.files().locks().lock(file, lock, () -> false)).isTrue();

    assertThat(rounds.get()).as("attempts of the waiter").isBetween(2, FEW);
    assertThat(locks.tryLock(file, lock)).isFalse();
  }

  /** The calling thread holds locks of the slow mount, which the fast one must not run under. */
  private static void onAnotherThread(Runnable action) {
    CompletableFuture.runAsync(action, task -> Thread.ofPlatform().start(task)).join();
  }

  private static void lockUnlessItMustWait(FileLocks locks, long file, ProcessLock lock) {
    try {
      var _ = locks.lock(file, lock, () -> true);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static Attributes lookUpState(SharingMount mount) {
    return mount.call(
        files -> Objects.requireNonNull(files.lookup(SharingMount.ROOT, name(STATE))));
  }

  private void overtake(Replacement how) {
    if (rounds.incrementAndGet() < MAX_ROUNDS) {
      onAnotherThread(() -> replace(how));
    }
  }

  /** Returns the new inode. */
  private long replace(Replacement how) {
    long root = SharingMount.ROOT;
    long directory = how == Replacement.RENAME_IN_PLACE ? root : fast.directory;
    switch (how) {
      case RENAME, RENAME_IN_PLACE -> {
        put(directory, "next");
        fast.run(files -> files.rename(toState(directory, "next").build()));
      }
      case EXCHANGE -> {
        put(directory, "next");
        Rename exchange = toState(directory, "next").setFlags(NameRules.EXCHANGE).build();
        fast.run(files -> files.rename(exchange));
        fast.run(files -> files.unlink(directory, name("next")));
      }
      case LINK -> {
        Link.Builder link = Link.newBuilder().setInode(put(directory, "next"));
        fast.run(files -> files.unlink(root, name(STATE)));
        fast.run(files -> files.link(link.setParent(root).setName(name(STATE)).build()));
        fast.run(files -> files.unlink(directory, name("next")));
      }
      case CREATE -> {
        fast.run(files -> files.unlink(root, name(STATE)));
        put(root, STATE);
      }
      case SYMBOLIC_LINK -> {
        MakeNode.Builder link = nodeIn(directory, "next", FileTypes.SYMBOLIC_LINK).toBuilder();
        fast.run(files -> files.make(link.setSymlinkTarget(name("target")).build()));
        fast.run(files -> files.rename(toState(directory, "next").build()));
      }
      case RENAME_DIRECTORY -> {
        fast.run(files -> files.make(nodeIn(directory, "next", FileTypes.DIRECTORY)));
        fast.run(files -> files.rename(toState(directory, "next").build()));
      }
      case MAKE_DIRECTORY -> {
        fast.run(files -> files.removeDirectory(root, name(STATE)));
        fast.run(files -> files.make(SharingMount.node(STATE, FileTypes.DIRECTORY)));
      }
    }
    return lookUpState(fast).getInode();
  }

  /** The file stays open, as it does until the kernel reports its last close. */
  private long put(long directory, String name) {
    long home = fast.directory;
    fast.directory = directory;
    long file = fast.create(name, true);
    fast.directory = home;
    fast.write(file, 0, bytes(10));
    fast.flush(file);
    return file;
  }

  private static MakeNode nodeIn(long directory, String name, int type) {
    return SharingMount.node(name, type).toBuilder().setParent(directory).build();
  }

  private static Rename.Builder toState(long directory, String name) {
    return Rename.newBuilder()
        .setOldParent(directory)
        .setOldName(name(name))
        .setNewParent(SharingMount.ROOT)
        .setNewName(name(STATE));
  }
}
