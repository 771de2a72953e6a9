package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Run;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Programs on two mounts extend a file under a lock, without an fsync or a close. */
final class LockRaces {
  static final String WRITTEN_BACK = "an unlock during a write-back";

  private static final String FILE = "file";
  private static final int TURNS = 2;

  private final World world;
  private final Records records;
  private final AtomicInteger holders = new AtomicInteger();
  private final AtomicInteger written = new AtomicInteger();

  private LockRaces(World world) {
    this.world = world;
    this.records = Records.chosenBy(world.random);
  }

  /**
   * One program has the lock at a time, and sees what all earlier ones wrote. The file is delegated
   * at first in half of the runs. The periodic write-back runs just before or during some unlocks.
   */
  static void unlockAgainstWriteBack(World world) throws InterruptedException {
    new LockRaces(world).play();
  }

  private void play() throws InterruptedException {
    if (world.random.nextBoolean()) {
      world.existingFile(FILE);
    }
    List<Mount> mounts = world.mounts(2);
    long inode = mounts.getFirst().create(FILE);

    world.race(locking(mounts.get(0), 1), locking(mounts.get(0), 2), locking(mounts.get(1), 3));

    mounts.forEach(Mount::unmount);
    assertThat(records.countIn(world.committed(inode))).as("stored records").isEqualTo(3 * TURNS);
  }

  private Run.Actor locking(Mount mount, long owner) {
    return () -> {
      long inode = mount.open(FILE);
      for (int turn = 0; turn < TURNS; turn++) {
        mount.lock(inode, owner);
        assertThat(holders.incrementAndGet()).as("the holders of the lock").isOne();
        ByteBuffer content = mount.read(inode);
        assertThat(records.countIn(content))
            .as("the records under a lock")
            .isEqualTo(written.get());
        records.write(mount, inode, written.incrementAndGet());
        Thread writeBack = Thread.ofPlatform().name("write-back").start(() -> writeBack(mount));
        holders.decrementAndGet();
        mount.unlock(inode, owner);
        writeBack.join();
      }
      mount.close(inode);
    };
  }

  /** Two rounds of each timer, after which a write is due. */
  private void writeBack(Mount mount) {
    for (int round = 0; round < 2; round++) {
      mount.files.openFiles().proposeDue();
      world.reachIf(round == 1 && mount.files.uncommittedBytes() > 0, WRITTEN_BACK);
      mount.files.openFiles().writeBackOld();
    }
  }
}
