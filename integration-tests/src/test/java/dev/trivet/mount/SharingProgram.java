package dev.trivet.mount;

import static dev.trivet.mount.TestMount.ROOT;
import static dev.trivet.mount.TestMount.name;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.requests.VolumeFileSystem;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.sharing.LockRange;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Random calls on up to three mounts of one volume, each checked against a model of one directory.
 * Whatever a finished call has changed, the next call on any mount must see.
 */
final class SharingProgram implements AutoCloseable {
  static final String OUTDATED = "a mount shows outdated data";

  static final String DID_NOT_WAIT =
      "a write did not wait for a mount that may still serve its cache";
  static final String SERVES_LAPSED = "a mount serves its cache after its lease has run out";

  /** Long enough that only skipped time lets it run out. */
  private static final Duration LEASE = Duration.ofSeconds(50);

  /** How long a mount is cut off, and what another mount does meanwhile. */
  enum Pause {
    SHORT,
    SHORT_WITH_WRITE,
    LONG,
    LONG_WITH_WRITE,
    LONG_THEN_WRITE,
    LONG_THEN_LOCK
  }

  private static final int MOUNTS = 3;
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e");
  private static final int LOCKABLE_BYTES = 6;

  private static final class File {
    byte[] content = {};

    void write(int offset, byte[] bytes) {
      content = Arrays.copyOf(content, Math.max(content.length, offset + bytes.length));
      System.arraycopy(bytes, 0, content, offset, bytes.length);
    }
  }

  /** An open file, which is also the owner of its locks. */
  private static final class Handle {
    final SharingMount mount;
    final long inode;
    final File file;
    final long owner;

    /** For each byte: 0 not locked, 1 shared, 2 exclusive. The last stands for flock. */
    final int[] locks = new int[LOCKABLE_BYTES + 1];

    Handle(SharingMount mount, long inode, File file, long owner) {
      this.mount = mount;
      this.inode = inode;
      this.file = file;
      this.owner = owner;
    }
  }

  private final Random random;
  private final InProcessNode node;
  private final String volume;
  private final UnaryOperator<Object> bug;
  private final List<SharingMount> mounts = new ArrayList<>();
  private final List<Handle> handles = new ArrayList<>();
  private final SortedMap<String, File> files = new TreeMap<>();
  private long owners;
  private long directory = ROOT;
  private int directories;

  /**
   * @param bug changes the responses that the mounts get
   */
  SharingProgram(Random random, InProcessNode node, String volume, UnaryOperator<Object> bug) {
    this.random = random;
    this.node = node;
    this.volume = volume;
    this.bug = bug;
  }

  void step() {
    int choice = random.nextInt(100);
    if (mounts.isEmpty() || (mounts.size() < MOUNTS && choice < 25)) {
      mount();
      return;
    }
    SharingMount mount = pick(mounts);
    String name = pick(NAMES);
    switch (random.nextInt(20)) {
      case 0, 1, 2 -> put(mount, name);
      case 3, 4 -> rename(mount, name, pick(NAMES));
      case 5 -> link(mount, name, pick(NAMES));
      case 6 -> unlink(mount, name);
      case 7, 8, 9 -> open(mount, name);
      case 10 -> withHandle(this::close);
      case 11, 12, 13 -> withHandle(this::lock);
      case 14, 15 -> withHandle(this::writeUnderLock);
      case 16 -> raceToCreate(name);
      case 17 -> raceToAppend(name);
      case 18 -> disturb(mount);
      default -> {
        if (choice < 30) {
          leaveAlone(mount);
        } else {
          moveToNewDirectory(mount);
        }
      }
    }
    check(pick(mounts));
  }

  /** Checks every mount, and that unlinked files are freed once nothing has them open. */
  void finish() {
    List.copyOf(handles).forEach(this::close);
    mounts.forEach(this::check);
    // A mount that is alone releases files through its journal, which has no timer in these tests.
    mounts.forEach(mount -> mount.shared.commitAll());
    long inodes = 1 + directories + files.values().stream().distinct().count();
    node.expireUntil(() -> node.client().volumes().get(volume).getInodeCount() == inodes);
  }

  private void mount() {
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    Random faults = new Random(random.nextLong());
    channel.sendsAhead = true;
    channel.isGrpcOnly = faults.nextInt(3) == 0;
    channel.losesResponse = () -> faults.nextInt(30) == 0;
    channel.response = bug;
    // Slow followers show a writer that does not wait for them.
    channel.rejection = method -> delay(method.equals("FollowChanges") && faults.nextInt(8) == 0);
    // What a mount that is alone has not committed yet must reach the new one.
    if (mounts.size() == 1 && mounts.getFirst().shared.isAlone() && !handles.isEmpty()) {
      write(pick(handles));
    }
    OpenSessionRequest.Builder request =
        VolumeSession.request(volume, "test", SharingMount.TIME_TO_LIVE);
    request.getLeaseBuilder().setMillis(LEASE.toMillis());
    mounts.add(new SharingMount(node, request, channel, random.nextInt(4) == 0 ? 2000 : 1 << 20));
    mounts.getLast().directory = directory;
  }

