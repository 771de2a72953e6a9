package dev.trivet.files.queue;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.SealAllJournals;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.cluster.FeatureLevel;
import java.util.List;

/** Commands for the one volume of these tests. */
final class ModelCommands {
  static final String VOLUME = "v";
  static final long FIRST_SESSION = 1;
  static final long FILE = 2;
  static final long TTL_MILLIS = 60_000;

  static final Command TAKE_LEADERSHIP =
      Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()).build();
  static final Command EXPIRE =
      Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(100)).build();
  static final Command SEAL_ALL =
      of(JournalCommand.newBuilder().setSealAll(SealAllJournals.getDefaultInstance()).build());
  static final Command SNAPSHOT = snapshot("copy");
  static final Command CLONE =
      Command.newBuilder()
          .setCreateVolume(CreateVolume.newBuilder().setName("clone").setFrom(VOLUME))
          .build();
  static final Command ROLLBACK =
      Command.newBuilder()
          .setVolumeSnapshot(
              SnapshotCommand.newBuilder()
                  .setRollback(RollbackVolume.newBuilder().setVolume(VOLUME).setName("empty")))
          .build();
  static final Command DELETE =
      Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName(VOLUME)).build();

  static final List<Command> SETUP =
      List.of(
          FeatureLevel.raiseTo(FeatureLevel.HIGHEST),
          TAKE_LEADERSHIP,
          Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(VOLUME)).build(),
          openSession(FIRST_SESSION),
          createFile("file"),
          snapshot("empty"));

  private ModelCommands() {}

  static Command of(JournalCommand command) {
    return Command.newBuilder().setJournal(command).build();
  }

  static Command seal(JournalRecord journal) {
    return of(JournalBarrier.seal(journal, /* force= */ false));
  }

  static Command openSession(long id) {
    return Command.newBuilder()
        .setOpenSession(
            OpenSession.newBuilder().setVolume(VOLUME).setSessionId(id).setTtlMillis(TTL_MILLIS))
        .build();
  }

  static Command closeSession(long id) {
    return Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(id)).build();
  }

  static Command createFile(String name) {
    MakeNode.Builder file =
        MakeNode.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name)).setMode(0100644);
    return mutate(List.of(Operation.newBuilder().setMakeNode(file).build()));
  }

  static Command mutate(List<Operation> operations) {
    return Command.newBuilder()
        .setMutateVolume(
            MutateVolume.newBuilder().setSessionId(FIRST_SESSION).addAllOperations(operations))
        .build();
  }

  private static Command snapshot(String name) {
    return Command.newBuilder()
        .setVolumeSnapshot(
            SnapshotCommand.newBuilder()
                .setCreate(CreateSnapshot.newBuilder().addVolumes(VOLUME).setName(name)))
        .build();
  }
}
