package dev.trivet.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reclaiming space, and the operations that cannot wait for it. */
@Timeout(60)
final class ReclaimTest {
  private static final int ROWS = 1_000;
  private static final int BYTES = 4_000_000;

  @TempDir Path folder;

  @Test
  void deletedRowsAreGivenBackUnlessTheTablesAreToBeClosed() {
    try (OpenTables tables = OpenDatabase.open(folder, StoreOptions.DEFAULT, _ -> {})) {
      fill(tables);
      clear(tables, ROWS);
      tables.reclaim(Long.MAX_VALUE);
      assertThat(tables.size().total()).isLessThan(BYTES / 2);

      fill(tables);
      clear(tables, ROWS);
      tables.stopReclaiming();
      tables.reclaim(Long.MAX_VALUE);
      assertThat(tables.size().total()).isGreaterThan(BYTES);
    }
  }

  @Test
  void valuesInBlobFilesCountOnceInTheLiveSize() {
    try (OpenTables tables = OpenDatabase.open(folder, StoreOptions.DEFAULT, _ -> {})) {
      // Overwritten rows keep the total, which caps the live size, well above it.
      fill(tables);
      fill(tables);
      fill(tables);
      long before = tables.size().live();
      byte[] value = new byte[BYTES];
      new Random(1).nextBytes(value);
      try (OpenTables.Writes writes = tables.begin()) {
        writes.put(Table.INLINE, new byte[] {1}, value);
        writes.commit();
      }
      tables.flush();

      assertThat(tables.size().live() - before).isBetween(BYTES * 9L / 10, BYTES * 11L / 10);
    }
  }

  @Test
  void noMoreIsWrittenThanTheDiskCanSpareUntilTheOldFilesGo() {
    try (OpenTables tables = OpenDatabase.open(folder, StoreOptions.DEFAULT, _ -> {})) {
      fill(tables);
      clear(tables, ROWS / 2);

      tables.reclaim(BYTES / 4);
      assertThat(tables.size().total()).isGreaterThan(BYTES);

      tables.reclaim(BYTES * 3 / 4);
      assertThat(tables.size().total()).isLessThan(BYTES * 3 / 4);
    }
  }

  @Test
  void rowsThatAreSmallInFilesNeedNoMoreThanThat() {
    try (OpenTables tables = OpenDatabase.open(folder, StoreOptions.DEFAULT, _ -> {})) {
      fill(tables, BYTES / ROWS / 4);
      clear(tables, ROWS / 2);
      long before = tables.size().total();

      tables.reclaim(before * 3 / 4);

      assertThat(tables.size().total()).isLessThan(before * 3 / 4);
    }
  }

  @Test
  void rowsThatAreLargeInFilesNeedTheirRoomThoughTheDeletedOnesWereSmall() {
    try (OpenTables tables = OpenDatabase.open(folder, StoreOptions.DEFAULT, _ -> {})) {
      fill(tables, 0, ROWS * 9 / 10, BYTES / ROWS / 10);
      fill(tables, ROWS * 9 / 10, ROWS, BYTES / ROWS);
      clear(tables, ROWS * 9 / 10);
      long before = tables.size().total();

      tables.reclaim(BYTES / 25);

      assertThat(tables.size().total()).isEqualTo(before);
    }
  }

  @Test
  void neitherAReplacementNorAStopWaitsUntilSpaceIsGivenBack() throws InterruptedException {
    Endless endless = new Endless();
    Store store = HandReclaimed.open(folder.resolve("a"), endless);

    Thread first = endless.begunOn(store);
    store.clear();
    first.join();

    Thread second = endless.begunOn(store);
    store.close();
    second.join();
  }

  /** Rows that cannot be compressed. */
  private static void fill(OpenTables tables) {
    fill(tables, BYTES / ROWS);
  }

  /** Rows of which so many bytes cannot be compressed, and the others nearly wholly. */
  private static void fill(OpenTables tables, int randomBytes) {
    fill(tables, 0, ROWS, randomBytes);
  }

  private static void fill(OpenTables tables, int from, int to, int randomBytes) {
    Random random = new Random(1);
    try (OpenTables.Writes writes = tables.begin()) {
      for (int row = from; row < to; row++) {
        byte[] value = new byte[BYTES / ROWS];
        byte[] noise = new byte[randomBytes];
        random.nextBytes(noise);
        System.arraycopy(noise, 0, value, 0, randomBytes);
        writes.put(Table.VERSION, key(row), value);
      }
      writes.commit();
    }
    tables.flush();
  }

  /** Deletes the first rows. */
  private static void clear(OpenTables tables, int count) {
    try (OpenTables.Writes writes = tables.begin()) {
      for (int row = 0; row < count; row++) {
        writes.delete(Table.VERSION, key(row));
      }
      writes.commit();
    }
    tables.flush();
  }

  private static byte[] key(int row) {
    return ByteBuffer.allocate(4).putInt(row).array();
  }

  /** Runs until it is stopped. */
  private static final class Endless implements HandReclaimed.Reclaim {
    private final Semaphore begun = new Semaphore(0);
    private final Semaphore stopped = new Semaphore(0);

    Thread begunOn(Store store) throws InterruptedException {
      Thread thread = Thread.ofVirtual().start(store::reclaim);
      begun.acquire();
      return thread;
    }

    @Override
    public void run() {
      begun.release();
      stopped.acquireUninterruptibly();
    }

    @Override
    public void stop() {
      stopped.release();
    }
  }
}
