package dev.trivet.replicate.snapshot;

import dev.trivet.store.Directories;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * The store's checkpoints, one directory each, named by log position. A directory is renamed into
 * place when it is complete. Ratis installs a received snapshot by swapping the parent directory.
 *
 * <p>No checkpoint is written or removed from the start of a transfer until the receiver has caught
 * up; see {@link LogRetentionPin}. If that takes too many entries, checkpoints resume, and the
 * {@link LogArchive} keeps the log instead.
 */
public final class SnapshotDirectories implements StateMachineStorage, AutoCloseable {
  /** A complete checkpoint. */
  public record Checkpoint(LogPosition position, Path directory) {}

  private static final Pattern NAME = Pattern.compile("checkpoint\\.(\\d+)_(\\d+)");

  /** Protects a checkpoint that is being sent from deletion, however quickly newer ones follow. */
  private static final Duration MIN_AGE = Duration.ofSeconds(30);

  private static final String UNFINISHED = "unfinished";

  /** The suffix of a checkpoint directory while RocksDB writes it. */
  private static final String BEGUN = ".tmp";

  /** A sibling of the directory that Ratis swaps. */
  private static final String REMOVED = "removed";

  /** Ratis's directory prefix for an incoming snapshot. */
  private static final String ARRIVAL = "snapshot-";

  private static final String DIGEST_SUFFIX = ".md5";

  /** Ratis appends this and a date to the name of the directory that it moves aside. */
  private static final String ASIDE = ".tmp";

  /**
   * The cached newest snapshot. Ratis asks for it with every message to a follower, and three times
   * with every message that a follower receives.
   *
   * @param info null if there is no checkpoint
   */
  private record Listing(@Nullable SnapshotInfo info) {}

  private volatile @Nullable Path directory;

  /** Null before {@link #init}. */
  private volatile @Nullable ThrottledDeleter throttledDeleter;

  /** The directory of the log segments. */
  private volatile @Nullable Path log;

  /** The directory in which Ratis assembles an incoming snapshot. */
  private volatile @Nullable Path arrivals;

  /** Null if the directory must be read again. */
  private volatile @Nullable Listing listing;

  /** Counts the directory changes that invalidated {@link #listing}. */
  private int changes;

  /** While Ratis swaps the directory, a listing may become stale at any moment. */
  private boolean isBeingReplaced;

  private final AtomicInteger holds = new AtomicInteger();

  /** The checkpoints that were written despite a hold, after the last one was taken. */
  private final Set<Path> unheld = ConcurrentHashMap.newKeySet();

  /** The checkpoints up to this index hold deleted data, so only a hold protects them. */
  private volatile long givenUpIndex = -1;

  private final SnapshotSpaceCheck room = new SnapshotSpaceCheck();

  /** Null before {@link #init}. */
  private volatile @Nullable LogArchive archive;

  /** Retains the existing checkpoints until it is closed. */
  interface Hold extends AutoCloseable {
    @Override
    void close();
  }

  @Override
  public void init(RaftStorage storage) throws IOException {
    Path machine = storage.getStorageDir().getStateMachineDir().toPath().toAbsolutePath();
    List<Path> asides = asides(machine);
    if (!Files.exists(machine) && !asides.isEmpty()) {
      Files.move(asides.getLast(), machine, StandardCopyOption.ATOMIC_MOVE);
    }
    Files.createDirectories(machine);
    Directories.deleteTree(machine.resolve(UNFINISHED));
    Directories.deleteTree(machine.resolve(UNFINISHED + BEGUN));
    directory = machine;
    log = storage.getStorageDir().getCurrentDir().toPath().toAbsolutePath();
    arrivals = storage.getStorageDir().getTmpDir().toPath().toAbsolutePath();
    dropArrivals();
    close();
    ThrottledDeleter opened = new ThrottledDeleter(machine.resolveSibling(REMOVED));
    throttledDeleter = opened;
    opened.open();
    archive = LogArchive.open(log, opened);
    for (Path left : asides(machine)) {
      opened.remove(left);
    }
  }

  /**
   * The leftovers of interrupted replacements, newest last. Ratis moves the directory aside, moves
   * the new one into place, and then deletes the old one.
   */
  private static List<Path> asides(Path machine) throws IOException {
    try (Stream<Path> beside = Files.list(machine.resolveSibling("."))) {
      return beside
          .filter(
              path -> String.valueOf(path.getFileName()).startsWith(machine.getFileName() + ASIDE))
          .sorted()
          .toList();
    }
  }

  @Override
  public void close() {
    ThrottledDeleter opened = throttledDeleter;
    if (opened != null) {
      opened.close();
    }
  }

