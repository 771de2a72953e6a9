package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Run;
import java.util.List;

/** Fsyncs on the replicated journal, while its entries are committed in other ways. */
final class JournalRaces {
  static final String REPLICATED = "an fsync that only the holders have";

  private static final int RECORDS = 3;

  /** A journal is opened after eight. */
  private static final int WARM_UP_SYNCS = 9;

  private JournalRaces() {}

  /**
   * What an fsync has confirmed survives the loss of the mount and a holder at that moment. Two
   * threads sync, a third forces checkpoints, and sometimes the leader seals and replays.
   */
  static void fsyncAgainstCheckpoint(World world) throws InterruptedException {
    Mount mount = world.mounts(1 + world.random.nextInt(2)).getFirst();
    Records records = Records.chosenBy(world.random);
    List<Long> inodes = List.of(mount.create("first"), mount.create("second"));
    for (int i = 0; i < WARM_UP_SYNCS; i++) {
      new Records(1).write(mount, inodes.getFirst(), 1);
      mount.files.sync(inodes.getFirst());
    }
    // The links to the holders are made in the background.
    World.pause(1);

    world.race(
        syncing(world, mount, inodes.get(0), records),
        syncing(world, mount, inodes.get(1), records),
        () -> {
          for (int i = 0; i < 2; i++) {
            World.pause(world.random.nextInt(3));
            mount.state.changes().drain();
          }
        },
        () -> {
          if (world.random.nextBoolean()) {
            World.pause(world.random.nextInt(6));
            world.sealJournals();
            World.pause(world.random.nextInt(2));
            world.closeSealedJournals();
          }
        });

    mount.unmount();
    for (long inode : inodes) {
      assertThat(records.countIn(world.committed(inode))).as("stored records").isEqualTo(RECORDS);
    }
  }

  private static Run.Actor syncing(World world, Mount mount, long inode, Records records) {
    return () -> {
      for (int number = 1; number <= RECORDS; number++) {
        records.write(mount, inode, number);
        mount.files.sync(inode);
        assertThat(records.countIn(world.durable(inode))).as("durable records").isEqualTo(number);
        world.reachIf(world.committed(inode).limit() < number * records.recordBytes(), REPLICATED);
        assertThat(records.countIn(mount.read(inode))).as("readable records").isEqualTo(number);
      }
      mount.close(inode);
    };
  }
}
