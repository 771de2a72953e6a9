package dev.trivet.replicate.ratis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Closeables;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.failing.EachFailure;
import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log that Ratis wrote, as a crash or a bad disk leaves it. */
@Tag("system")
final class TornTailTest {
  private static final int SECTOR = 512;
  private static final int HEADER = 8;
  private static final int MAX_LENGTH = 3;
  private static final int PADDING = 64 << 10;
  private static final long NOTHING_APPLIED = -1;

  /** Has blank sectors of its own, as values and files do, and one with a single bit. */
  private static final String SPARSE = "\0".repeat(2 * SECTOR) + "\1" + "\0".repeat(2 * SECTOR);

  @TempDir Path folder;
  private Path data;
  private Path segment;

  /** As Ratis leaves it when it stops: entries from the first to the last byte. */
  private byte[] whole;

  /** Where each entry begins, and where the last one ends. */
  private List<Integer> bounds;

  /** The mark that the node has left. */
  private long synced;

  @BeforeEach
  void write() throws Exception {
    Random random = new Random(7);
    try (Cluster cluster = Cluster.of(1, folder, Cluster.PACE)) {
      Node node = cluster.leader();
      for (int i = 0; i < 12; i++) {
        String content = (i % 2 == 0 ? SPARSE : "") + "x".repeat(random.nextInt(SECTOR, 12_000));
        var _ = Cluster.get(node.replica.propose(command(i, content)));
      }
      data = cluster.folderOf(node.self);
    }
    segment = openSegment(data);
    whole = Files.readAllBytes(segment);
    bounds = bounds(whole);
    synced = MarkFiles.read(segment.resolveSibling("."));
  }

  @Test
  void anEntryOfWhichTheLastSectorsWereNeverWrittenIsTruncated() throws IOException {
    int last = bounds.getLast();
    int torn = bounds.get(bounds.size() - 2);
    for (int at = nextSector(torn); at < last; at = nextSector(at)) {
      mustCutAt(torn, at, last);
    }
  }

  @Test
  void anEntryWithAnySectorThatWasNotWrittenIsTruncatedWithAllThatFollow() throws IOException {
    for (int entry = 1; entry < bounds.size() - 1; entry++) {
      int start = bounds.get(entry);
      int end = bounds.get(entry + 1);
      for (int from = start; from < end; from = nextSector(from)) {
        mustCutAt(start, from, Math.min(end, nextSector(from)));
      }
    }
  }

  @Test
  void noBlankSectorOfASyncedEntryIsTakenForATornWrite() throws IOException {
    assertThat(synced).isEqualTo(bounds.size() - 2);
    for (int from = 0; from < whole.length; from += SECTOR) {
      byte[] damaged = padded(whole);
      Arrays.fill(damaged, from, from + SECTOR, (byte) 0);
      if (!Arrays.equals(damaged, padded(whole))) {
        mustRefuse(damaged);
      }
    }
  }