  /** Retains the checkpoints while the newest one is sent to a follower. */
  Hold hold() {
    holds.incrementAndGet();
    unheld.clear();
    AtomicBoolean isOpen = new AtomicBoolean(true);
    return () -> {
      if (isOpen.getAndSet(false)) {
        holds.decrementAndGet();
      }
    };
  }

  public LogArchive archive() {
    return Objects.requireNonNull(archive, "the archive is not known before init");
  }

  /** The size of the newest checkpoint; 0 if there is none. */
  public long newestBytes() {
    SnapshotInfo newest = getLatestSnapshot();
    return newest == null ? 0 : newest.getFiles().stream().mapToLong(FileInfo::getFileSize).sum();
  }

  public SnapshotSpaceCheck room() {
    return room;
  }

  /** Throws unless the disk has room for an incoming snapshot, or this node already has it. */
  public void requireRoom(long index, long bytes) throws IOException {
    SnapshotInfo own = getLatestSnapshot();
    File disk = directory().toFile();
    if ((own == null || own.getIndex() < index) && disk.getTotalSpace() > 0) {
      room.require(bytes, disk.getUsableSpace());
    }
  }

  /** Removes partly received snapshots. */
  public void dropArrivals() throws IOException {
    for (Path arrival : arrivals()) {
      Directories.deleteTree(arrival);
    }
  }

  /**
   * Syncs one file of an incoming snapshot, so that little is left to sync at the end.
   *
   * @param requestId Ratis's id of this transfer
   * @param name the file's path, relative to the group's directory
   */
  public void forceArrival(String requestId, String name) throws IOException {
    Path below = Path.of(name);
    if (below.getNameCount() > 1) {
      Directories.sync(arrival(requestId).resolve(below.subpath(1, below.getNameCount())));
    }
  }

  /** The directory in which Ratis collects the files of a transfer. */
  public Path arrival(String requestId) {
    return Objects.requireNonNull(arrivals, "the arrivals' directory is not known before init")
        .resolve(ARRIVAL + requestId);
  }

  /** Syncs the files of a received snapshot before it is moved into place. */
  public void forceArrivals() throws IOException {
    for (Path arrival : arrivals()) {
      Directories.syncTree(arrival);
    }
  }

  /** Syncs the parent directory after Ratis has moved a snapshot into place. */
  public void syncPlace() throws IOException {
    Directories.sync(directory().resolveSibling("."));
  }

  private List<Path> arrivals() throws IOException {
    Path collected = arrivals;
    if (collected == null || !Files.isDirectory(collected)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(collected)) {
      return entries
          .filter(entry -> String.valueOf(entry.getFileName()).startsWith(ARRIVAL))
          .toList();
    }
  }

  /**
   * Writes a checkpoint of the store, unless the checkpoints are held; Ratis then retries with each
   * entry. Called on the apply thread.
   */
  public LogPosition write(Store store) throws IOException {
    return write(store, Long.MAX_VALUE);
  }

  /** The same, but a hold delays the checkpoint by at most this many entries. */
  public LogPosition write(Store store, long maxHeldEntries) throws IOException {
    SnapshotInfo held = holds.get() > 0 ? getLatestSnapshot() : null;
    if (held != null && store.applied().index() - held.getIndex() <= maxHeldEntries) {
      return new LogPosition(held.getTerm(), held.getIndex());
    }
    Path parent = directory();
    Checkpoint newest = newest();
    LogPosition position = store.applied();
    if (position.index() < 0 || (newest != null && newest.position().index() >= position.index())) {
      return newest == null ? LogPosition.NONE : newest.position();
    }
    Path unfinished = parent.resolve(UNFINISHED);
    Directories.deleteTree(unfinished);
    store.checkpoint(unfinished);
    Path target = parent.resolve(nameOf(position));
    if (held != null) {
      unheld.add(target);
    }
    Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
    Directories.sync(parent);
    lookAgain();
    return position;
  }

  public @Nullable Checkpoint newest() throws IOException {
    List<Checkpoint> all = all();
    return all.isEmpty() ? null : all.getLast();
  }

  /**
   * Removes the digest files that Ratis wrote next to received files. They are not part of the
   * store.
   */
  public static void dropDigests(Path checkpoint) throws IOException {
    for (Path file : files(checkpoint)) {
      if (file.toString().endsWith(DIGEST_SUFFIX)) {
        Files.delete(file);
      }
    }
  }

  /** Records that Ratis is about to swap the directory. */
  public synchronized void beginReplacement() {
    isBeingReplaced = true;
    lookAgain();
  }

  /** Records that Ratis has swapped the directory. */
  public synchronized void endReplacement() {
    isBeingReplaced = false;
    lookAgain();
  }

