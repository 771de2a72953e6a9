package dev.trivet.replicate.ratis;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.apache.ratis.util.IOUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The file that the log is written to, and its name in the directory. */
final class OpenSegmentTest {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aSegmentEndsAsAPlainFileDoesAndAlwaysKnowsItsSize(long seed) throws IOException {
    Random steps = new Random(seed);
    try (FileChannel plain = open("plain");
        FileChannel segment = new SegmentChannel(open("segment"), new LatencyHistogram())) {
      for (int i = 0; i < 100; i++) {
        long step = steps.nextLong();

        change(plain, new Random(step));
        change(segment, new Random(step));

        assertThat(segment.size()).isEqualTo(plain.size());
        assertThat(segment.position()).isEqualTo(plain.position());
      }
    }
    assertThat(Files.mismatch(folder.resolve("plain"), folder.resolve("segment"))).isEqualTo(-1);
  }

  private static void change(FileChannel file, Random random) throws IOException {
    byte[] bytes = new byte[1 + random.nextInt(200_000)];
    random.nextBytes(bytes);
    switch (random.nextInt(4)) {
      case 0 -> IOUtils.preallocate(file, bytes.length, ByteBuffer.allocate(1 << 20));
      case 1 -> file.truncate(file.position());
      default -> file.write(ByteBuffer.wrap(bytes));
    }
  }

  @Test
  void eachNewSegmentIsSyncedOnceByNameEvenIfItHasThatOfAnOldOne() throws IOException {
    List<Path> synced = new ArrayList<>();
    LogDirectory log = new LogDirectory(folder, synced::add);

    for (String name : List.of("log_inprogress_0", "log_inprogress_10", "log_inprogress_10")) {
      try (FileChannel segment = open(name)) {
        log.beforeSegmentSync(segment);
        log.beforeSegmentSync(segment);
      }
      Files.delete(folder.resolve(name));
    }

    assertThat(synced).containsExactly(folder, folder, folder);
  }

  @Test
  void noEntryCountsAsWrittenInADirectoryThatWasRemoved() throws IOException {
    Path current = Files.createDirectory(folder.resolve("current"));
    LogDirectory log = new LogDirectory(current, Directories::sync);
    try (FileChannel segment = open("current/segment")) {
      log.beforeSegmentSync(segment);

      Files.delete(current.resolve("segment"));
      Files.delete(current);

      assertThatThrownBy(() -> log.beforeSegmentSync(segment))
          .isInstanceOf(NoSuchFileException.class);
    }
  }

  @Test
  void everyNewSegmentIsNoticedBeforeAnEntryInItIsAcknowledged() throws Exception {
    ReplicaTimings replicaTimings =
        new ReplicaTimings(1_000_000, 1 << 10, Cluster.PACE.watchEvery());
    Set<Object> segments = new HashSet<>();
    try (Cluster cluster = Cluster.of(1, folder, replicaTimings)) {
      Node node = cluster.leader();

      for (int i = 0; i < 100; i++) {
        var _ = Cluster.get(node.replica.propose(Cluster.command(i)));
        segments.add(
            RatisReflection.of(
                node.division().getRaftLog(), "fileLogWorker", "out", "out", "fileChannel"));
      }
    }

    assertThat(segments).hasSizeGreaterThan(2).hasOnlyElementsOfType(SegmentChannel.class);
  }

  private FileChannel open(String name) throws IOException {
    return FileChannel.open(folder.resolve(name), CREATE, WRITE);
  }
}
