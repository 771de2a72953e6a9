package org.apache.ratis.server.impl;

import dev.trivet.ratis.ReplacesCall;
import dev.trivet.ratis.StorageHooks;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.StateMachine;
import org.jspecify.annotations.NullMarked;

/**
 * Takes a snapshot's configuration only when that snapshot is installed, and in the same step.
 *
 * <p>Ratis takes the configuration of every chunk, also of one that it has rejected, outside the
 * server's lock, and forgets all later ones. So a deposed leader could replace the members. It also
 * keeps the configurations of the log that the snapshot replaces, which may never have been
 * committed.
 */
@NullMarked
final class SnapshotMembers {
  private SnapshotMembers() {}

  @ReplacesCall(
      in = "SnapshotInstallationHandler#installSnapshotImpl",
      of = "hasLastRaftConfigurationLogEntryProto")
  static boolean skipLateUpdate(InstallSnapshotRequestProto request) {
    return false;
  }

  @ReplacesCall(in = "SnapshotInstallationHandler#checkAndInstallSnapshot", of = "pause")
  static void storeAndPause(
      StateMachine stateMachine,
      SnapshotInstallationHandler handler,
      InstallSnapshotRequestProto request)
      throws IOException {
    StorageHooks.of(stateMachine)
        .beforeInstallation(
            request.getSnapshotChunk().getRequestId(),
            request.getLastRaftConfigurationLogEntryProto());
    stateMachine.pause();
  }

  @ReplacesCall(
      in = "SnapshotInstallationHandler#checkAndInstallSnapshot",
      of = "reloadStateMachine")
  static void recordAndReload(
      ServerState state,
      TermIndex snapshot,
      SnapshotInstallationHandler handler,
      InstallSnapshotRequestProto request)
      throws IOException {
    LogEntryProto members = request.getLastRaftConfigurationLogEntryProto();
    StorageHooks.of(Snapshots.server(handler).getStateMachine()).afterInstallation(members);
    Configurations.replace(state, 0, Math.max(snapshot.getIndex(), members.getIndex()), members);
    state.reloadStateMachine(snapshot);
  }
}
