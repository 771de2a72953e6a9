package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Run;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Each of two mounts writes a file, while the feed brings the other's changes to its cache. */
final class FeedRaces {
  static final String OVERTAKEN = "a change of the other mount between an open and a close";

  private static final List<String> FILES = List.of("first", "second");
  private static final int RECORDS = 3;

  private FeedRaces() {}

  /** An open sees what any close before it has written, whatever the cache was doing. */
  static void feedAgainstWrite(World world) throws InterruptedException {
    List<Long> inodes = FILES.stream().map(world::existingFile).toList();
    List<Mount> mounts = world.mounts(2);
    Records records = Records.chosenBy(world.random);
    AtomicIntegerArray closed = new AtomicIntegerArray(2);

    world.race(
        writing(world, mounts.get(0), 0, records, closed),
        writing(world, mounts.get(1), 1, records, closed));

    mounts.forEach(Mount::unmount);
    for (long inode : inodes) {
      assertThat(records.countIn(world.committed(inode))).as("stored records").isEqualTo(RECORDS);
    }
  }

  private static Run.Actor writing(
      World world, Mount mount, int own, Records records, AtomicIntegerArray closed) {
    return () -> {
      for (int number = 1; number <= RECORDS; number++) {
        long inode = mount.open(FILES.get(own));
        long position = mount.files.sharing().position();
        records.write(mount, inode, number);
        mount.close(inode);
        closed.set(own, number);
        world.reachIf(mount.files.sharing().position() > position + 1, OVERTAKEN);
        int least = closed.get(1 - own);
        assertThat(records.countIn(mount.read(FILES.get(1 - own))))
            .as("the records of the other mount")
            .isGreaterThanOrEqualTo(least);
      }
    };
  }
}