  private static @Nullable ErrorCode delay(boolean isDelayed) {
    LockSupport.parkNanos(isDelayed ? Duration.ofMillis(20).toNanos() : 0);
    return null;
  }

  private void check(SharingMount mount) {
    assertThat(mount.list()).as(OUTDATED).containsExactlyElementsOf(files.keySet());
    for (String name : NAMES) {
      File file = files.get(name);
      assertThat(mount.lookup(name) == null).as(OUTDATED).isEqualTo(file == null);
      if (file != null) {
        assertThat(mount.content(name)).as(OUTDATED).isEqualTo(file.content);
      }
    }
    for (Handle handle : handles) {
      if (handle.mount == mount) {
        assertThat(mount.read(handle.inode)).as(OUTDATED).isEqualTo(handle.file.content);
      }
    }
  }

  private void put(SharingMount mount, String name) {
    byte[] content = bytes(random.nextInt(25) == 0 ? 300_000 : random.nextInt(50));
    mount.put(name, content);
    files.computeIfAbsent(name, _ -> new File()).content = content;
  }

  private void rename(SharingMount mount, String from, String to) {
    Rename.Builder rename = Rename.newBuilder().setOldParent(directory).setNewParent(directory);
    rename.setOldName(name(from)).setNewName(name(to));
    File moved = files.get(from);
    assertThat(errno(() -> mount.run(each -> each.rename(rename.build()))))
        .isEqualTo(moved == null ? Errno.ENOENT : 0);
    if (moved != null && moved != files.get(to)) {
      files.put(to, files.remove(from));
    }
  }

  /** The directory and its new files are private until another mount uses them. */
  private void moveToNewDirectory(SharingMount mount) {
    mount.enterNew("directory-" + ++directories);
    for (String each : files.keySet()) {
      Rename.Builder rename = Rename.newBuilder().setOldParent(directory).setOldName(name(each));
      rename.setNewParent(mount.directory).setNewName(name(each));
      mount.run(system -> system.rename(rename.build()));
    }
    directory = mount.directory;
    mounts.forEach(each -> each.directory = directory);
    String name = pick(NAMES);
    unlink(mount, name);
    put(mount, name);
  }

  private void link(SharingMount mount, String from, String to) {
    Attributes found = mount.lookup(from);
    if (found != null) {
      Link link =
          Link.newBuilder()
              .setInode(found.getInode())
              .setParent(directory)
              .setName(name(to))
              .build();
      assertThat(errno(() -> mount.run(each -> each.link(link))))
          .isEqualTo(files.putIfAbsent(to, files.get(from)) == null ? 0 : Errno.EEXIST);
    }
  }

  private void unlink(SharingMount mount, String name) {
    assertThat(errno(() -> mount.run(each -> each.unlink(directory, name(name)))))
        .isEqualTo(files.remove(name) == null ? Errno.ENOENT : 0);
  }

  private void open(SharingMount mount, String name) {
    File file = files.get(name);
    // Several handles on one file make locks conflict.
    for (SharingMount each : random.nextBoolean() ? mounts : List.of(mount)) {
      if (file != null && handles.size() < 6) {
        var _ = newHandle(each, name);
      }
    }
  }

  private void close(Handle handle) {
    handle.mount.locks().released(handle.inode, handle.owner);
    handle.mount.close(handle.inode);
    handles.remove(handle);
  }

  private void lock(Handle handle) {
    boolean isFlock = random.nextInt(3) == 0;
    int start = isFlock ? LOCKABLE_BYTES : random.nextInt(LOCKABLE_BYTES);
    int end = isFlock ? start : random.nextInt(start, LOCKABLE_BYTES);
    setLock(handle, start, end, random.nextInt(3));
  }

  /** Returns whether the lock was granted, which must be what the model says. */
  private boolean setLock(Handle handle, int start, int end, int type) {
    boolean isFlock = start == LOCKABLE_BYTES;
    LockRange range =
        LockRange.newBuilder()
            .setStart(isFlock ? 0 : start)
            .setEnd(isFlock ? Long.MAX_VALUE : end)
            .setIsFlock(isFlock)
            .setIsExclusive(type == 2)
            .build();
    boolean isFree =
        handles.stream()
            .filter(other -> other != handle && other.file == handle.file && type != 0)
            .flatMapToInt(other -> Arrays.stream(other.locks, start, end + 1))
            .allMatch(held -> held == 0 || held + type == 2);
    if (type == 0) {
      handle.mount.locks().unlock(handle.inode, handle.owner, range);
    } else {
      ProcessLock wanted = new ProcessLock(handle.owner, handle.owner, 1, range);
      assertThat(handle.mount.locks().test(handle.inode, wanted) == null)
          .as("F_GETLK")
          .isEqualTo(isFree);
      assertThat(handle.mount.locks().tryLock(handle.inode, wanted)).as("lock").isEqualTo(isFree);
    }
    if (isFree || (isFlock && type == 2)) {
      Arrays.fill(handle.locks, start, end + 1, isFree ? type : 0);
    }
    return isFree;
  }

