package dev.trivet.mount;

import static dev.trivet.mount.DelegationInvariant.AGREES_WITH_MODEL;

import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.ModelTree.Entry;
import dev.trivet.mount.ModelTree.Node;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.sharing.LockRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Random calls on up to three mounts of a delegated volume, checked against a {@link ModelTree}.
 * Mounts come, go and die, time passes, and the volume's mode changes.
 *
 * <p>The calls depend only on the seed. The mounts' own threads are not scheduled, so the moments
 * of grants and returns differ between runs.
 */
final class DelegationProgram {
  private static final int MOUNTS = 3;
  private static final int MAX_HANDLES = 6;
  private static final LockRange LOCK = LockRange.newBuilder().setIsExclusive(true).build();

  private record Handle(SharingMount mount, Node file, long lockOwner) {}

  private final SplittableRandom random;
  private final DelegatingMounts mounts;
  private final DelegationScenarios scenarios;
  private final ModelTree tree;
  private final List<Handle> handles = new ArrayList<>();
  private final Map<Node, Handle> lockHolders = new HashMap<>();

  /** Most calls stay on one mount and in one directory, or nothing would be owned for long. */
  private SharingMount mount;

  private Node directory;
  private long lockOwners;

  /**
   * @param mounts has at least one mount
   */
  DelegationProgram(long seed, DelegatingMounts mounts) {
    this.random = new SplittableRandom(seed);
    this.mounts = mounts;
    this.scenarios = new DelegationScenarios(mounts);
    this.mount = mounts.all().getFirst();
    this.tree = new ModelTree(mount);
    this.directory = tree.root;
  }

  void step() {
    if (mounts.all().size() < MOUNTS && isOneIn(10)) {
      mounts.add(random.nextLong(), false);
    }
    if (isOneIn(25)) {
      disturb();
    } else {
      call();
    }
  }

  /** Checks every directory on every mount. */
  void finish() {
    List.copyOf(handles).forEach(this::close);
    for (SharingMount each : mounts.all()) {
      tree.directories().forEach(node -> tree.check(each, node));
    }
  }

  private void call() {
    if (isOneIn(10) || !mounts.all().contains(mount)) {
      mount = pick(mounts.all());
    }
    if (isOneIn(12) || !tree.directories().contains(directory)) {
      directory = pick(tree.directories());
    }
    Entry entry = new Entry(directory, pick(ModelTree.NAMES));
    Entry other =
        new Entry(isOneIn(3) ? pick(tree.directories()) : directory, pick(ModelTree.NAMES));
    switch (random.nextInt(21)) {
      case 0, 1, 2, 3 -> open(entry);
      case 4, 5 -> directory = tree.makeDirectory(mount, entry);
      case 6, 7 -> tree.rename(mount, entry, other);
      case 8 -> tree.link(mount, entry, other);
      case 9, 10 -> tree.remove(mount, entry);
      case 11 -> tree.setAttributes(mount, entry, random.nextInt(100));
      case 12, 13 -> withHandle(this::write);
      case 14 -> withHandle(this::append);
      case 15, 16 -> withHandle(this::toggleLock);
      case 17 -> withHandle(each -> each.mount().run(files -> files.sync(each.file().inode)));
      case 18 -> withHandle(this::close);
      case 19 -> tree.check(mount, directory);
      default -> tree.check(pick(mounts.all()), other.parent());
    }
    withHandle(each -> ModelTree.checkContent(each.file(), each.mount().read(each.file().inode)));
    Stream.concat(tree.root.subtree(), handles.stream().map(Handle::file))
        .forEach(node -> mounts.checkOwner(node.inode, each -> isOpen(each, node)));
    mounts.monitor.requireNoViolation();
  }

  private void disturb() {
    List<SharingMount> others = new ArrayList<>(mounts.all());
    SharingMount one = others.remove(random.nextInt(others.size()));
    switch (random.nextInt(others.isEmpty() ? 3 : 10)) {
      case 0 -> mounts.skip(null);
      case 1 -> {
        mounts.node.setSharing(mounts.volume, Sharing.SHARING_STRICT);
        makeSomeCalls();
        mounts.node.setSharing(mounts.volume, Sharing.SHARING_DELEGATED);
      }
      case 2 -> visitWithOldMount();
      case 3 -> scenarios.grant(one, pick(others));
      case 4 -> scenarios.recall(one, pick(others), someSize());
      case 5 -> scenarios.crossRecalls(one, pick(others));
      case 6 -> {
        scenarios.killOwner(one, pick(others), random.nextInt(4), random.nextBoolean());
        forget(one);
      }
      case 7 -> unmount(one);
      case 8 -> scenarios.stall(one, pick(others));
      default -> {
        others.forEach(this::unmount);
        Awaitility.await().until(one.shared::isAlone);
      }
    }
  }

