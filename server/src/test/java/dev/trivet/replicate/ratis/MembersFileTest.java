package dev.trivet.replicate.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.replicate.server.Storages;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MembersFileTest {
  private static final int ROUNDS = 200;

  @Test
  void theNewestMembersAreReadWhicheverOfTwoChangesWasWrittenLast(@TempDir Path folder)
      throws Exception {
    try (RaftStorage opened = Storages.open(folder.resolve("group"))) {
      RaftStorageImpl storage = (RaftStorageImpl) opened;
      MembersFile file = new MembersFile(opened, Directories::sync);
      CyclicBarrier start = new CyclicBarrier(2);
      for (int round = 1; round <= ROUNDS; round++) {
        LogEntryProto applied = change(10L * round, 9);
        LogEntryProto arriving = change(10L * round + 5, 3);
        List.of(applied, arriving).stream()
            .map(change -> CompletableFuture.runAsync(() -> write(storage, file, change, start)))
            .toList()
            .forEach(CompletableFuture::join);

        RaftConfiguration read = storage.readRaftConfiguration();
        assertThat(read).as("round %d", round).isNotNull();
        assertThat(read.getLogEntryIndex()).as("round %d", round).isEqualTo(arriving.getIndex());
        assertThat(read.getCurrentPeers()).as("round %d", round).hasSize(3);
      }
    }
  }

  @Test
  void aChangeThatCameWithASnapshotGivesWayToThatOfALaterLeader(@TempDir Path folder)
      throws Exception {
    try (RaftStorage opened = Storages.open(folder.resolve("group"))) {
      RaftStorageImpl storage = (RaftStorageImpl) opened;
      MembersFile file = new MembersFile(opened, Directories::sync);
      opened.getMetadataFile().persist(RaftStorageMetadata.valueOf(8, RaftPeerId.valueOf("n1")));
      LogEntryProto neverCommitted = change(20, 4);
      storage.writeRaftConfiguration(neverCommitted);
      var _ = file.settle(0, 20, neverCommitted.getConfigurationEntry());

      LogEntryProto ofNextLeader = change(15, 3).toBuilder().setTerm(9).build();
      storage.writeRaftConfiguration(ofNextLeader);
      var _ = file.settle(9, 15, ofNextLeader.getConfigurationEntry());

      assertThat(storage.readRaftConfiguration().getLogEntryIndex()).isEqualTo(15);
    }
  }

  @Test
  void whatIsReplayedAfterAStartDoesNotBringOldMembersBack(@TempDir Path folder) throws Exception {
    try (RaftStorage opened = Storages.open(folder.resolve("group"))) {
      RaftStorageImpl storage = (RaftStorageImpl) opened;
      LogEntryProto three = change(100, 3).toBuilder().setTerm(2).build();
      var _ =
          new MembersFile(opened, Directories::sync).settle(2, 100, three.getConfigurationEntry());

      MembersFile afterStart = new MembersFile(opened, Directories::sync);
      LogEntryProto alone = change(1, 1).toBuilder().setTerm(1).build();
      storage.writeRaftConfiguration(alone);

      assertThat(afterStart.settle(1, 1, alone.getConfigurationEntry()).getPeersCount())
          .isEqualTo(3);
      assertThat(storage.readRaftConfiguration().getLogEntryIndex()).isEqualTo(100);
    }
  }

  /** What Ratis does with a change, and then calls. */
  private static void write(
      RaftStorageImpl storage, MembersFile file, LogEntryProto change, CyclicBarrier start) {
    try {
      var _ = start.await();
      storage.writeRaftConfiguration(change);
      var _ = file.settle(change.getTerm(), change.getIndex(), change.getConfigurationEntry());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException | BrokenBarrierException e) {
      throw new IllegalStateException(e);
    }
  }

  private static LogEntryProto change(long index, int members) {
    List<RaftPeerProto> peers =
        IntStream.range(0, members)
            .mapToObj(number ->
                RaftPeerProto.newBuilder()
                    .setId(ByteString.copyFromUtf8("n" + number))
                    .setAddress("n" + number + ":2380")
                    .build())
            .toList();
    return LogEntryProto.newBuilder()
        .setIndex(index)
        .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(peers))
        .build();
  }
}