  /** The writer neither closes nor syncs before the reader takes the lock. */
  private void writeUnderLock(Handle writer) {
    Handle reader = pick(handles.stream().filter(each -> each.file == writer.file).toList());
    int place = random.nextBoolean() ? LOCKABLE_BYTES : 0;
    setLock(reader, place, place, 0);
    if (setLock(writer, place, place, 2)) {
      write(writer);
      setLock(writer, place, place, 0);
      assertThat(setLock(reader, place, place, 1)).isTrue();
      assertThat(reader.mount.read(reader.inode)).as(OUTDATED).isEqualTo(writer.file.content);
      setLock(reader, place, place, 0);
      writer.mount.flush(writer.inode);
    }
  }

  private void write(Handle handle) {
    int offset = random.nextInt(60);
    byte[] bytes = bytes(1 + random.nextInt(20));
    handle.mount.write(handle.inode, offset, bytes);
    handle.file.write(offset, bytes);
  }

  private void raceToCreate(String name) {
    List<Integer> results = onAll(mount -> errno(() -> mount.close(mount.create(name, true))));
    int winners = files.putIfAbsent(name, new File()) == null ? 1 : 0;
    assertThat(results).filteredOn(errno -> errno == 0).hasSize(winners);
    assertThat(results).isSubsetOf(0, Errno.EEXIST);
  }

  private void raceToAppend(String name) {
    File file = files.get(name);
    if (file == null) {
      return;
    }
    List<String> lines = onAll(mount -> append(mount, name, "line " + mounts.indexOf(mount)));
    byte[] content = pick(mounts).content(name);
    int before = file.content.length;
    assertThat(Arrays.copyOf(content, before)).as(OUTDATED).isEqualTo(file.content);
    assertThat(new String(content, before, content.length - before, UTF_8).lines())
        .as(OUTDATED)
        .containsExactlyInAnyOrderElementsOf(lines);
    file.content = content;
  }

  private static String append(SharingMount mount, String name, String line) {
    long inode = mount.open(name);
    mount.run(each -> each.append(inode, ByteBuffer.wrap((line + "\n").getBytes(UTF_8))));
    mount.close(inode);
    return line;
  }

  /** Pauses or partitions a mount while another one writes; then it recovers or is lost. */
  private void disturb(SharingMount victim) {
    if (mounts.size() < 2) {
      return;
    }
    SharingMount writer = pick(mounts.stream().filter(each -> each != victim).toList());
    // A writer need not wait for a mount that has never seen the directory.
    check(victim);
    Function<String, @Nullable ErrorCode> healthy = victim.channel.rejection;
    CompletableFuture<@Nullable ErrorCode> resumed = new CompletableFuture<>();
    victim.channel.rejection =
        random.nextBoolean() ? _ -> resumed.join() : _ -> ErrorCode.UNREACHABLE;
    String name = pick(NAMES);
    byte[] content = bytes(10);
    CompletableFuture<Void> put = InProcessMounts.inBackground(() -> writer.put(name, content));
    boolean isLost = random.nextBoolean();
    try {
      assertWaits(put);
      if (isLost) {
        victim.expire();
        put.join();
      }
    } finally {
      victim.channel.rejection = healthy;
      resumed.complete(null);
    }
    put.join();
    files.computeIfAbsent(name, _ -> new File()).content = content;
    if (isLost) {
      removeFenced(victim);
    }
  }

