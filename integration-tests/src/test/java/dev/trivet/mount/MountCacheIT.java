package dev.trivet.mount;

import static dev.trivet.mount.TestMount.ROOT;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.memory.Budget;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.requests.DirectoryStream;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The inode and name cache with directories that are larger than it, and with concurrent calls. */
@Tag("system")
final class MountCacheIT extends InProcessMounts {
  private static final int FILES = 6000;
  private static final long CACHE_BYTES = 256 << 10;

  @Test
  void aDirectoryLargerThanTheCacheGrowsWithoutLookupsAndStaysWithinTheLimit() {
    crashAndMountAgain(TestMount.settings(CACHE_BYTES, TestMount.NEVER));

    List<String> names = fill(FILES);

    // A name whose hash equals that of an evicted one needs a lookup.
    assertThat(calls("Lookup")).isLessThan(3);
    assertThat(mount.list(ROOT)).isEqualTo(names);
    assertThat(mount.state.cache().heapBytes()).isLessThanOrEqualTo(CACHE_BYTES);
    assertFails(Errno.EEXIST, () -> mount.make(ROOT, names.getFirst(), FileTypes.REGULAR));
  }

  @Test
  void anIdleMountGivesUpItsCacheWhenOtherMountsNeedTheBudget() {
    List<String> names = fill(2000);
    long budget = Budget.heapPart(8, 64 * MIB);
    List<Budget.Share> others = Stream.generate(Budget.CACHES::share).limit(255).toList();
    assertThat(mount.state.cache().heapBytes()).isGreaterThan(budget / 256);
    try {
      others.forEach(each -> each.set(budget / 255));

      mount.state.files().writeBackOld();

      assertThat(mount.state.cache().heapBytes()).isLessThanOrEqualTo(budget / 256);
      assertThat(mount.list(ROOT)).isEqualTo(names);
    } finally {
      others.forEach(each -> each.set(0));
    }
  }

  @Test
  void aLargeDirectoryOfAnEarlierMountSoonNeedsNoLookupsForNewNames() {
    var _ = fill(FILES);
    crashAndMountAgain(TestMount.settings(CACHE_BYTES, TestMount.NEVER));

    for (int i = 0; i < 1000; i++) {
      mount.make(ROOT, "new-" + i, FileTypes.REGULAR);
    }

    assertThat(calls("Lookup") + calls("ReadDirectory")).isLessThan(100);
  }

  @Test
  void aSmallDirectoryIsReadOnce() {
    List<String> names = fill(100);
    crashAndMountAgain();

    names.forEach(each -> assertThat(mount.state.names().lookup(ROOT, name(each))).isNotNull());
    assertThat(mount.state.names().lookup(ROOT, name("absent"))).isNull();
    assertThat(mount.list(ROOT)).isEqualTo(names);

    assertThat(calls("ReadDirectory")).isOne();
    assertThat(calls("Lookup")).isZero();
  }

  @Test
  void aDirectoryIsEmptyOnceTheRemovalsOfAllItsNamesAreInTheJournal() {
    long directory = mount.make(ROOT, "d", FileTypes.DIRECTORY);
    IntStream.range(0, 600).forEach(i -> mount.make(directory, "f" + i, FileTypes.REGULAR));
    mount.state.changes().drain();
    crashAndMountAgain(TestMount.settings(1, TestMount.NEVER));
    CompletableFuture<Void> commits = hold("Mutate");

    IntStream.range(0, 600)
        .filter(i -> i != 99)
        .forEach(i -> mount.state.names().unlink(directory, name("f" + i)));
    assertFails(
        ErrorCode.DIRECTORY_NOT_EMPTY, () -> mount.state.names().removeDirectory(ROOT, name("d")));
    mount.state.names().unlink(directory, name("f99"));
    mount.state.names().removeDirectory(ROOT, name("d"));

    commits.complete(null);
    mount.state.changes().drain();
    assertThat(node.client().volumes().get(volume).getInodeCount()).isOne();
  }

