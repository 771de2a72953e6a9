package dev.trivet.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Scans skip deleted rows without visiting them, and still return every live row. */
final class TombstonesTest {
  private static final int ROWS = 1_000;

  @TempDir Path folder;
  private OpenTables tables;

  @BeforeEach
  void open() {
    tables = OpenDatabase.open(folder.resolve("store"), StoreOptions.DEFAULT, _ -> {});
  }

  @AfterEach
  void close() {
    tables.close();
  }

  @Test
  void aScanVisitsNoTombstonesOutsideItsRange() throws RocksDBException {
    putAndDelete(Table.SLICE);

    assertThat(visited(() -> keys(tables.newest().scan(Table.SLICE, key(0), key(5)))))
        .isLessThan(10);
    assertThat(
            visited(
                () -> keys(tables.newest().scanBackward(Table.SLICE, key(ROWS - 5), key(ROWS)))))
        .isLessThan(10);
  }

  @ParameterizedTest
  @EnumSource(names = {"DUE", "GARBAGE", "SWEEP", "MISSING"})
  void aQueueIsReadFromItsHead(Table queue) throws RocksDBException {
    putAndDelete(queue);
    Runnable poll =
        () -> {
          try (ReadView view = tables.view(() -> {})) {
            var _ = keys(view.scan(queue, new byte[0], null));
          }
        };

    assertThat(visited(poll)).isGreaterThanOrEqualTo(ROWS);
    assertThat(visited(poll)).isZero();
    write(queue, ROWS, true);
    assertThat(visited(poll)).isZero();
  }

  @Test
  void aRowAmongTombstonesIsFoundWithoutVisitingThem() throws RocksDBException {
    putAndDelete(Table.SWEEP);
    assertThat(keys(tables.newest().scan(Table.SWEEP, new byte[0], null))).isEmpty();
    write(Table.SWEEP, 7, true);

    try (ReadView older = tables.view(() -> {})) {
      write(Table.SWEEP, 7, false);
      write(Table.SWEEP, 9, true);
      Runnable scans =
          () -> {
            assertThat(keys(tables.newest().scan(Table.SWEEP, key(1), null))).containsExactly(9);
            assertThat(keys(tables.newest().scan(Table.SWEEP, key(10), key(ROWS)))).isEmpty();
            assertThat(keys(older.scan(Table.SWEEP, key(1), null))).containsExactly(7);
          };

      assertThat(visited(scans)).isZero();
    }
  }

  @Test
  void aCursorOfAQueueDoesNotSeeLaterWrites() {
    assertThat(keys(tables.newest().scan(Table.SWEEP, new byte[0], null))).isEmpty();
    write(Table.SWEEP, 1, true);
    Cursor before = tables.newest().scan(Table.SWEEP, new byte[0], null);

    write(Table.SWEEP, 1, false);
    write(Table.SWEEP, 2, true);

    assertThat(keys(tables.newest().scan(Table.SWEEP, new byte[0], null))).containsExactly(2);
    assertThat(keys(before)).containsExactly(1);
  }

  @Test
  void aQueueThatOutgrowsItsIndexReturnsExactlyTheRowsOfEachView() {
    Random random = new Random(1);
    NavigableSet<Integer> model = new TreeSet<>();
    Map<ReadView, List<Integer>> views = new LinkedHashMap<>();
    for (int round = 0; round < 40; round++) {
      // The queue grows for ten rounds, and then shrinks to nothing.
      for (int step = 0; step < QueueIndex.MAX_GONE; step++) {
        int row = random.nextInt(4 * QueueIndex.MAX_KEYS);
        if (round % 20 < 10) {
          model.add(row);
          write(Table.SWEEP, row, true);
        } else if (!model.isEmpty()) {
          int deleted = Objects.requireNonNullElse(model.ceiling(row), model.first());
          model.remove(deleted);
          write(Table.SWEEP, deleted, false);
        }
      }
      views.put(tables.view(() -> {}), List.copyOf(model));

      views.forEach((view, rows) ->
          assertThat(keys(view.scan(Table.SWEEP, new byte[0], null))).isEqualTo(rows));
    }
    views.keySet().forEach(ReadView::close);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void oldAndNewViewsOfAQueueReturnExactlyTheirRows(long seed) {
    record Moment(ReadView view, NavigableSet<Integer> rows) {}

    Random random = new Random(seed);
    NavigableSet<Integer> model = new TreeSet<>();
    List<Moment> moments = new ArrayList<>();
    for (int step = 0; step < 3_000; step++) {
      int row = random.nextInt(20);
      if (model.isEmpty() || random.nextInt(5) < 2) {
        model.add(row);
        write(Table.DUE, row, true);
      } else {
        write(Table.DUE, model.removeFirst(), false);
      }
      moments.add(new Moment(tables.view(() -> {}), new TreeSet<>(model)));
      Moment any = moments.get(random.nextInt(moments.size()));
      assertScan(any.view(), any.rows(), random);
      if (random.nextBoolean()) {
        assertScan(tables.newest(), model, random);
      }
      if (moments.size() > 3) {
        moments.removeFirst().view().close();
      }
    }
    moments.forEach(moment -> moment.view().close());
  }

  @Test
  void aRowThatIsWrittenWhileAQueueIsBeingReadIsFoundByTheNextScan() {
    try (Cursor before = tables.newest().scan(Table.MISSING, new byte[0], null)) {
      write(Table.MISSING, 1, true);
      assertThat(before.next()).isFalse();
    }

    assertThat(keys(tables.newest().scan(Table.MISSING, new byte[0], null))).containsExactly(1);
  }

  private static void assertScan(Rows rows, NavigableSet<Integer> expected, Random random) {
    int from = random.nextBoolean() ? 0 : random.nextInt(20);
    int to = random.nextBoolean() ? ROWS : random.nextInt(20);
    assertThat(
            keys(
                rows.scan(
                    Table.DUE, from == 0 ? new byte[0] : key(from), to == ROWS ? null : key(to))))
        .isEqualTo(expected.stream().filter(row -> row >= from && row < to).toList());
  }

  /** RocksDB counts for each thread, whichever database is read. */
  private long visited(Runnable scan) throws RocksDBException {
    try (RocksDB counter = RocksDB.open(folder.resolve("counter").toString())) {
      counter.setPerfLevel(PerfLevel.ENABLE_COUNT);
      counter.getPerfContext().reset();
      scan.run();
      return counter.getPerfContext().getInternalDeleteSkippedCount();
    }
  }

  private void putAndDelete(Table table) {
    for (int row = 0; row < ROWS; row++) {
      write(table, row, true);
      write(table, row, false);
    }
  }

  private void write(Table table, int row, boolean isPut) {
    try (OpenTables.Writes writes = tables.begin()) {
      if (isPut) {
        writes.put(table, key(row), new byte[1]);
      } else {
        writes.delete(table, key(row));
      }
      writes.commit();
    }
  }

  private static List<Integer> keys(Cursor cursor) {
    List<Integer> keys = new ArrayList<>();
    try (cursor) {
      while (cursor.next()) {
        keys.add(ByteBuffer.wrap(cursor.key()).getInt());
      }
    }
    return keys;
  }

  private static byte[] key(int row) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
  }
}
