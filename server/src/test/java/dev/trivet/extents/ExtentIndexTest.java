package dev.trivet.extents;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExtentIndexTest {
  private static final ExtentId ID = new ExtentId(0, 1);

  @TempDir Path folder;
  private ExtentDirectory files;
  private ExtentIndex index;

  @BeforeEach
  void openIndex() throws IOException {
    files = new ExtentDirectory(folder, new Disk());
    files.open();
    index = new ExtentIndex(files);
  }

  @Test
  void aFileIsAbsentBetweenItsRenameAndTheSyncOfItsDirectory() throws IOException {
    assertThat(index.beginArrival(ID)).isTrue();
    create(ID);

    assertThat(index.find(ID)).isNull();
    assertThat(index.presentAmong(List.of(ID))).isEmpty();
    assertThat(index.page(0, null, 10)).isEmpty();

    index.arrived(ID, 5);
    assertThat(index.presentAmong(List.of(ID))).containsExactly(ID);
    assertThat(new ExtentIndex(files).beginArrival(ID)).as("after a restart").isFalse();
  }

  @Test
  void oldTokensLeaveTheHeapUnlessAReaderHasThem() throws IOException {
    create(ID);
    ExtentIndex.Copy held = requireNonNull(index.find(ID));
    for (int i = 0; i <= ExtentIndex.CACHED; i++) {
      assertThat(index.beginArrival(new ExtentId(1, i))).isTrue();
      index.arrived(new ExtentId(1, i), 1);
    }

    System.gc();

    assertThat(index.cached(new ExtentId(1, 0))).isNull();
    assertThat(index.cached(new ExtentId(1, 1))).isNotNull();
    assertThat(index.isCurrent(ID, held)).isTrue();
  }

  /** By single lookups, by a listing that is cut short, and by a whole listing. */
  @ParameterizedTest
  @ValueSource(ints = {4, 8, 400})
  void manyIdsAreLookedUpAtOnce(int count) throws IOException {
    for (int i = 0; i < 1200; i += 2) {
      create(new ExtentId(0, i));
    }
    List<ExtentId> wanted = IntStream.range(0, count).mapToObj(i -> new ExtentId(0, i)).toList();

    assertThat(index.presentAmong(wanted)).hasSize(count / 2).allMatch(id -> id.low() % 2 == 0);
  }

  @Test
  void pagesListEachExtentOnceInOrder() throws IOException {
    Random random = new Random(1);
    Set<ExtentId> stored = new TreeSet<>();
    for (int i = 0; i < 100; i++) {
      ExtentId id = new ExtentId(random.nextLong() & 0xc0ff_ffff_ffff_ffffL, random.nextLong());
      create(id);
      stored.add(id);
    }
    LocalExtents local = LocalExtents.open(folder, DiskSpace.UNKNOWN);

    List<ExtentId> listed = new ArrayList<>();
    for (var page = local.ids(null, 7); !page.isEmpty(); page = local.ids(page.getLast(), 7)) {
      listed.addAll(page);
    }

    assertThat(listed).containsExactlyElementsOf(stored);
  }

  @Test
  void aNodeServesBeforeItHasListedItsFilesAndTidyingSparesItsUploads() throws IOException {
    ExtentId damaged = new ExtentId(0, 2);
    ExtentId uploading = new ExtentId(0, 3);
    Bytes.store(LocalExtents.open(folder), ID, new byte[] {1});
    Bytes.store(LocalExtents.open(folder), damaged, new byte[] {2});
    Files.move(files.intact(damaged), files.damaged(damaged));
    Path leftover = Files.createFile(files.incomplete(new ExtentId(0, 4)));

    LocalExtents local = LocalExtents.open(folder, DiskSpace.UNKNOWN);
    assertThat(leftover).exists();
    assertThat(Bytes.read(local, ID, 0, 1)).containsExactly(1);
    assertThat(Bytes.read(local, damaged, 0, 1)).containsExactly(2);
    try (ExtentWriter _ = local.receive(uploading, 1)) {
      local.tidy(() -> false);
      assertThat(files.incomplete(uploading)).exists();
    }

    assertThat(leftover).doesNotExist();
    assertThat(local.damaged()).containsExactly(damaged);
  }

  private void create(ExtentId id) throws IOException {
    files.createShard(id);
    Files.createFile(files.intact(id));
  }
}