  @Test
  void aLogThatEndsBeforeItsLastSyncedEntryIsRejected() throws IOException {
    byte[] shorter = Arrays.copyOf(whole, bounds.get(bounds.size() - 2));

    mustRefuse(shorter);
    mustRefuse(padded(shorter));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNodeWithAMissingSegmentOrABlankSectorInAClosedOneDoesNotStart(boolean isMissing)
      throws Exception {
    try (Cluster cluster = Cluster.of(1, folder.resolve("again"), Cluster.PACE)) {
      Node node = cluster.leader();
      var _ = Cluster.get(node.replica.propose(command(1, "x".repeat(4 * SECTOR))));
      cluster.stop(node);
      Path open = openSegment(cluster.folderOf(node.self));
      byte[] bytes = Files.readAllBytes(open);
      Files.delete(open);
      if (!isMissing) {
        Arrays.fill(bytes, 2 * SECTOR, 3 * SECTOR, (byte) 0);
        Files.write(
            open.resolveSibling("log_0-" + MarkFiles.read(open.resolveSibling("."))), bytes);
      }

      assertThatThrownBy(() -> cluster.start(node.self))
          .isInstanceOfSatisfying(
              TrivetException.class,
              refused -> assertThat(refused.code()).isEqualTo(ErrorCode.DATA_CORRUPT));
    }
  }

  @Test
  void aClosedSegmentWhoseLastEntryIsBlankIsRejected() throws IOException {
    segment = Files.move(segment, segment.resolveSibling("log_0-" + synced));
    TornTail.cut(data, NOTHING_APPLIED);
    byte[] damaged = whole.clone();
    Arrays.fill(damaged, bounds.get(bounds.size() - 2), damaged.length, (byte) 0);

    mustRefuse(damaged);
  }

  /** 0.7.0 continued the log without the rename. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeKeepsStartingAfterAnInterruptedTruncation(boolean isContinued) throws Exception {
    try (Cluster cluster = Cluster.of(1, folder.resolve("again"), Cluster.PACE)) {
      Node node = cluster.leader();
      long last = Cluster.get(node.replica.propose(command(1, "x"))).index();
      cluster.stop(node);
      Path open = openSegment(cluster.folderOf(node.self));
      Path closed = open.resolveSibling("log_0-" + last);
      if (isContinued) {
        var _ = cluster.start(node.self);
        cluster.stop(cluster.leader());
      }
      Files.move(isContinued ? closed : open, open.resolveSibling("log_0-" + (last + 1)));

      for (int start = 2; start <= 3; start++) {
        var _ = cluster.start(node.self);
        Node started = cluster.leader();
        var _ = Cluster.get(started.replica.propose(command(start, "x")));
        cluster.stop(started);
      }

      assertThat(closed).exists();
    }
  }

  @Test
  void aClosedSegmentOrASnapshotMayHaveTheLastSyncedEntry() throws IOException {
    Path log = segment.resolveSibling(".");
    Path closed = Files.move(segment, segment.resolveSibling("log_0-" + synced));
    SyncMark.requireSegments(log, NOTHING_APPLIED);
    Files.delete(closed);
    SyncMark.requireSegments(log, synced);

    assertThatThrownBy(() -> SyncMark.requireSegments(log, synced - 1))
        .hasMessageContaining("lacks the entries");
  }

  @Test
  void aSyncIsNotAcknowledgedUntilTheMarkOfThePreviousOneIsOnDisk() throws IOException {
    Set<String> failed = new HashSet<>();

    var _ =
        new EachFailure(Files.createDirectory(folder.resolve("each")))
            .of((_, failing, failure) -> {
              SyncMark mark = null;
              try (SegmentChannel open =
                  new SegmentChannel(FileChannel.open(segment), new LatencyHistogram())) {
                mark = new SyncMark(failing, () -> false);
                mark.synced(1, open);
                mark.synced(2, open);
              } catch (IOException _) {
                failed.add(failure.toString());
              } finally {
                Closeables.close(mark == null ? null : mark::close, true);
              }
            });

    assertThat(failed).contains("FORCE 1 ONCE");
  }

  @Test
  void aPowerCutThatKeepsOnlyTheLaterEntriesOfOneSyncNeedsNoOperator() throws IOException {
    int torn = bounds.size() - 5;
    byte[] crashed = padded(whole);
    Arrays.fill(crashed, bounds.get(torn), nextSector(bounds.get(torn)), (byte) 0);
    Files.write(segment, crashed);
    MarkFiles.set(segment.resolveSibling("."), torn - 1);

    TornTail.cut(data, NOTHING_APPLIED);

    assertThat(Files.size(segment)).isEqualTo((int) bounds.get(torn));
  }

  private void mustRefuse(byte[] damaged) throws IOException {
    Files.write(segment, damaged);

    assertThatThrownBy(() -> TornTail.cut(data, NOTHING_APPLIED))
        .isInstanceOfSatisfying(
            TrivetException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.DATA_CORRUPT));
    assertThat(Files.readAllBytes(segment)).isEqualTo(damaged);
  }

  @Test
  void aNodeWithATornEntryStartsAndContinues() throws Exception {
    try (Cluster cluster = Cluster.of(1, folder.resolve("again"), Cluster.PACE)) {
      Node node = cluster.leader();
      Committed kept = Cluster.get(node.replica.propose(command(1, "kept")));
      cluster.stop(node);
      Path file = openSegment(cluster.folderOf(node.self));
      byte[] before = Files.readAllBytes(file);
      // Of an entry of 3,000 bytes the first page has reached the file.
      byte[] crashed = padded(before);
      crashed[before.length] = (byte) 0xb8;
      crashed[before.length + 1] = 0x17;
      Arrays.fill(crashed, before.length + 2, nextSector(before.length + 2), (byte) 1);
      Files.write(file, crashed);

      Node again = cluster.start(node.self);

      Committed next = Cluster.get(cluster.leader().replica.propose(command(2, "next")));
      assertThat(next.index()).isGreaterThan(kept.index());
      assertThat(again.fatal).isEmpty();
    }
  }

  @Test
  void aLogThatIsWholeIsLeftAlone() throws IOException {
    for (byte[] log : List.of(whole, padded(whole))) {
      writeUnsynced(log);

      TornTail.cut(data, bounds.size());

      assertThat(Files.readAllBytes(segment)).isEqualTo(log);
    }
  }

  @Test
  void whatAKilledProcessLeftInMemoryIsOnDiskBeforeRatisReadsIt() throws IOException {
    Set<String> failed = new HashSet<>();

    int runs =
        new EachFailure(Files.createDirectory(folder.resolve("each")))
            .of((real, failing, failure) -> {
              Path current = Files.createDirectories(real.resolve("raft/group/current"));
              Files.write(current.resolve("log_inprogress_0"), whole);
              boolean isDone = true;
              try {
                TornTail.cut(failing, NOTHING_APPLIED);
              } catch (IOException _) {
                isDone = false;
              }
              assertThat(isDone).isEqualTo(!failure.isReached());
              if (failure.isReached()) {
                failed.add(failure.toString());
              }
            });

    assertThat(runs).isPositive();
    assertThat(failed).as("the segment, and its folder").contains("FORCE 1 ONCE", "FORCE 2 ONCE");
  }

  @Test
  void aWrongBitBehindTheLengthIsNotTakenForATornEntryEvenAmongZeros() throws IOException {
    Random random = new Random(11);
    for (int i = 0; i < 200; i++) {
      int entry = random.nextInt(bounds.size() - 1);
      int at = random.nextInt(bounds.get(entry) + MAX_LENGTH, bounds.get(entry + 1));
      mustRefuseFlipped(at, 1 << random.nextInt(Byte.SIZE));
    }
  }

  @Test
  void noWrongBitOfALengthIsTakenForATornEntry() throws IOException {
    for (int start : bounds.subList(0, bounds.size() - 1)) {
      mustRefuseEachBit(start, start + MAX_LENGTH);
    }
  }

  @Test
  void noWrongBitOfAChecksumIsTakenForATornEntry() throws IOException {
    for (int end : bounds.subList(1, bounds.size())) {
      mustRefuseEachBit(end - Integer.BYTES, end);
    }
  }

  @Test
  void aWrongByteIsRejectedWhereNoSectorIsBlank() throws IOException {
    mustRefuseFlipped(bounds.getLast() - SECTOR, 0xff);
  }

  @Test
  void aSectorThatWasNotWrittenIsTornThoughItWouldHaveHadOneBitOnly() throws IOException {
    int lone = new String(whole, ISO_8859_1).indexOf(SPARSE) + SPARSE.indexOf(1);
    int start = bounds.stream().filter(bound -> bound < lone).toList().getLast();

    mustCutAt(start, lone, lone + 1);
  }

  @Test
  void anEntryThatWasAppliedIsNeverTruncated() throws IOException {
    int torn = bounds.size() - 2;
    byte[] crashed = padded(whole);
    Arrays.fill(crashed, nextSector(bounds.get(torn)), bounds.getLast(), (byte) 0);
    writeUnsynced(crashed);

    assertThatThrownBy(() -> TornTail.cut(data, torn)).isInstanceOf(TrivetException.class);
    assertThat(Files.readAllBytes(segment)).isEqualTo(crashed);

    TornTail.cut(data, torn - 1);
    assertThat(Files.size(segment)).isEqualTo((int) bounds.get(torn));
  }

  /** Some bytes were not written: what begins at the entry's start must go, and nothing else. */
  private void mustCutAt(int start, int from, int to) throws IOException {
    byte[] crashed = padded(whole);
    Arrays.fill(crashed, from, to, (byte) 0);
    if (Arrays.equals(crashed, padded(whole))) {
      return;
    }
    writeUnsynced(crashed);

    TornTail.cut(data, NOTHING_APPLIED);

    assertThat(Files.readAllBytes(segment))
        .as("bytes %d to %d of the entry at %d", from, to, start)
        .isEqualTo(Arrays.copyOf(whole, start));
  }

  private void mustRefuseEachBit(int from, int to) throws IOException {
    for (int at = from; at < to; at++) {
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        mustRefuseFlipped(at, 1 << bit);
      }
    }
  }

