package dev.trivet.replicate.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.failing.EachFailure;
import dev.trivet.replicate.log.DurableVotes;
import dev.trivet.replicate.server.Storages;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node does not continue with a vote or term other than the one that it has sent to its peers.
 */
final class HardStateFileTest {
  private static final RaftPeerId SELF = RaftPeerId.valueOf("n0@0000000000000001");
  private static final RaftPeerId OTHER = RaftPeerId.valueOf("n1@00000000000000af");
  private static final long TERM = 17;
  private static final int SLOT_BYTES = 4096;

  @TempDir Path folder;
  private RaftStorage storage;
  private DurableVotes votes;
  private Path file;
  private boolean isDiskGone;

  @BeforeEach
  void voteForAnother() throws IOException {
    storage = Storages.open(folder.resolve("raft/group"));
    votes = DurableVotes.open(storage, _ -> {}, this::force);
    vote(TERM, OTHER);
    sync();
    file = storage.getStorageDir().getCurrentDir().toPath().resolve(RaftFiles.VOTE);
  }

  @AfterEach
  void close() throws IOException {
    storage.close();
  }

  @Test
  void anyFlippedBitInASentVoteIsDetected() throws IOException {
    byte[] right = Files.readAllBytes(file);
    int refused = 0;

    for (int bit = 0; bit < right.length * Byte.SIZE; bit++) {
      byte[] wrong = right.clone();
      wrong[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      Files.write(file, wrong);
      try {
        HardStateFile.check(folder);
        assertThat(isHarmless(Files.readAllBytes(file))).as("bit %d", bit).isTrue();
      } catch (TrivetException e) {
        assertThat(e.code()).isEqualTo(ErrorCode.DATA_CORRUPT);
        refused++;
      }
    }

    assertThat(refused).isGreaterThan(OTHER.toString().length() * Byte.SIZE);
  }

  @Test
  void aFileEmptiedByAFailedWriteGetsTheSentVoteBack() throws IOException {
    Files.write(file, new byte[0]);

    HardStateFile.check(folder);

    assertToldIsBack();
  }

  @Test
  void aFileEmptiedByAFailedWriteAtTheFirstStartIsReinitialized() throws IOException {
    Path group = folder.resolve("raft/unborn");
    Storages.open(group).close();
    Path born = group.resolve("current").resolve(RaftFiles.VOTE);
    Files.write(born, new byte[0]);

    HardStateFile.check(folder);

    try (RaftStorage begun = Storages.open(group)) {
      assertThat(begun.getMetadataFile().getMetadata().getTerm()).isZero();
    }
  }

  @Test
  void anUnreadableFileWithALogAndWithoutACopyIsLeftUnchanged() throws IOException {
    Path group = folder.resolve("raft/old");
    Storages.open(group).close();
    Path current = group.resolve("current");
    Files.write(current.resolve(RaftFiles.VOTE), new byte[0]);
    Files.write(current.resolve("log_inprogress_0"), new byte[1]);

    HardStateFile.check(folder);

    assertThat(current.resolve(RaftFiles.VOTE)).isEmptyFile();
  }

  @Test
  void aVoteThatDiffersFromTheOneSentInItsTermIsDetected() throws IOException {
    vote(TERM, SELF);

    assertThatThrownBy(() -> HardStateFile.check(folder)).hasMessageContaining(OTHER.toString());
  }

  @Test
  void aFileRolledBackByAPowerLossGetsTheLaterVoteBack() throws IOException {
    for (RaftStorageMetadata old :
        List.of(
            RaftStorageMetadata.valueOf(TERM - 1, SELF), RaftStorageMetadata.valueOf(TERM, null))) {
      storage.getMetadataFile().persist(old);

      HardStateFile.check(folder);

      assertToldIsBack();
    }
  }

  @Test
  void aVoteThatWasNotSentBeforeACrashIsNotDamage() throws IOException {
    vote(TERM + 1, SELF);

    assertThatCode(() -> HardStateFile.check(folder)).doesNotThrowAnyException();
  }

  @Test
  void aCopyWithoutOneWholeSlotIsNoticed() throws IOException {
    flip(SLOT_BYTES + 20);
    HardStateFile.check(folder);
    flip(20);

    assertThatThrownBy(() -> HardStateFile.check(folder)).hasMessageContaining("checksums");
  }

  @Test
  void aSlotThatACrashLeftHalfWrittenTakesNothingBack() throws IOException {
    isDiskGone = true;
    vote(TERM + 1, SELF);
    assertThatThrownBy(this::sync).isInstanceOf(IOException.class);
    flip(SLOT_BYTES + 20);
    Files.write(file, new byte[0]);

    HardStateFile.check(folder);

    assertToldIsBack();
  }

  @Test
  void anUnsyncedVoteIsNeverSentAndItsSlotIsReused() throws IOException {
    vote(TERM + 1, OTHER);
    isDiskGone = true;

    assertThatThrownBy(this::sync).isInstanceOf(IOException.class);
    assertThatThrownBy(this::sync).isInstanceOf(IOException.class);

    isDiskGone = false;
    assertThatCode(this::sync).doesNotThrowAnyException();
    flip(SLOT_BYTES + 20);
    Files.write(file, new byte[0]);
    HardStateFile.check(folder);
    assertToldIsBack();
  }

  @Test
  void aSentVoteSurvivesAnyFailure() throws IOException {
    Path current = storage.getStorageDir().getCurrentDir().toPath();
    RaftStorageMetadata next = RaftStorageMetadata.valueOf(TERM + 1, SELF);
    vote(TERM + 1, SELF);
    byte[] written = Files.readAllBytes(file);

    int runs =
        new EachFailure(Files.createDirectory(folder.resolve("each")))
            .of((real, failing, _) -> {
              Path place = Files.createDirectories(real.resolve("raft/group/current"));
              Files.copy(current.resolve(HardStateFile.NAME), place.resolve(HardStateFile.NAME));
              // Ratis's own was written before.
              Files.write(place.resolve(RaftFiles.VOTE), written);
              boolean isTold = isDone(() -> write(failing, next));

              HardStateFile.check(real);
              assertThat(Files.readAllBytes(place.resolve(RaftFiles.VOTE))).isEqualTo(written);
              // What the copy is for, should Ratis's file be lost now.
              Files.write(place.resolve(RaftFiles.VOTE), new byte[0]);
              var _ = isDone(() -> HardStateFile.check(failing));
              HardStateFile.check(real);
              Properties read = properties(Files.readAllBytes(place.resolve(RaftFiles.VOTE)));
              assertThat(read.getProperty("term"))
                  .isIn(Long.toString(isTold ? TERM + 1 : TERM), Long.toString(TERM + 1));
            });

    assertThat(runs).isPositive();
  }

  private static void write(Path data, RaftStorageMetadata told) throws IOException {
    var _ =
        HardStateFile.open(
            data.resolve("raft/group/current"), told, written -> written.force(false));
  }

  private void force(FileChannel written) throws IOException {
    if (isDiskGone) {
      throw new IOException("the disk is gone");
    }
    written.force(false);
  }

  private void flip(int at) throws IOException {
    Path copy = file.resolveSibling(HardStateFile.NAME);
    byte[] bytes = Files.readAllBytes(copy);
    bytes[at] ^= 1;
    Files.write(copy, bytes);
  }

  private void assertToldIsBack() throws IOException {
    Properties read = properties(Files.readAllBytes(file));
    assertThat(read.getProperty("term")).isEqualTo(Long.toString(TERM));
    assertThat(read.getProperty("votedFor")).isEqualTo(OTHER.toString());
  }

  private interface Work {
    void run() throws IOException;
  }

  private static boolean isDone(Work work) {
    try {
      work.run();
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** No vote was sent in a higher term, and a comment in the file has no effect. */
  private static boolean isHarmless(byte[] content) throws IOException {
    Properties read = properties(content);
    long term = Long.parseLong(read.getProperty("term"));
    return term > TERM || (term == TERM && OTHER.toString().equals(read.getProperty("votedFor")));
  }

  private static Properties properties(byte[] content) throws IOException {
    Properties read = new Properties();
    read.load(new ByteArrayInputStream(content));
    return read;
  }

  private void sync() throws IOException {
    votes.write(storage.getMetadataFile().getMetadata());
  }

  private void vote(long term, RaftPeerId candidate) throws IOException {
    storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(term, candidate));
  }
}