  public synchronized boolean isBeingReplaced() {
    return isBeingReplaced;
  }

  /**
   * Invalidates the cache. Call this after each directory change, and if a checkpoint does not
   * match the cached one.
   */
  synchronized void lookAgain() {
    changes++;
    listing = null;
  }

  private synchronized int changes() {
    return changes;
  }

  /** Caches a listing, unless the directory changed while it was read. */
  private synchronized void keep(Listing seen, int changesBefore) {
    if (changes == changesBefore && !isBeingReplaced) {
      listing = seen;
    }
  }

  @Override
  @SuppressWarnings("NullAway") // Ratis's own contract: null means that there is none.
  public @Nullable SnapshotInfo getLatestSnapshot() {
    Listing last = listing;
    if (last != null) {
      return last.info();
    }
    if (directory == null) {
      return null;
    }
    int before = changes();
    try {
      Listing seen = new Listing(look());
      keep(seen, before);
      return seen.info();
    } catch (NoSuchFileException _) {
      // Ratis is swapping the directory.
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException("listing the snapshots failed", e);
    }
  }

  private @Nullable SnapshotInfo look() throws IOException {
    Checkpoint newest = newest();
    if (newest == null) {
      return null;
    }
    List<FileInfo> files =
        files(newest.directory()).stream()
            .filter(file -> !file.toString().endsWith(DIGEST_SUFFIX))
            .map(file -> new FileInfo(file, null))
            .toList();
    return new FileListSnapshotInfo(files, newest.position().term(), newest.position().index());
  }

  @Override
  public void format() {}

  /** Ratis deletes the log that a new checkpoint covers right after this. */
  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
    ThrottledDeleter opened = throttledDeleter;
    if ((holds.get() > 0 && unheld.isEmpty()) || opened == null) {
      return;
    }
    List<Checkpoint> all = all();
    int kept = Math.max(1, policy.getNumSnapshotsRetained());
    Instant young = Instant.now().minus(MIN_AGE);
    try {
      for (Checkpoint old : all.subList(0, Math.max(0, all.size() - kept))) {
        boolean isHeld = holds.get() > 0 && !unheld.contains(old.directory());
        boolean isDue =
            old.position().index() <= givenUpIndex
                || Files.getLastModifiedTime(old.directory()).toInstant().isBefore(young);
        if (!isHeld && isDue) {
          unheld.remove(old.directory());
          opened.remove(old.directory());
        }
      }
      if (!all.isEmpty()) {
        long covered = all.getLast().position().index();
        opened.takeOver(closedSegments(covered), "log." + covered);
      }
    } finally {
      lookAgain();
    }
  }

  /** The closed segments that end at or before this index. */
  private List<Path> closedSegments(long last) throws IOException {
    Path segments = log;
    if (segments == null) {
      return List.of();
    }
    return ClosedSegment.newestFirst(segments).stream()
        .filter(segment -> segment.lastIndex() <= last)
        .map(ClosedSegment::file)
        .toList();
  }

  /** The directory that Ratis swaps. */
  public Path directory() {
    Path known = directory;
    if (known == null) {
      throw new IllegalStateException("the snapshot directory is not known before init");
    }
    return known;
  }

  void giveUp(long index) {
    givenUpIndex = index;
  }

  Path logDirectory() {
    return Objects.requireNonNull(log, "the log's directory is not known before init");
  }

  /** The directories that wait for their deletion. */
  List<Path> removed() throws IOException {
    try (Stream<Path> entries = Files.list(directory().resolveSibling(REMOVED))) {
      return entries.toList();
    }
  }

  List<Checkpoint> all() throws IOException {
    return in(directory());
  }

  /** The name of a checkpoint's directory. */
  public static String nameOf(LogPosition position) {
    return "checkpoint." + position.term() + "_" + position.index();
  }

  /** The checkpoints in a directory, oldest first. */
  public static List<Checkpoint> in(Path parent) throws IOException {
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(parent)) {
      return entries
          .<Checkpoint>mapMulti((path, found) -> {
            Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
            if (name.matches()) {
              found.accept(
                  new Checkpoint(
                      new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))),
                      path));
            }
          })
          .sorted(Comparator.comparingLong(checkpoint -> checkpoint.position().index()))
          .toList();
    }
  }

  /**
   * The files of a checkpoint, which has no subdirectories. Omits files that are deleted
   * concurrently, such as digests.
   */
  private static List<Path> files(Path checkpoint) throws IOException {
    try (Stream<Path> entries = Files.list(checkpoint)) {
      return entries.filter(Files::isRegularFile).sorted().toList();
    }
  }
}
