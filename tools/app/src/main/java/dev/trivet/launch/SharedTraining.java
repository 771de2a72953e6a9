package dev.trivet.launch;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.mount.VolumeMount;
import dev.trivet.mount.kernel.SimulatedKernel;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.sharing.LockRange;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/**
 * The load of a web application's replicas on a shared volume, for the AOT training run. Two mounts
 * update a session's file under a lock. A third serves a simulated kernel, which reads that file
 * and makes small ones.
 */
final class SharedTraining {
  private static final String SESSION = "session";
  private static final int SESSION_BYTES = 512;
  private static final int O_RDWR = 2;

  private static final ProcessLock LOCK =
      new ProcessLock(
          1,
          1,
          0,
          LockRange.newBuilder()
              .setEnd(Long.MAX_VALUE)
              .setIsExclusive(true)
              .setIsFlock(true)
              .build());

  private record Replica(VolumeSession session, VolumeFiles files) implements AutoCloseable {
    static Replica mount(TrivetClient client, String volume) {
      VolumeSession session =
          VolumeSession.openOrJoin(
              client.channel(), volume, "training", VolumeSession.TIME_TO_LIVE, System::nanoTime);
      try {
        MountState.Settings settings = MountState.Settings.of(WriteMemory.ofHeap());
        return new Replica(session, VolumeFiles.open(session, settings, FrontEnd.NONE));
      } catch (RuntimeException e) {
        session.close();
        throw e;
      }
    }

    /** Increments the number at the start of the session's file. */
    void update() throws InterruptedException {
      MakeNode.Builder node = MakeNode.newBuilder().setParent(InodeRules.ROOT).setMode(0100644);
      long inode =
          files
              .create(node.setName(ByteString.copyFromUtf8(SESSION)).build(), new OpenFlags(O_RDWR))
              .getInode();
      var _ = files.locks().lock(inode, LOCK, session::isOver);
      ByteBuffer content = ByteBuffer.allocate(SESSION_BYTES);
      files.read(inode, 0, content);
      var _ = files.write(inode, 0, content.clear().putLong(0, content.getLong(0) + 1), true);
      files.flush(inode, Futures::join);
      files.locks().closing(inode, LOCK.handle());
      files.locks().released(inode, LOCK.handle());
      files.close(inode);
    }

    @Override
    public void close() {
      session.close();
      files.close();
    }
  }

  private SharedTraining() {}

  /**
   * Uses an empty, shared volume, and leaves the file "session" in it. Each kind of request is made
   * at least once. Call it on a platform thread.
   *
   * @return the number of updates, with which that file begins
   */
  static long run(TrivetClient client, String volume, Duration duration) throws IOException {
    try (Replica one = Replica.mount(client, volume);
        Replica other = Replica.mount(client, volume)) {
      return VolumeMount.simulate(
          client, volume, kernel -> serve(kernel, List.of(one, other), duration));
    }
  }

  private static long serve(SimulatedKernel kernel, List<Replica> replicas, Duration duration)
      throws IOException {
    long began = System.nanoTime();
    long updates = 0;
    do {
      for (Replica replica : replicas) {
        try {
          replica.update();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("interrupted while waiting for a lock");
        }
        updates++;
        view(kernel);
      }
      SimulatedKernel.Handle draft = kernel.create("draft");
      kernel.write(draft, 0, SESSION_BYTES);
      kernel.release(draft);
      kernel.list();
      kernel.unlink("draft");
    } while (System.nanoTime() - began < duration.toNanos());
    return updates;
  }

  private static void view(SimulatedKernel kernel) throws IOException {
    SimulatedKernel.Handle file = kernel.open(SESSION);
    kernel.stat(file);
    kernel.read(file, 0, SESSION_BYTES);
    kernel.release(file);
  }
}
