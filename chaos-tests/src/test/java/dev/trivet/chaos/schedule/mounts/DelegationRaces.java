package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** A program writes a file while its mount gains or loses the ownership of it. */
final class DelegationRaces {
  static final String RECALLED = "a recall between two writes";
  static final String GRANTED = "a grant between two closes";
  static final String SHARED = "a second mount between two writes";

  private static final String FILE = "file";
  private static final int RECORDS = 6;

  private DelegationRaces() {}

  /** The reader that causes a recall sees every write that the owner had accepted. */
  static void recallAgainstWrite(World world) throws InterruptedException {
    List<Mount> mounts = world.mounts(2);
    Mount owner = mounts.get(0);
    Mount other = mounts.get(1);
    Records records = Records.chosenBy(world.random);
    long inode = owner.create(FILE);
    assertThat(owner.files.owns(inode)).as("a new file is delegated").isTrue();
    Progress written = new Progress(1 + world.random.nextInt(2));

    world.race(
        () -> writeRecords(world, owner, inode, records, written, RECALLED),
        () -> {
          written.awaitCue();
          for (int i = 0; i < 2; i++) {
            int least = written.count();
            assertThat(records.countIn(owner.read(FILE)))
                .as("the records on the writer's mount")
                .isGreaterThanOrEqualTo(least);
          }
        },
        () -> {
          written.awaitCue();
          int least = written.count();
          assertThat(records.countIn(other.read(FILE)))
              .as("the records after a recall")
              .isGreaterThanOrEqualTo(least);
        });

    assertComplete(world, records, inode, mounts);
  }

  /** A mount that comes sees every write of the one that was alone. */
  static void joinAgainstWrite(World world) throws InterruptedException {
    Mount first = world.mount();
    Records records = Records.chosenBy(world.random);
    long inode = first.create(FILE);
    assertThat(first.files.isAlone()).as("the only mount is alone").isTrue();
    Progress written = new Progress(1);

    world.race(
        () -> writeRecords(world, first, inode, records, written, SHARED),
        () -> {
          written.awaitCue();
          int least = written.count();
          Mount second = world.mount();
          assertThat(records.countIn(second.read(FILE)))
              .as("the records on a new mount")
              .isGreaterThanOrEqualTo(least);
          second.unmount();
        });

    assertComplete(world, records, inode, List.of(first));
  }

  /** An open sees what any close before it has written, while the writer asks for the file. */
  static void closeAgainstGrant(World world) throws InterruptedException {
    long inode = world.existingFile(FILE);
    List<Mount> mounts = world.mounts(2);
    Mount writer = mounts.get(0);
    Mount reader = mounts.get(1);
    Records records = Records.chosenBy(world.random);
    // The third change makes the mount ask.
    Progress closed = new Progress(3 + world.random.nextInt(3));

    world.race(
        () -> {
          for (int number = 1; number <= RECORDS; number++) {
            writer.open(FILE);
            records.write(writer, inode, number);
            writer.close(inode);
            world.reachIf(writer.files.owns(inode), GRANTED);
            closed.advance();
            world.travel();
          }
        },
        () -> {
          closed.awaitCue();
          for (int i = 0; i < 2; i++) {
            world.travel();
            int least = closed.count();
            assertThat(records.countIn(reader.read(FILE)))
                .as("the records after a close")
                .isGreaterThanOrEqualTo(least);
          }
        });

    assertComplete(world, records, inode, mounts);
  }

  private static void writeRecords(
      World world, Mount mount, long inode, Records records, Progress written, String lost) {
    for (int number = 1; number <= RECORDS; number++) {
      world.reachIf(!mount.files.owns(inode), lost);
      records.write(mount, inode, number);
      written.advance();
      if (world.random.nextInt(3) == 0) {
        mount.files.sync(inode);
        assertThat(records.countIn(world.durable(inode))).as("durable records").isEqualTo(number);
      }
      world.travel();
    }
    mount.close(inode);
  }

  private static void assertComplete(World world, Records records, long inode, List<Mount> mounts) {
    for (Mount mount : mounts.reversed()) {
      assertThat(records.countIn(mount.read(FILE))).as("the records at last").isEqualTo(RECORDS);
    }
    mounts.forEach(Mount::unmount);
    assertThat(records.countIn(world.committed(inode))).as("stored records").isEqualTo(RECORDS);
  }

  /** Counts one actor's steps, and starts the others at one of them. */
  private static final class Progress {
    private final AtomicInteger count = new AtomicInteger();
    private final CountDownLatch cued = new CountDownLatch(1);
    private final int cue;

    Progress(int cue) {
      this.cue = cue;
    }

    void advance() {
      if (count.incrementAndGet() == cue) {
        cued.countDown();
      }
    }

    int count() {
      return count.get();
    }

    void awaitCue() throws InterruptedException {
      cued.await();
    }
  }
}
