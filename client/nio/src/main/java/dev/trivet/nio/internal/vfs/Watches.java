package dev.trivet.nio.internal.vfs;

import static com.google.common.base.Preconditions.checkState;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.nio.file.WatchEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Turns the changes of a volume, by this process or by other mounts, into events of directories.
 *
 * <p>A change of content names only an inode, so a watch of modifications remembers the names of
 * its directory. If they exceed the memory of all watches, it reports an overflow for each change
 * of an inode that it does not know. Thread-safe; only {@link #reportGap} waits for the cluster.
 */
public final class Watches {
  private static final int ENTRY_BYTES = 300;
  private static final Semaphore MEMORY = new Semaphore(Budget.heapPart(16, 256 << 20));

  /** Called under the monitor of the watches, so it must not block or call them. */
  public interface Listener {
    /** The name is null for an overflow. */
    void happened(WatchEvent.Kind<?> kind, @Nullable ByteString name);

    /** The directory was removed. */
    void ended();

    /** A new session has begun, so changes were missed. Called without the monitor; may block. */
    void missedChanges();
  }

  private record Entry(Watch watch, ByteString name) {}

  private static final class Watch {
    final long directory;
    final Listener listener;
    final Map<ByteString, Long> inodes = new HashMap<>();
    boolean remembersNames;

    Watch(long directory, Listener listener) {
      this.directory = directory;
      this.listener = listener;
    }
  }

  @GuardedBy("this") private final Map<Listener, Watch> byListener = new HashMap<>();

  @GuardedBy("this") private final SetMultimap<Long, Watch> byDirectory = HashMultimap.create();

  /** The inverse of all watches' {@code inodes}. */
  @GuardedBy("this") private final SetMultimap<Long, Entry> byInode = HashMultimap.create();

  @GuardedBy("this") private final Set<Watch> incomplete = new HashSet<>();

  /** The keys of {@link #byInode} that other mounts have named since {@link #awaitCreated}. */
  @GuardedBy("this") private final Set<Long> created = new LinkedHashSet<>();

  Watches() {
    LockOrder.register(LockRank.FRONT_END, this);
  }

  synchronized boolean covers(long inode) {
    return byDirectory.containsKey(inode) || byInode.containsKey(inode);
  }

  /** Waits up to a second for watched files that other mounts have created. */
  @SuppressWarnings("WaitNotInLoop") // The caller has the loop.
  synchronized List<Long> awaitCreated() throws InterruptedException {
    if (created.isEmpty()) {
      wait(1000);
    }
    List<Long> taken = List.copyOf(created);
    created.clear();
    return taken;
  }

  /** Starts or updates a watch. For modifications, the directory's names must follow. */
  public synchronized void add(long directory, Listener listener, boolean wantsModifications) {
    Watch watch = byListener.computeIfAbsent(listener, each -> new Watch(directory, each));
    watch.remembersNames |= wantsModifications;
    byDirectory.put(directory, watch);
  }

  /** Adds listed names. A change that has arrived since the watch began takes precedence. */
  public synchronized void listed(Listener listener, List<DirectoryName> names) {
    Watch watch = byListener.get(listener);
    for (DirectoryName each : names) {
      if (watch != null && !watch.inodes.containsKey(each.name())) {
        remember(watch, each.name(), each.inode());
      }
    }
  }

  public synchronized void remove(Listener listener) {
    Watch watch = byListener.remove(listener);
    if (watch != null) {
      byDirectory.remove(watch.directory, watch);
      incomplete.remove(watch);
      for (ByteString name : List.copyOf(watch.inodes.keySet())) {
        forget(watch, name);
      }
    }
  }

  /** Tells all listeners that they have missed changes. Blocks while they catch up. */
  void reportGap() {
    List<Listener> listeners;
    synchronized (this) {
      listeners = List.copyOf(byListener.keySet());
    }
    listeners.forEach(Listener::missedChanges);
  }

  /** Reports a change by another mount. */
  synchronized void applied(VolumeChange change) {
    if (byListener.isEmpty()) {
      return;
    }
    renamed(change.getNamesList());
    Set<Long> modified = new LinkedHashSet<>(change.getInodesList());
    for (NameChange name : change.getNamesList()) {
      modified.removeAll(List.of(name.getParent(), name.getInode(), name.getPreviousInode()));
      if (byInode.containsKey(name.getInode())) {
        created.add(name.getInode());
        notifyAll();
      }
    }
    modified.removeAll(change.getOfferedList());
    modified.addAll(change.getWrittenList());
    modified.forEach(this::modified);
  }

  /** Reports the names that one atomic change has added, replaced and removed. */
  synchronized void renamed(List<NameChange> changes) {
    if (byListener.isEmpty()) {
      return;
    }
    Map<Long, Integer> gainedNames = new HashMap<>();
    for (NameChange change : changes) {
      gainedNames.merge(change.getInode(), 1, Integer::sum);
      gainedNames.merge(change.getPreviousInode(), -1, Integer::sum);
      for (Watch watch : byDirectory.get(change.getParent())) {
        forget(watch, change.getName());
        if (change.getInode() != 0 && watch.remembersNames) {
          remember(watch, change.getName(), change.getInode());
        }
        watch.listener.happened(
            change.getInode() == 0 ? ENTRY_DELETE : ENTRY_CREATE, change.getName());
      }
    }
    gainedNames.values().removeIf(count -> count >= 0);
    for (long removed : gainedNames.keySet()) {
      for (Watch watch : List.copyOf(byDirectory.get(removed))) {
        remove(watch.listener);
        watch.listener.ended();
      }
    }
  }

  synchronized void modified(long inode) {
    for (Entry entry : byInode.get(inode)) {
      entry.watch().listener.happened(ENTRY_MODIFY, entry.name());
    }
    for (Watch watch : incomplete) {
      if (byInode.get(inode).stream().noneMatch(entry -> entry.watch() == watch)) {
        watch.listener.happened(OVERFLOW, null);
      }
    }
  }

  @GuardedBy("this") private void remember(Watch watch, ByteString name, long inode) {
    if (MEMORY.tryAcquire(ENTRY_BYTES + name.size())) {
      watch.inodes.put(name, inode);
      byInode.put(inode, new Entry(watch, name));
    } else {
      incomplete.add(watch);
    }
  }

  @GuardedBy("this") private void forget(Watch watch, ByteString name) {
    Long inode = watch.inodes.remove(name);
    if (inode != null) {
      checkState(byInode.remove(inode, new Entry(watch, name)));
      if (!byInode.containsKey(inode)) {
        created.remove(inode);
      }
      MEMORY.release(ENTRY_BYTES + name.size());
    }
  }
}
