package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.NullMarked;

/**
 * Puts a received snapshot in place only while the apply thread neither writes nor loads one.
 *
 * <p>After writing its own, that thread commits up to the newest snapshot in the directory. If that
 * is the received one, it applies entries of the old log that were never committed. And if a second
 * snapshot arrives while it loads the first, it never loads the second.
 */
@NullMarked
final class SnapshotSwap {
  private SnapshotSwap() {}

  @Replaces("SnapshotInstallationHandler#checkAndInstallSnapshot")
  static CompletableFuture<InstallSnapshotReplyProto> installAlone(
      SnapshotInstallationHandler handler, InstallSnapshotRequestProto request, RaftPeerId leader)
      throws IOException {
    if (!request.getSnapshotChunk().getDone()) {
      return install(handler, request, leader);
    }
    StateMachineUpdater updater = Snapshots.server(handler).getState().getStateMachineUpdater();
    synchronized (updater) {
      if (stateOf(updater) != StateMachineUpdater.State.RUNNING) {
        throw new IOException("the previous snapshot is not loaded yet");
      }
      return install(handler, request, leader);
    }
  }

  @Replaces("StateMachineUpdater#takeSnapshot")
  static void takeAlone(StateMachineUpdater updater, CompletableFuture<?> applied)
      throws ExecutionException, InterruptedException {
    synchronized (updater) {
      take(updater, applied);
    }
  }

  @Accesses("SnapshotInstallationHandler#checkAndInstallSnapshot")
  private static native CompletableFuture<InstallSnapshotReplyProto> install(
      SnapshotInstallationHandler handler, InstallSnapshotRequestProto request, RaftPeerId leader)
      throws IOException;

  @Accesses("StateMachineUpdater#takeSnapshot")
  private static native void take(StateMachineUpdater updater, CompletableFuture<?> applied)
      throws ExecutionException, InterruptedException;

  @Accesses("StateMachineUpdater#state")
  private static native StateMachineUpdater.State stateOf(StateMachineUpdater updater);
}