  @Test
  void aPositionInADirectoryStaysValidWhenEarlierNamesAreRemoved() {
    List<String> names = fill(2000);
    DirectoryStream stream = new DirectoryStream(new AtomicLong());
    assertThat(stream.get(2000, mount.state.cache().names(ROOT))).isNull();

    names.subList(0, 50).forEach(each -> mount.state.names().unlink(ROOT, name(each)));

    assertThat(stream.get(100, mount.state.cache().names(ROOT)))
        .extracting(DirectoryName::name)
        .isEqualTo(name(names.get(100)));
  }

  @Test
  void aStreamBeyondTheMemoryLimitCanStillSeekAndReturnsItsMemory() {
    List<String> names = fill(FILES);
    AtomicLong retained = new AtomicLong(1L << 40);
    DirectoryStream stream = new DirectoryStream(retained);
    assertThat(stream.get(FILES, mount.state.cache().names(ROOT))).isNull();

    assertThat(stream.get(300, mount.state.cache().names(ROOT)))
        .extracting(DirectoryName::name)
        .isEqualTo(name(names.get(300)));

    stream.rewind();
    assertThat(retained).hasValue(1L << 40);
  }

  @Test
  void aFileThatIsGoneCannotBeOpenedButKeepsItsAttributes() {
    OpenFile file = mount.create("file");
    long inode = file.inode().number();
    mount.state.names().unlink(ROOT, name("file"));
    mount.close(mount.state.files().open(inode));

    mount.close(file);

    assertFails(Errno.ESTALE, () -> mount.state.files().open(inode));
    SetAttributes chmod = SetAttributes.newBuilder().setInode(inode).setMode(0600).build();
    assertThat(mount.state.attributes().set(chmod).getLinks()).isZero();
    mount.state.changes().drain();
    assertThat(node.client().volumes().get(volume).getInodeCount()).isOne();
  }

  @Test
  void aReplacedFileCanBeOpenedUntilTheKernelForgetsIt() {
    put("old", bytes(10));
    put("new", bytes(20));
    long old = Objects.requireNonNull(mount.state.names().lookup(ROOT, name("old"))).getInode();
    VolumeFiles replaced = new VolumeFiles(mount.state);

    replaced.rename(rename("new", "old"));

    assertThat(mount.content(old)).isEqualTo(bytes(10));
    replaced.forget(old);
    mount.state.changes().drain();
    assertThat(node.client().volumes().get(volume).getUsedBytes()).isEqualTo(20);
  }

  @Test
  void listingsThatRaceWithRenamesNeverBringBackAnOldName() {
    crashAndMountAgain(TestMount.settings(1, Duration.ZERO));
    put("name-0", bytes(1));
    CompletableFuture<Void> renames =
        inBackground(() -> {
          for (int i = 0; i < 300; i++) {
            mount.state.names().rename(rename("name-" + i, "name-" + (i + 1)));
            mount.state.changes().drain();
            assertThat(mount.state.names().lookup(ROOT, name("name-" + i))).isNull();
          }
        });

    while (!renames.isDone()) {
      assertThat(mount.state.cache().names(ROOT).list(name("")).names()).hasSize(1);
    }

    renames.join();
  }

  private static Rename rename(String from, String to) {
    return Rename.newBuilder()
        .setOldParent(ROOT)
        .setOldName(name(from))
        .setNewParent(ROOT)
        .setNewName(name(to))
        .build();
  }

  /** Creates and commits empty files; returns their names in order. */
  private List<String> fill(int count) {
    List<String> names = IntStream.range(0, count).mapToObj(i -> "file-" + i).toList();
    names.forEach(each -> mount.make(ROOT, each, FileTypes.REGULAR));
    mount.state.changes().drain();
    return names.stream().sorted().toList();
  }
}
