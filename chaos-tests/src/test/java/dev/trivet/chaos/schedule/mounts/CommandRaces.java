package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Run;
import dev.trivet.chaos.schedule.mounts.MemorySession.Protocol;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Three threads of one mount need commits at once, on a connection that breaks now and then. */
final class CommandRaces {
  private static final String LOG = "log";
  private static final int NAMES = 2;

  private CommandRaces() {}

  /**
   * All threads, and one on another mount, try to create the same names, so the cluster rejects
   * some commands. Each name has one creator, and each append is applied once.
   */
  static void mutationsInFlight(World world) throws InterruptedException {
    long log = world.existingFile(LOG);
    List<Mount> mounts = world.mounts(List.of(Protocol.FRAMES, Protocol.FRAMES));
    Mount busy = mounts.getFirst();
    Queue<Integer> created = new ConcurrentLinkedQueue<>();
    world.startFaults();

    world.race(
        changing(busy, 1, created),
        changing(busy, 2, created),
        changing(busy, 3, created),
        changing(mounts.getLast(), 4, created));

    mounts.forEach(Mount::unmount);
    assertThat(created).as("the names that were created").containsExactlyInAnyOrder(0, 1);
    assertThat(world.committed(log).array())
        .as("the appended bytes")
        .containsExactlyInAnyOrder(1, 1, 2, 2, 3, 3, 4, 4);
  }

  private static Run.Actor changing(Mount mount, int thread, Queue<Integer> created) {
    return () -> {
      long log = mount.open(LOG);
      for (int name = 0; name < NAMES; name++) {
        try {
          mount.files.make(Mount.fileNamed("name-" + name).toBuilder().setMode(040755).build());
          created.add(name);
        } catch (TrivetException e) {
          assertThat(e.code()).isEqualTo(ErrorCode.ENTRY_EXISTS);
        }
        assertThat(mount.files.append(log, ByteBuffer.wrap(new byte[] {(byte) thread}))).isOne();
      }
      mount.close(log);
    };
  }
}