  /** Cuts a mount off while time is skipped. No other program may use the node. */
  void pause(Pause pause) {
    while (mounts.size() < 2) {
      mount();
    }
    SharingMount victim = pick(mounts);
    SharingMount other = pick(mounts.stream().filter(each -> each != victim).toList());
    String name = pick(NAMES);
    unlink(victim, name);
    put(victim, name);
    Handle holder = newHandle(victim, name);
    check(other);
    Handle rival = newHandle(other, name);
    assertThat(setLock(holder, 0, 0, 2)).isTrue();
    check(victim);
    await().until(() -> node.isAcknowledged(volume));
    await().until(victim.session::renewNow);

    Function<String, @Nullable ErrorCode> healthy = victim.channel.rejection;
    victim.channel.rejection = _ -> ErrorCode.UNREACHABLE;
    CompletableFuture<Void> write = CompletableFuture.completedFuture(null);
    try {
      boolean writes = pause == Pause.SHORT_WITH_WRITE || pause == Pause.LONG_WITH_WRITE;
      if (writes) {
        write = InProcessMounts.inBackground(() -> put(other, name));
      }
      skipWithout(victim, 3);
      assertThat(victim.holdsLease()).as("the lease lasts").isTrue();
      if (writes) {
        assertWaits(write);
      }
      if (pause != Pause.SHORT && pause != Pause.SHORT_WITH_WRITE) {
        skipBeyondLease(victim);
        write.join();
        check(other);
      }
      if (pause == Pause.LONG_THEN_WRITE) {
        put(other, name);
      } else if (pause == Pause.LONG_THEN_LOCK) {
        handles.remove(holder);
        assertThat(setLock(rival, 0, 0, 2)).isTrue();
      }
    } finally {
      victim.channel.rejection = healthy;
    }
    write.join();

    switch (pause) {
      case SHORT, SHORT_WITH_WRITE, LONG -> {
        await().until(() -> victim.session.renewNow() || victim.session.isOver());
        assertThat(setLock(rival, 0, 0, 2)).as("the paused mount has lost its lock").isFalse();
        close(holder);
        put(victim, name);
      }
      case LONG_WITH_WRITE, LONG_THEN_WRITE, LONG_THEN_LOCK -> {
        assertThat(victim.session.renewNow()).as("a fenced mount was renewed").isFalse();
        removeFenced(victim);
      }
    }
    close(rival);
    mounts.forEach(this::check);
  }

  private Handle newHandle(SharingMount mount, String name) {
    assertThat(mount.lookup(name)).as(OUTDATED).isNotNull();
    handles.add(
        new Handle(mount, mount.open(name), Objects.requireNonNull(files.get(name)), ++owners));
    return handles.getLast();
  }

  private void skipBeyondLease(SharingMount victim) {
    for (int fifths = 0; victim.holdsLease(); fifths++) {
      assertThat(fifths).as("the lease runs out").isLessThan(10);
      skipWithout(victim, 1);
    }
    assertThat(victim.session.isCertain()).as(SERVES_LAPSED).isFalse();
    skipWithout(victim, 2);
  }

  /** Skips fifths of the lease on all clocks. After each, the other mounts renew. */
  private void skipWithout(SharingMount victim, int fifths) {
    for (int i = 0; i < fifths; i++) {
      mounts.forEach(each -> each.skip(LEASE.dividedBy(5)));
      node.skip(LEASE.dividedBy(5));
      for (SharingMount each : mounts) {
        await().pollDelay(Duration.ZERO).until(() -> each == victim || each.session.renewNow());
      }
      node.expireUntil(() -> true);
    }
  }

  private static void assertWaits(CompletableFuture<Void> write) {
    assertThat(catchThrowable(() -> write.get(100, TimeUnit.MILLISECONDS)))
        .as(DID_NOT_WAIT)
        .isInstanceOf(TimeoutException.class);
  }

  private void removeFenced(SharingMount victim) {
    InProcessMounts.assertFails(ErrorCode.SESSION_EXPIRED, () -> victim.lookup("a"));
    InProcessMounts.assertFails(ErrorCode.SESSION_EXPIRED, () -> victim.put("late", new byte[1]));
    remove(victim);
  }

  /** Kills all other mounts, with the locks and unlinked files that they hold. */
  private void leaveAlone(SharingMount survivor) {
    for (SharingMount other : List.copyOf(mounts)) {
      if (other != survivor) {
        other.expire();
        remove(other);
      }
    }
    await().atMost(InProcessMounts.EVENTUALLY).until(survivor.shared::isAlone);
  }

  private void remove(SharingMount mount) {
    mounts.remove(mount);
    handles.removeIf(handle -> handle.mount == mount);
    mount.close();
  }

  private void withHandle(Consumer<Handle> action) {
    if (!handles.isEmpty()) {
      action.accept(pick(handles));
    }
  }

  private <T> List<T> onAll(Function<SharingMount, T> call) {
    List<CompletableFuture<T>> running =
        mounts.stream()
            .map(each ->
                CompletableFuture.supplyAsync(() -> call.apply(each), Thread::startVirtualThread))
            .toList();
    return running.stream().map(CompletableFuture::join).toList();
  }

  private static int errno(Runnable call) {
    try {
      call.run();
      return 0;
    } catch (ErrnoException e) {
      return e.errno();
    } catch (TrivetException e) {
      return VolumeFileSystem.errno(e.code());
    }
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public void close() {
    mounts.forEach(SharingMount::close);
  }
}
