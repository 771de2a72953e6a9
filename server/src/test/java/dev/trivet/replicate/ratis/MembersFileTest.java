package dev.trivet.replicate.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.replicate.server.Storages;
import dev.trivet.store.Directories;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MembersFileTest {

  @Test
  void ratisLeavesTheFileToTheNode(@TempDir Path directory) throws Exception {
    try (RaftStorage opened = Storages.open(directory.resolve("group"))) {
      RaftStorageImpl storage = (RaftStorageImpl) opened;
      var _ = new MembersFile(opened, Directories::sync).store(change(15, 3), 1);

      storage.writeRaftConfiguration(change(10, 9));

      assertThat(storage.readRaftConfiguration().getLogEntryIndex()).isEqualTo(15);
    }
  }

  @Test
  void aChangeThatCameWithASnapshotGivesWayToThatOfALaterLeader(@TempDir Path directory)
      throws Exception {
    try (RaftStorage opened = Storages.open(directory.resolve("group"))) {
      MembersFile file = new MembersFile(opened, Directories::sync);
      var _ = file.store(change(20, 4), 8);

      var _ = file.store(change(15, 3).toBuilder().setTerm(9).build(), 9);

      assertThat(((RaftStorageImpl) opened).readRaftConfiguration().getLogEntryIndex())
          .isEqualTo(15);
    }
  }

  @Test
  void whatIsReplayedAfterAStartDoesNotBringOldMembersBack(@TempDir Path directory)
      throws Exception {
    try (RaftStorage opened = Storages.open(directory.resolve("group"))) {
      var _ =
          new MembersFile(opened, Directories::sync)
              .store(change(100, 3).toBuilder().setTerm(2).build(), 2);

      var newest =
          new MembersFile(opened, Directories::sync)
              .store(change(1, 1).toBuilder().setTerm(1).build(), 2);

      assertThat(newest.getPeersCount()).isEqualTo(3);
      assertThat(((RaftStorageImpl) opened).readRaftConfiguration().getLogEntryIndex())
          .isEqualTo(100);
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