  private void mustRefuseFlipped(int at, int bits) throws IOException {
    byte[] damaged = padded(whole);
    damaged[at] ^= (byte) bits;
    if (damaged[at] == 0) {
      // It may have been the last bit of its sector: that is what a crash leaves, too.
      return;
    }
    writeUnsynced(damaged);

    assertThatThrownBy(() -> TornTail.cut(data, NOTHING_APPLIED), "bits %x at %d", bits, at)
        .isInstanceOfSatisfying(
            TrivetException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.DATA_CORRUPT))
        .hasMessageContaining("trivet cluster add");
    assertThat(Files.readAllBytes(segment)).isEqualTo(damaged);
  }

  /** Replaces the segment, as if none of its fsyncs had returned. */
  private void writeUnsynced(byte[] log) throws IOException {
    Files.write(segment, log);
    Files.deleteIfExists(segment.resolveSibling(MarkFiles.NAME));
  }

  private static Path openSegment(Path data) throws IOException {
    try (var files = Files.list(RaftFiles.logs(data).getFirst())) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log_inprogress"))
          .findFirst()
          .orElseThrow();
    }
  }

  private static Command command(int number, String content) {
    return Command.newBuilder()
        .setCreateVolume(CreateVolume.newBuilder().setName("v" + number + content))
        .build();
  }

  private static byte[] padded(byte[] log) {
    return Arrays.copyOf(log, log.length + PADDING);
  }

  private static int nextSector(int position) {
    return (position / SECTOR + 1) * SECTOR;
  }

  /** An entry is a varint length, so many bytes, and four of checksum. */
  private static List<Integer> bounds(byte[] log) {
    List<Integer> bounds = new ArrayList<>(List.of(HEADER));
    int at = HEADER;
    while (at < log.length) {
      int length = 0;
      int shift = 0;
      int next;
      do {
        next = log[at++];
        length |= (next & 0x7f) << shift;
        shift += 7;
      } while ((next & 0x80) != 0);
      at += length + 4;
      bounds.add(at);
    }
    assertThat(at).isEqualTo(log.length);
    return bounds;
  }
}
