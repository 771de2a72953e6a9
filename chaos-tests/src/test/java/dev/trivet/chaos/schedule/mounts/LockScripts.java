package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.chaos.schedule.Run;
import dev.trivet.chaos.schedule.mounts.MemorySession.Protocol;
import dev.trivet.errors.Errno;
import dev.trivet.files.posix.ErrnoException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/** Fixed sequences of events around the locks in the leader's memory. Their times are virtual. */
final class LockScripts {
  static final String RENEWED = "a wait that outlasts a place in the queue";
  static final String RETURNED = "a late report";
  static final String FENCED = "a mount that lapses without a report";

  private static final String FILE = "file";
  private static final String OTHER = "other";
  private static final long OWNER = 1;

  private LockScripts() {}

  /** Waiters get a lock in the order of their arrival, and are told without asking again. */
  static void waitersInOrder(World world) throws InterruptedException {
    long inode = world.existingFile(FILE);
    if (world.random.nextBoolean()) {
      world.useFrames();
    }
    List<Mount> mounts = world.mounts(3);
    mounts.forEach(each -> each.open(FILE));
    Mount holder = mounts.getFirst();
    holder.lock(inode, OWNER);
    boolean isLong = world.random.nextInt(3) == 0;
    world.reachIf(isLong, RENEWED);
    Queue<Mount> order = new ConcurrentLinkedQueue<>();

    world.race(
        () -> waitInTurn(mounts.get(2), inode, 100, order),
        () -> waitInTurn(mounts.get(1), inode, 200, order),
        () -> {
          World.pause(isLong ? 3400 : 300);
          long unlockedMillis = System.currentTimeMillis();
          holder.unlock(inode, OWNER);
          waitInTurn(holder, inode, 0, order);
          assertThat(System.currentTimeMillis() - unlockedMillis)
              .as("the virtual time of three turns, while a waiter asks again each second")
              .isLessThan(600);
        });

    assertThat(order).containsExactly(mounts.get(2), mounts.get(1), holder);
  }

  private static void waitInTurn(Mount mount, long inode, int startMillis, Queue<Mount> order)
      throws InterruptedException {
    World.pause(startMillis);
    mount.lock(inode, OWNER);
    order.add(mount);
    mount.unlock(inode, OWNER);
  }

  /**
   * A holder is cut off when an election begins an epoch. No file can be locked until it has
   * reported its lock, or has lapsed and is fenced.
   */
  static void missingReport(World world) throws InterruptedException {
    long held = world.existingFile(FILE);
    long free = world.existingFile(OTHER);
    List<Mount> mounts = world.mounts(List.of(Protocol.FRAMES, Protocol.FRAMES));
    Mount silent = mounts.getFirst();
    silent.lock(silent.open(FILE), OWNER);
    silent.session.setCutOff(true);
    Mount asking = mounts.getLast();
    world.elect();
    asking.session.disconnect();
    asking.open(FILE);
    asking.open(OTHER);
    boolean returns = world.random.nextBoolean();
    world.reachIf(true, returns ? RETURNED : FENCED);
    AtomicBoolean isSilent = new AtomicBoolean(true);

    world.race(
        () -> {
          assertThat(asking.tryLock(free, OWNER)).as("a free file is locked").isTrue();
          assertThat(isSilent).as("a grant before the last report").isFalse();
        },
        () -> {
          World.pause(200);
          isSilent.set(false);
          if (returns) {
            silent.session.setCutOff(false);
          } else {
            silent.kill();
            world.passLease();
          }
        });

    assertThat(asking.tryLock(held, OWNER)).as("the holder's lock has ended").isEqualTo(!returns);
    assertThat(world.hasSession(silent)).as("the holder has its session").isEqualTo(returns);
  }

  /** The leader does not know the locks of a session of 0.4.0, so it must grant none. */
  static void sessionWithoutReports(World world) {
    long inode = world.existingFile(FILE);
    List<Mount> mounts = world.mounts(List.of(Protocol.OLD, Protocol.FRAMES, Protocol.FRAMES));
    Mount current = mounts.getLast();
    current.open(FILE);

    assertThatThrownBy(() -> current.tryLock(inode, OWNER))
        .isInstanceOfSatisfying(
            ErrnoException.class, e -> assertThat(e.errno()).isEqualTo(Errno.ENOLCK));
    mounts.getFirst().unmount();

    assertThat(current.tryLock(inode, OWNER)).as("a lock after that session").isTrue();
  }

  /**
   * Two mounts stay with a deposed leader, which goes on granting. One commits a write through the
   * new leader and unlocks. The other must see that write under the lock.
   */
  static void unlockAtDeposedLeader(World world) throws InterruptedException {
    long inode = world.existingFile(FILE);
    List<Mount> mounts = world.mounts(List.of(Protocol.FRAMES, Protocol.FRAMES));
    Mount writer = mounts.getFirst();
    Mount reader = mounts.getLast();
    Records records = new Records(8);
    mounts.forEach(each -> each.open(FILE));
    world.elect();
    writer.lock(inode, OWNER);
    Run.Actor reading =
        () -> {
          reader.lock(inode, OWNER);
          assertThat(records.countIn(reader.read(inode))).as("the records under a lock").isOne();
        };

    world.race(
        reading,
        () -> {
          records.write(writer, inode, 1);
          writer.unlock(inode, OWNER);
        },
        () -> {
          World.pause(50 + world.random.nextInt(50));
          mounts.forEach(each -> each.session.disconnect());
        });
  }
}
