package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.EarlierRanges;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.repository.RangeStep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What backups of a real node save, while its cleaner packs and moves the data. */
@Tag("long")
@Timeout(900)
final class ChangedBytesTest {
  private static final int SMALL_FILES = 1100;
  private static final int SMALL_BYTES = 16 << 10;
  private static final int LARGE_BYTES = 16 << 20;
  private static final int PAGE_BYTES = 8 << 10;

  /** Of that many small files and pages, one is overwritten. */
  private static final int PERCENT = 100;

  private record Write(String file, int offset, int length) {}

  @TempDir private Path directory;

  private final Random random = new Random(1);
  private final Map<String, String> expected = new TreeMap<>();
  private final Repository.Options options = new NotedProgress().options(null);

  @Test
  void aBackupSavesLessThanThreeTimesTheChangedBytesAndIsCompleteByItself() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("source"))) {
      fill(node);
      BackupSummary first = backUp(node);

      // The small files are inline in the first backup, and share extents in the next two.
      for (int round = 0; round < 2; round++) {
        long changedBytes = overwriteOnePercent(node);
        awaitPacked(node);
        BackupSummary next = backUp(node);

        System.out.printf("%d bytes changed, %d saved%n", changedBytes, next.getSentBytes());
        assertThat(next.getSentBytes()).isLessThan(3 * changedBytes);
        assertThat(first.getSentBytes()).isGreaterThan(50 * changedBytes);
        assertRestores("round" + round);
      }

      assertThat(rangeSteps(node)).isNotEmpty().containsOnly(RangeStep.Kind.UNCHANGED);
      var _ = node.run("backup create --no-encryption --keep-last 1" + repo());
      assertRestores("pruned");

      // No range has changed, but the repository can no longer supply them.
      for (Path pack : TestCluster.files(directory.resolve("repo/packs"))) {
        Files.delete(pack);
      }
      var _ = backUp(node);
      assertRestores("healed");
    }
  }

  private void fill(BackupNode node) throws IOException {
    expected.put("large", text(LARGE_BYTES));
    List<Write> writes = new ArrayList<>();
    for (int i = 0; i < SMALL_FILES; i++) {
      expected.put("small" + i, "");
      writes.add(new Write("small" + i, 0, SMALL_BYTES));
    }
    node.importFiles(
        "files",
        expected.entrySet().stream()
            .flatMap(file -> Stream.of(file.getKey(), file.getValue()))
            .toArray(String[]::new));
    apply(node, writes);
  }

  /** Returns the number of bytes. */
  private long overwriteOnePercent(BackupNode node) {
    List<Write> writes = new ArrayList<>();
    for (int i = random.nextInt(PERCENT); i < SMALL_FILES; i += PERCENT) {
      writes.add(new Write("small" + i, 0, SMALL_BYTES));
    }
    for (int i = random.nextInt(PERCENT); i < LARGE_BYTES / PAGE_BYTES; i += PERCENT) {
      writes.add(new Write("large", i * PAGE_BYTES, PAGE_BYTES));
    }
    apply(node, writes);
    return writes.stream().mapToLong(Write::length).sum();
  }

  /** Sends the data inline, as a mount does with small writes. */
  private void apply(BackupNode node, List<Write> writes) {
    var volumes = VolumesGrpc.newBlockingStub(node.client.channel()).withDeadlineAfter(PATIENCE);
    long session =
        volumes
            .openSession(
                OpenSessionRequest.newBuilder().setVolume("files").setTtlMillis(600_000).build())
            .getSession()
            .getSessionId();
    for (Write write : writes) {
      LookupRequest.Builder name =
          LookupRequest.newBuilder()
              .setVolume("files")
              .setParent(1)
              .setName(ByteString.copyFromUtf8(write.file()));
      String text = text(write.length());
      MutateRequest.Builder request = MutateRequest.newBuilder().setSessionId(session);
      request
          .addOperationsBuilder()
          .getWriteBuilder()
          .setInode(volumes.lookup(name.build()).getAttributes().getInode())
          .addSlicesBuilder()
          .setOffset(write.offset())
          .setLength(write.length())
          .setInline(ByteString.copyFrom(text, US_ASCII));
      var _ = volumes.mutate(request.build());
      expected.merge(
          write.file(),
          text,
          (old, _) ->
              new StringBuilder(old)
                  .replace(write.offset(), write.offset() + write.length(), text)
                  .toString());
    }
    var _ = volumes.closeSession(CloseSessionRequest.newBuilder().setSessionId(session).build());
  }

  /** Waits until less data is inline than the cleaner would pack. */
  private void awaitPacked(BackupNode node) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          List<BackupPart> parts = new ArrayList<>();
          new BackupCalls(node.client).readRows(false, List.of(), null, parts::add);
          return parts.stream().mapToLong(part -> part.getChunk().getRows().size()).sum() < 1 << 20;
        });
  }

  private List<RangeStep.Kind> rangeSteps(BackupNode node) {
    var _ = backUp(node);
    Repository repository =
        Repository.open(new DirectoryStorage(directory.resolve("repo")), options);
    EarlierRanges earlier =
        EarlierRanges.of(
            repository,
            repository.backups().getBackupsList(),
            node.client.cluster().status().getClusterId());
    List<BackupPart> parts = new ArrayList<>();
    new BackupCalls(node.client).readRows(false, List.of(), earlier, parts::add);
    return parts.stream()
        .filter(BackupPart::hasRange)
        .map(part -> part.getRange().getKind())
        .toList();
  }

  private BackupSummary backUp(BackupNode node) {
    return BackupTransfer.run(
        node.client, new DirectoryStorage(directory.resolve("repo")), options);
  }

  /** On another node, so that the copy is in no later backup. */
  private void assertRestores(String name) throws Exception {
    try (BackupNode fresh = new BackupNode(directory.resolve(name))) {
      var _ = fresh.run("backup restore" + repo());
      Map<String, String> restored = fresh.files("files");
      assertThat(restored.keySet()).isEqualTo(expected.keySet());
      assertThat(expected.keySet())
          .filteredOn(file -> !Objects.equals(restored.get(file), expected.get(file)))
          .isEmpty();
    }
  }

  private String repo() {
    return " --repo " + directory.resolve("repo");
  }

  /** Compression saves only an eighth of it. */
  private String text(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    for (int i = 0; i < length; i++) {
      bytes[i] &= 0x7f;
    }
    return new String(bytes, US_ASCII);
  }
}
