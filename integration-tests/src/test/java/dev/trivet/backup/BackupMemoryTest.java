package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.backup.repository.ContentWriter;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.RepositoryLock;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.VerifyReport;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures the live heap while a command announces transfers, which it does with its lists open.
 */
@Timeout(1800)
final class BackupMemoryTest {
  private static final int EXTENTS = Integer.getInteger("trivet.extents", 100_000);
  private static final IntPredicate IS_SENT = number -> number % 200 == 0;

  @TempDir private Path directory;
  private final GeneratedNode node = new GeneratedNode();
  private final TrivetClient client =
      TrivetClient.builder(List.of(node.endpoint())).deadline(TestCluster.PATIENCE).connect();
  private final NotedProgress progress = new NotedProgress();
  private final Repository.Options options = progress.options(null);

  BackupMemoryTest() throws IOException {}

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  /** To be quick, only one extent in 200 passes through the network. */
  @Test
  @Tag("system")
  void backupPruneVerifyAndRestoreNeedNoHeapForEachExtent() {
    node.count = EXTENTS;
    node.extentBytes = 8;
    node.isMissing = IS_SENT;
    // Some packs are half unused.
    node.exists = number -> number > EXTENTS / 10 || number % 2 == 0;
    Repository repository = Repository.openOrCreate(new DirectoryStorage(directory), options);
    try (RepositoryLock lock = repository.lockShared();
        ContentWriter writer = repository.writer(lock)) {
      IntStream.range(0, EXTENTS)
          .filter(IS_SENT.negate())
          .forEach(
              number -> writer.write(node.extent(number), 0, node.content(number).toByteArray()));
      var _ = writer.finish();
    }

    BackupSummary backup =
        inSmallHeap("backup", () -> BackupTransfer.run(client, repository.storage(), options));
    PruneReport pruned =
        inSmallHeap("prune", () -> new Pruner(repository).prune(Retention.ALL, Set.of()));
    VerifyReport verified =
        inSmallHeap("verify", () -> new Verifier(repository, Verifier.Mode.FULL).verify(List.of()));
    var target = new RestoreTransfer.Target(Section.Kind.BUCKET, GeneratedNode.BUCKET, "copy");
    var _ =
        inSmallHeap("restore", () -> new RestoreTransfer(client, repository, backup, target).run());

    assertThat(pruned.getRemovedFiles()).isPositive();
    assertThat(verified.getBackups(0).getProblemsList()).isEmpty();
    assertThat(node.reads).hasValue(EXTENTS / 200);
    assertThat(node.takeRestored()).isEqualTo(EXTENTS / 200);
  }

  /**
   * 600,000 objects, and 2 TiB. The repository lists a file for each piece, as format 1 left them.
   */
  @ParameterizedTest
  @CsvSource({"600000, 300000", "262144, 8388608"})
  @Tag("long")
  void aBackupOfALargeClusterNeedsNoHeapForEachFile(int count, int extentBytes) {
    node.count = count;
    node.extentBytes = extentBytes;
    MemoryStorage storage = new MemoryStorage();
    var _ = Repository.openOrCreate(storage, options);
    storage.listedData =
        () ->
            IntStream.range(0, count)
                .mapToObj(node::extent)
                .flatMap(extent -> StoredFile.piecesOf(extent).stream())
                .map(piece -> new Storage.Entry(piece.name(), piece.sizeBytes() + 12, 0));

    BackupSummary backup =
        inSmallHeap("backup of " + count, () -> BackupTransfer.run(client, storage, options));

    assertThat(backup.getSizeBytes()).isGreaterThan((long) count * extentBytes);
    assertThat(node.reads).hasValue(0);
  }

  /** Samples at the 1st, 16th and 256th announcement, and so on. */
  private <T> T inSmallHeap(String name, Supplier<T> command) {
    var _ = client.cluster().status();
    long before = liveBytes();
    AtomicInteger calls = new AtomicInteger();
    AtomicLong peak = new AtomicLong();
    progress.onExpect =
        () -> {
          if (Integer.toHexString(calls.incrementAndGet()).matches("10*")) {
            peak.accumulateAndGet(liveBytes(), Math::max);
          }
        };
    T result = command.get();
    System.out.printf("%s: %d MiB of live heap%n", name, (peak.get() - before) >> 20);
    assertThat(peak.get()).as(name).isPositive().isLessThan(before + (40 << 20));
    return result;
  }

  private static long liveBytes() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }
}