  /** A mount that knows nothing of delegations joins, takes part and leaves. */
  void visitWithOldMount() {
    mounts.add(random.nextLong(), true);
    SharingMount old = mounts.all().getLast();
    mount = old;
    makeSomeCalls();
    tree.directories().forEach(node -> tree.check(old, node));
    unmount(old);
  }

  void makeSomeCalls() {
    for (int i = 0; i < 15; i++) {
      call();
    }
  }

  private void unmount(SharingMount leaving) {
    leaving.run(FileSystem::syncAll);
    mounts.remove(leaving);
    leaving.close();
    forget(leaving);
  }

  private void forget(SharingMount ended) {
    handles.removeIf(handle -> handle.mount() == ended);
    lockHolders.values().removeIf(handle -> handle.mount() == ended);
  }

  private void open(Entry entry) {
    boolean isNew = !entry.parent().children.containsKey(entry.name());
    long before = mount.position();
    Node file = tree.open(mount, entry);
    long after = mount.position();
    if (file != null) {
      Handle handle = new Handle(mount, file, ++lockOwners);
      handles.add(handle);
      write(handle);
      if (isOneIn(2)) {
        toggleLock(handle);
      }
      if (isOneIn(2) || handles.size() > MAX_HANDLES) {
        close(isOneIn(4) ? handles.getFirst() : handle);
      }
      // The model has the name at once, but other mounts are sure to see it only after the close.
      if (isNew && after > before && handles.contains(handle)) {
        mounts.awaitApplied(after);
      }
    }
  }

  private void write(Handle handle) {
    int offset = random.nextInt(60);
    byte[] bytes = someBytes();
    DelegationScenarios.write(handle.mount(), handle.file().inode, offset, bytes);
    handle.file().write(offset, bytes);
  }

  private void append(Handle handle) {
    Node file = handle.file();
    for (int i = random.nextInt(3); i >= 0; i--) {
      byte[] bytes = someBytes();
      handle.mount().run(files -> files.append(file.inode, ByteBuffer.wrap(bytes)));
      file.write(file.content.length, bytes);
    }
    if (isOneIn(2)) {
      ModelTree.checkContent(file, handle.mount().read(file.inode));
    }
    handle.mount().flush(file.inode);
  }

  private void toggleLock(Handle handle) {
    long inode = handle.file().inode;
    long owner = handle.lockOwner();
    var locks = handle.mount().shared.files().locks();
    if (lockHolders.remove(handle.file(), handle)) {
      locks.unlock(inode, owner, LOCK);
    } else {
      boolean isFree = lockHolders.putIfAbsent(handle.file(), handle) == null;
      AGREES_WITH_MODEL.require(
          locks.tryLock(inode, new ProcessLock(owner, owner, 1, LOCK)) == isFree,
          "the lock of " + inode + (isFree ? " was denied" : " was granted twice"));
    }
  }

  private void close(Handle handle) {
    handle.mount().shared.files().locks().released(handle.file().inode, handle.lockOwner());
    handle.mount().close(handle.file().inode);
    handles.remove(handle);
    lockHolders.remove(handle.file(), handle);
  }

  private boolean isOpen(SharingMount on, Node node) {
    return handles.stream().anyMatch(handle -> handle.mount() == on && handle.file() == node);
  }

  private void withHandle(Consumer<Handle> action) {
    if (!handles.isEmpty()) {
      action.accept(pick(handles));
    }
  }

  /** The larger size is uploaded as an extent. */
  private int someSize() {
    return isOneIn(25) ? 300_000 : 1 + random.nextInt(50);
  }

  private byte[] someBytes() {
    byte[] bytes = new byte[someSize()];
    random.nextBytes(bytes);
    return bytes;
  }

  private boolean isOneIn(int count) {
    return random.nextInt(count) == 0;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
