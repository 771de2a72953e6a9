package dev.trivet.chaos.schedule.mounts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Run;
import dev.trivet.chaos.schedule.mounts.MemorySession.Protocol;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.proto.sharing.LockRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Programs on three mounts take random locks, while leaders change, other mounts come, are handed
 * over and die, and messages are lost, late and repeated. An exclusive lock has no other holder,
 * and each holder sees what all earlier ones wrote.
 */
final class LockModel {
  static final String VISITED = "locks of a passing mount";
  static final String HANDED_OVER = "a handover with a lock";
  static final String DIED = "a holder that dies";

  private static final List<String> FILES = List.of("first", "second");
  private static final int EVENTS = 2;
  private static final Records RECORDS = new Records(8);

  /** The lock of one file, and the file that it guards. */
  private static final class Guard {
    final long locked;
    final long data;
    final boolean isFlock;
    private int readers;
    private int writers;
    volatile int written;

    Guard(long locked, long data, boolean isFlock) {
      this.locked = locked;
      this.data = data;
      this.isFlock = isFlock;
    }

    synchronized void count(boolean isExclusive, int change) {
      writers += isExclusive ? change : 0;
      readers += isExclusive ? 0 : change;
      assertThat(writers == 0 || writers + readers == 1)
          .as("%d exclusive and %d shared holders of the lock", writers, readers)
          .isTrue();
    }
  }

  private final World world;
  private final Random random;
  private final List<Long> inodes;
  private final List<Guard> guards;
  private final List<Mount> mounts;
  private long lastOwner;
  private volatile boolean isOver;

  private LockModel(World world) {
    this.world = world;
    this.random = world.random;
    this.inodes = FILES.stream().map(world::existingFile).toList();
    List<Long> data = random.nextBoolean() ? inodes : inodes.reversed();
    this.guards =
        List.of(
            new Guard(inodes.getFirst(), data.getFirst(), true),
            new Guard(inodes.getLast(), data.getLast(), false));
    this.mounts = world.mounts(Stream.generate(this::currentProtocol).limit(3).toList());
  }

  static void locksThroughFaults(World world) throws InterruptedException {
    new LockModel(world).play();
  }

  private Protocol currentProtocol() {
    return random.nextInt(5) == 0 ? Protocol.GRPC : Protocol.FRAMES;
  }

  private void play() throws InterruptedException {
    List<Run.Actor> actors = new ArrayList<>(List.of(this::disturb));
    for (Mount mount : mounts) {
      Program program = new Program(mount);
      actors.add(() -> {
        while (!isOver) {
          program.takeTurn();
          World.pause(random.nextInt(60));
        }
      });
    }
    world.startFaults();

    world.race(actors.toArray(Run.Actor[]::new));

    Program last = new Program(mounts.getFirst());
    for (Guard guard : guards) {
      assertThat(last.lock(guard, true, false)).as("no lock is left").isTrue();
      last.unlock(guard, true);
    }
  }

  private void disturb() throws InterruptedException {
    for (int i = 0; i < EVENTS; i++) {
      World.pause(random.nextInt(40));
      switch (random.nextInt(5)) {
        case 0 -> visit();
        case 1 -> handOver();
        case 2 -> die();
        default -> elect();
      }
      world.repeatRequest();
    }
    isOver = true;
  }

  /** For a while, each mount goes to the new leader, stays with the old one, or reaches none. */
  private void elect() {
    world.elect();
    for (Mount mount : mounts) {
      switch (random.nextInt(4)) {
        case 0 -> mount.session.setCutOff(true);
        case 1 -> {}
        default -> mount.session.disconnect();
      }
    }
    for (int i = random.nextInt(4); i >= 0; i--) {
      World.pause(30);
      world.repeatRequest();
    }
    mounts.forEach(each -> each.session.setCutOff(false));
  }

  private void maybeElect(Mount visitor) {
    if (random.nextInt(3) == 0) {
      elect();
      visitor.session.disconnect();
    }
  }

  private void visit() throws InterruptedException {
    Program program = new Program(world.mount(currentProtocol()));
    program.takeTurn();
    maybeElect(program.mount);
    program.takeTurn();
    program.mount.unmount();
    world.reachIf(true, VISITED);
  }

  /** A lock is held while its mount goes to another process, once or twice. */
  private void handOver() throws InterruptedException {
    Program program = new Program(world.mount(currentProtocol()));
    Guard guard = anyGuard();
    program.lock(guard, true, true);
    for (int i = random.nextInt(2); i >= 0; i--) {
      program.write(guard);
      program.mount = world.handOver(program.mount, currentProtocol(), inodes);
      maybeElect(program.mount);
    }
    program.write(guard);
    program.unlock(guard, true);
    program.mount.unmount();
    world.reachIf(true, HANDED_OVER);
  }

  private void die() throws InterruptedException {
    Program program = new Program(world.mount(Protocol.FRAMES));
    Guard guard = anyGuard();
    program.lock(guard, true, true);
    program.mount.kill();
    maybeElect(program.mount);
    World.pause(random.nextInt(50));
    guard.count(true, -1);
    world.passLease();

    Program heir = new Program(mounts.getFirst());
    heir.lock(guard, true, true);
    assertThat(world.hasSession(program.mount)).as("the dead holder has a session").isFalse();
    heir.unlock(guard, true);
    world.reachIf(true, DIED);
  }

  private Guard anyGuard() {
    return guards.get(random.nextInt(guards.size()));
  }

  /** A process that has both files open. It calls neither fsync nor close. */
  private final class Program {
    private final long owner = ++lastOwner;
    Mount mount;

    Program(Mount mount) {
      this.mount = mount;
      FILES.forEach(mount::open);
    }

    void takeTurn() throws InterruptedException {
      Guard guard = anyGuard();
      boolean isExclusive = random.nextInt(4) > 0;
      if (!lock(guard, isExclusive, random.nextInt(4) > 0)) {
        return;
      }
      World.pause(random.nextInt(40));
      if (isExclusive) {
        write(guard);
      }
      if (isExclusive && random.nextInt(5) == 0) {
        guard.count(true, -1);
        isExclusive = false;
        assertThat(lock(guard, false, false)).as("a downgrade succeeds").isTrue();
      }
      unlock(guard, isExclusive);
    }

    boolean lock(Guard guard, boolean isExclusive, boolean waits) throws InterruptedException {
      FileLocks locks = mount.files.locks();
      ProcessLock wanted = new ProcessLock(owner, owner, 0, range(guard, isExclusive));
      if (!(waits
          ? locks.lock(guard.locked, wanted, mount.session::isOver)
          : locks.tryLock(guard.locked, wanted))) {
        return false;
      }
      guard.count(isExclusive, 1);
      assertThat(RECORDS.countIn(mount.read(guard.data)))
          .as("the records under a lock")
          .isEqualTo(guard.written);
      return true;
    }

    void write(Guard guard) {
      int number = guard.written + 1;
      RECORDS.write(mount, guard.data, number);
      guard.written = number;
    }

    void unlock(Guard guard, boolean isExclusive) {
      guard.count(isExclusive, -1);
      mount.files.locks().unlock(guard.locked, owner, range(guard, isExclusive));
    }

    private static LockRange range(Guard guard, boolean isExclusive) {
      return LockRange.newBuilder()
          .setEnd(Long.MAX_VALUE)
          .setIsFlock(guard.isFlock)
          .setIsExclusive(isExclusive)
          .build();
    }
  }
}
