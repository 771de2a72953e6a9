package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Listing;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.nio.internal.vfs.Watches;
import java.io.IOException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.nio.file.Watchable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches directories of one file system. In a new session, each key reports an overflow.
 * Thread-safe.
 */
final class VolumeWatchService implements WatchService {
  /** How soon a waiting thread notices that the service or the session has ended. */
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** Of one key, as in the JDK. */
  private static final int MAX_EVENTS = 512;

  private static final Set<WatchEvent.Kind<?>> KINDS =
      Set.of(ENTRY_CREATE, ENTRY_DELETE, ENTRY_MODIFY, OVERFLOW);

  private record Event<T>(WatchEvent.Kind<T> kind, int count, @Nullable Path name)
      implements WatchEvent<T> {
    @Override
    public @Nullable T context() {
      return name == null ? null : kind.type().cast(name);
    }
  }

  private final VolumeFileSystem fileSystem;
  private final Watches watches;

  /** The valid keys, by the inode of their directory. */
  private final Map<Long, Key> keys = new ConcurrentHashMap<>();

  /** Has each key at most once. */
  private final BlockingQueue<Key> signalled = new LinkedBlockingQueue<>();

  private volatile boolean isClosed;

  VolumeWatchService(VolumeFileSystem fileSystem) {
    this.fileSystem = fileSystem;
    this.watches = fileSystem.volume.watches();
  }

  WatchKey register(
      VolumePath path, List<WatchEvent.Kind<?>> kinds, List<WatchEvent.Modifier> modifiers)
      throws IOException {
    if (!fileSystem.equals(path.getFileSystem())) {
      throw new ProviderMismatchException("the watch service belongs to another file system");
    }
    // The modifiers for the JDK's polling service have no effect on Linux either.
    if (!KINDS.containsAll(kinds)
        || !modifiers.stream().allMatch(each -> each.name().matches("HIGH|MEDIUM|LOW"))) {
      throw new UnsupportedOperationException("cannot watch " + kinds + " with " + modifiers);
    }
    checkArgument(!kinds.stream().allMatch(OVERFLOW::equals), "no events to watch");
    requireOpen();
    long directory = fileSystem.inodes.directory(path.toString());
    Key created = new Key(path, directory);
    Key key = Objects.requireNonNullElse(keys.putIfAbsent(directory, created), created);
    key.kinds = Set.copyOf(kinds);
    try {
      start(key);
      requireOpen();
      return key;
    } catch (IOException | RuntimeException e) {
      created.cancel();
      throw e;
    } finally {
      if (!key.isValid()) {
        watches.remove(key);
      }
    }
  }

  private void start(Key key) throws IOException {
    boolean wantsModifications = key.kinds.contains(ENTRY_MODIFY);
    watches.add(key.directory, key, wantsModifications);
    fileSystem.inodes.recall(key.path.toString(), List.of(key.directory));
    if (wantsModifications) {
      list(key);
    }
  }

  private void list(Key key) throws IOException {
    Listing listing = new Listing(ByteString.EMPTY);
    while (true) {
      Listing.Batch batch = fileSystem.inodes.list(key.path.toString(), key.directory, listing);
      listing = batch.rest();
      List<DirectoryName> page = batch.names();
      if (page.isEmpty()) {
        return;
      }
      watches.listed(key, page);
      fileSystem.inodes.recall(
          key.path.toString(), page.stream().map(DirectoryName::inode).toList());
    }
  }

  @Override
  public @Nullable WatchKey poll() {
    if (!fileSystem.volume.keepOpen() && fileSystem.isOpen()) {
      for (Key key : keys.values()) {
        watches.remove(key);
        key.ended();
      }
    }
    requireOpen();
    return signalled.poll();
  }

  @Override
  public @Nullable WatchKey poll(long timeout, TimeUnit unit) throws InterruptedException {
    long began = System.nanoTime();
    WatchKey key = poll();
    for (long left = unit.toNanos(timeout); key == null && left > 0; ) {
      key = signalled.poll(Math.min(left, CHECK_NANOS), TimeUnit.NANOSECONDS);
      key = key == null ? poll() : key;
      left = unit.toNanos(timeout) - (System.nanoTime() - began);
    }
    return key;
  }

  @Override
  public WatchKey take() throws InterruptedException {
    return requireNonNull(poll(Long.MAX_VALUE, TimeUnit.NANOSECONDS));
  }

  @Override
  public void close() {
    isClosed = true;
    keys.values().forEach(Key::cancel);
    fileSystem.untrack(this);
  }

  private void requireOpen() {
    if (isClosed) {
      throw new ClosedWatchServiceException();
    }
  }

  private final class Key implements WatchKey, Watches.Listener {
    final VolumePath path;
    final long directory;
    volatile Set<WatchEvent.Kind<?>> kinds = Set.of();

    @GuardedBy("this") private final List<Event<?>> events = new ArrayList<>();

    @GuardedBy("this") private boolean isSignalled;

    Key(VolumePath path, long directory) {
      this.path = path;
      this.directory = directory;
    }

    @Override
    public synchronized void happened(WatchEvent.Kind<?> kind, @Nullable ByteString name) {
      if (name != null && !kinds.contains(kind)) {
        return;
      }
      if (name == null || events.size() >= MAX_EVENTS) {
        add(OVERFLOW, null);
      } else {
        add(kind, fileSystem.getPath(NameCodec.decode(name)));
      }
      signal();
    }

    /** Counts an event that repeats the last one of its name. */
    @GuardedBy("this") private void add(WatchEvent.Kind<?> kind, @Nullable Path name) {
      int last = events.size() - 1;
      while (last >= 0 && !Objects.equals(events.get(last).name(), name)) {
        last--;
      }
      if (last >= 0 && events.get(last).kind().equals(kind)) {
        events.set(last, new Event<>(kind, events.get(last).count() + 1, name));
      } else {
        events.add(new Event<>(kind, 1, name));
      }
    }

    @Override
    public void ended() {
      keys.remove(directory, this);
      signal();
    }

    @Override
    public void missedChanges() {
      watches.remove(this);
      if (restart()) {
        happened(OVERFLOW, null);
      } else {
        ended();
      }
      if (!isValid()) {
        watches.remove(this);
      }
    }

    /** Returns false if the path no longer leads to the directory, or that cannot be watched. */
    private boolean restart() {
      try {
        start(this);
        return fileSystem.inodes.directory(path.toString()) == directory;
      } catch (IOException | ClosedFileSystemException e) {
        return false;
      }
    }

    private synchronized void signal() {
      if (!isSignalled) {
        isSignalled = true;
        signalled.add(this);
      }
    }

    @Override
    public boolean isValid() {
      return equals(keys.get(directory));
    }

    @Override
    public synchronized List<WatchEvent<?>> pollEvents() {
      List<WatchEvent<?>> taken = new ArrayList<>(events);
      events.clear();
      return taken;
    }

    @Override
    public synchronized boolean reset() {
      boolean isValid = isValid();
      if (isValid && !signalled.contains(this)) {
        isSignalled = false;
        if (!events.isEmpty()) {
          signal();
        }
      }
      return isValid;
    }

    @Override
    public void cancel() {
      keys.remove(directory, this);
      watches.remove(this);
    }

    @Override
    public Watchable watchable() {
      return path;
    }
  }
}
