package dev.trivet.replicate.ratis;

import static dev.trivet.ratis.SegmentLayout.MARK_BYTES;
import static dev.trivet.ratis.SegmentLayout.MARK_POSITION;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The log of a running node as a power cut leaves it: the open segment has its mark, and the file
 * {@code synced} still has the index of its last fsync, which is long ago.
 */
@Tag("slow")
final class SegmentMarkTest {
  private static final int SECTOR = 512;
  private static final long NOTHING_APPLIED = -1;

  @TempDir Path directory;
  private Cluster cluster;
  private Node node;
  private Path data;
  private Path log;
  private Path segment;

  // What the running node had written.
  private byte[] entries;
  private byte[] mark;
  private byte[] oldFile;
  private long last;

  @BeforeEach
  void write() throws Exception {
    cluster = Cluster.of(1, directory, Cluster.PACE);
    node = cluster.leader();
    data = cluster.folderOf(node.self);
    log = RaftFiles.logs(data).getFirst();
    propose(1);
    segment = Segment.in(log).getLast().file();
    assertThat(Files.size(segment)).as("below feature level 11").isLessThan(MARK_POSITION);
    assertThat(log.resolve(MarkFiles.NAME)).as("as 0.7.0 reads it").hasSize(MARK_BYTES);
    var _ = Cluster.get(node.replica.propose(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8)));
    propose(2);
    oldFile = Files.readAllBytes(log.resolve(MarkFiles.NAME));
    for (int i = 3; i < 15; i++) {
      propose(i);
    }
    try (InputStream bytes = Files.newInputStream(segment)) {
      bytes.skipNBytes(MARK_POSITION);
      mark = bytes.readAllBytes();
    }
    cluster.stop(node);
    entries = Files.readAllBytes(segment);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void aNodeThatStopsMovesTheMarkIntoTheFile() throws IOException {
    assertThat((long) entries.length).isLessThan(MARK_POSITION);
    assertThat(MarkFiles.collect(log)).isEqualTo(last);
  }

  @Test
  void theNodeStartsAndContinuesAfterThePowerCut() throws Exception {
    cutPower();
    long before = last;

    for (int start = 0; start < 2; start++) {
      node = cluster.start(node.self);
      var _ = cluster.leader();
      propose(100 + start);
      cluster.stop(node);
    }

    assertThat(last).isGreaterThan(before);
    assertThat(node.fatal).isEmpty();
  }

  @Test
  void everyBlankSectorIsNoticedAtEveryStart() throws IOException {
    assertThat(entries.length).isGreaterThan(50 * SECTOR);
    for (int from = 0; from < entries.length; from += SECTOR) {
      byte[] sector = Arrays.copyOfRange(entries, from, from + SECTOR);
      if (!Arrays.equals(sector, new byte[SECTOR])) {
        cutPower();
        overwrite(from, new byte[SECTOR]);

        requireRejection();
        requireRejection();
      }
    }
  }

  @Test
  void aSegmentThatIsShortenedBlankOrMissingIsNoticed() throws IOException {
    cutPower();
    try (FileChannel file = FileChannel.open(segment, WRITE)) {
      file.truncate(entries.length - 3 * SECTOR);
    }
    requireRejection();

    cutPower();
    overwrite(entries.length - 3 * SECTOR, new byte[3 * SECTOR]);
    overwrite(MARK_POSITION, new byte[MARK_BYTES]);
    requireRejection();

    cutPower();
    Files.delete(segment);
    requireRejection();
  }

  @Test
  void aTornEntryAfterTheMarkNeedsNoOperator() throws IOException {
    cutPower();
    overwrite(entries.length - 3 * SECTOR, new byte[SECTOR * 3]);
    overwrite(MARK_POSITION, MarkFiles.encode(last - 1).array());

    TornTail.cut(data, NOTHING_APPLIED);

    assertThat(Segment.in(log).getLast().readEnd().index()).isEqualTo(last - 1);
    assertThat(MarkFiles.read(log)).isEqualTo(last - 1);
  }

  /** A recovery reads the log without changing it. */
  @Test
  void ratisReadsASegmentThatStillHasItsMark() throws IOException {
    cutPower();

    assertThat(Segment.in(log).getLast().readEnd().index()).isEqualTo(last);
  }

  private void cutPower() throws IOException {
    Files.write(segment, entries);
    overwrite(MARK_POSITION, mark);
    Files.write(log.resolve(MarkFiles.NAME), oldFile);
  }

  private void overwrite(long position, byte[] bytes) throws IOException {
    try (FileChannel file = FileChannel.open(segment, WRITE)) {
      MarkFiles.write(file, position, ByteBuffer.wrap(bytes));
    }
  }

  private void requireRejection() {
    assertThatThrownBy(() -> TornTail.cut(data, NOTHING_APPLIED))
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_CORRUPT));
  }

  private void propose(int number) throws Exception {
    CreateVolume.Builder volume = CreateVolume.newBuilder().setName(number + "x".repeat(2_500));
    Command command = Command.newBuilder().setCreateVolume(volume).build();
    last = Cluster.get(node.replica.propose(command)).index();
  }
}
