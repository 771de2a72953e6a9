package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.Retries;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.storage.S3Storage;
import dev.trivet.backup.storage.S3Transport;
import dev.trivet.backup.storage.Storage;
import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backups, verifications, prunes and restores through a {@link DisturbingProxy}. */
@Tag("system")
final class DisturbedBackupTest {
  private static final Retries.Limits LIMITS =
      new Retries.Limits(Duration.ofMillis(400), Duration.ofMinutes(1), Duration.ofMillis(1));
  private static final List<Integer> BLOB_BYTES = List.of(100, 70_000, 300_000, 1_100_000);

  private final Path output;
  private final BackupNode node;
  private final SampleItems sample;
  private final Repository.Options options = new NotedProgress().options(null);

  DisturbedBackupTest(@TempDir(factory = InMemory.class) Path directory) throws Exception {
    output = directory.resolve("output");
    node = new BackupNode(directory.resolve("node"));
    sample = new SampleItems(node, directory);
    node.client.blobs().createBucket("photos");
    sample.files("docs", "d", 10, 20_000);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void passingFaultsFailNoCommandAndEveryBackupRestoresExactly() {
    Seeds.take(4).forEach(this::run);
  }

  @Test
  @Tag("long")
  @Timeout(1800)
  void thatHoldsForTwoHundredSeeds() {
    Set<DisturbingProxy.Fault> caused = EnumSet.noneOf(DisturbingProxy.Fault.class);
    List<Long> seeds = Seeds.take(200);

    seeds.forEach(seed -> caused.addAll(run(seed)));

    assertThat(caused)
        .hasSize(seeds.size() > 1 ? DisturbingProxy.Fault.values().length : caused.size());
  }

  @CanIgnoreReturnValue
  private Set<DisturbingProxy.Fault> run(long seed) {
    try (DisturbingProxy proxy = new DisturbingProxy(seed)) {
      S3Transport.Endpoint endpoint =
          new S3Transport.Endpoint(proxy.start(), "us-east-1", "id", "secret", "");
      run(
          new Random(seed),
          proxy,
          () -> new S3Storage(endpoint, "bucket", "repo/", new Retries(LIMITS, _ -> {})));
      return proxy.caused;
    } catch (IOException | RuntimeException | AssertionError e) {
      throw new AssertionError("seed " + seed + ": " + e, e);
    }
  }

  /** Each command has a storage of its own, as in a process of its own. */
  private void run(Random random, DisturbingProxy proxy, Supplier<Storage> storages)
      throws IOException {
    Map<String, Map<String, ByteString>> complete = new LinkedHashMap<>();
    for (int round = 0; round < 3; round++) {
      sample.blob(
          "photos", "p" + random.nextInt(3), BLOB_BYTES.get(random.nextInt(BLOB_BYTES.size())));
      proxy.quota.set(round == 1 && random.nextBoolean() ? random.nextInt(8) : Integer.MAX_VALUE);
      try (Storage storage = storages.get()) {
        complete.put(
            BackupTransfer.run(node.client, storage, options).getId(), Map.copyOf(sample.items));
      } catch (TrivetException e) {
        assertThat(e).hasMessageContaining("QuotaExceeded");
      }
      proxy.quota.set(Integer.MAX_VALUE);
      if (round > 0) {
        int kept = 1 + random.nextInt(2);
        try (Storage storage = storages.get()) {
          PruneReport report =
              new Pruner(Repository.open(storage, options))
                  .prune(new Retention(kept, 0, 0, 0, 0), Set.of());
          assertThat(report.getDamagedIdsList()).isEmpty();
          assertThat(report.getKeptIdsList()).hasSize(Math.min(kept, complete.size()));
          report.getRemovedIdsList().forEach(complete::remove);
        }
      }
    }
    try (Storage storage = storages.get()) {
      Repository repository = Repository.open(storage, options);
      assertThat(repository.backupIds()).containsExactlyInAnyOrderElementsOf(complete.keySet());
      assertThat(
              ScheduleReport.errorOf(
                  new Verifier(repository, Verifier.Mode.FULL).verify(List.of())))
          .isEmpty();
      for (Map.Entry<String, Map<String, ByteString>> backup : complete.entrySet()) {
        assertThat(restore(repository, repository.summary(backup.getKey())))
            .isEqualTo(backup.getValue());
      }
    }
  }

  private Map<String, ByteString> restore(Repository repository, BackupSummary backup)
      throws IOException {
    Map<String, ByteString> items = new TreeMap<>();
    for (SectionIndex section : repository.openIndex(backup).headers()) {
      items.putAll(RestoredItems.offline(repository, backup, section.getSection(), output).items());
    }
    return items;
  }
}
