package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentIndex.Copy;
import dev.trivet.extents.io.CommitPriority;
import dev.trivet.peer.frames.BufferQuota;
import dev.trivet.state.ExtentPresence;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The extents on this node's disk, one file each in an {@link ExtentDirectory}. A file that fails a
 * check is set aside; it is retained until an intact copy arrives, because its good blocks can
 * still be read.
 *
 * <p>Invariant: {@link #isHere} is true only while an extent's file is complete and fsynced,
 * including its directory entry.
 *
 * <p>Thread-safe. Its memory does not depend on the number of extents: see {@link ExtentIndex}.
 */
public final class LocalExtents implements ExtentPresence, AutoCloseable {
  static final Logger LOG = LoggerFactory.getLogger(LocalExtents.class);

  private static final int MAX_SOUGHT = 10_000;

  private final ExtentDirectory files;
  private final Disk disk;
  private final DiskSpace space;

  private final ExtentIndex index;

  /** The partitions whose damaged files are all in {@link #setAside}. */
  private final Set<Integer> tidied = ConcurrentHashMap.newKeySet();

  /** See {@link #noteSought}. */
  private final BlockingQueue<ExtentId> sought = new LinkedBlockingQueue<>(MAX_SOUGHT);

  private final Set<ExtentId> setAside = ConcurrentHashMap.newKeySet();

  /** The number of readers that hold each extent. Changed under {@link #renaming}. */
  private final Map<ExtentId, Integer> holds = new ConcurrentHashMap<>();

  /** Held while a file is renamed or removed and its in-memory state is updated. */
  private final ReentrantLock renaming = new ReentrantLock();

  private final OpenExtents open = OpenExtents.withinDescriptorLimit();
  private volatile boolean isClosed;

  private LocalExtents(Path directory, DiskSpace space, Disk disk) {
    this.disk = disk;
    this.space = space;
    this.files = new ExtentDirectory(directory, disk);
    this.index = new ExtentIndex(files);
  }

  /**
   * Opens and lists the directory, creating it if necessary. Removes the files that were incomplete
   * when the node stopped.
   *
   * @throws IOException if the directory cannot be created, listed or written
   */
  public static LocalExtents open(Path directory) throws IOException {
    LocalExtents extents = open(directory, DiskSpace.UNKNOWN);
    extents.tidy(() -> false);
    return extents;
  }

  /**
   * Opens the directory for a node, without listing its files; the node's {@link MissingFetcher}
   * does that in the background. Extents are rejected at the hard limit of this disk.
   */
  public static LocalExtents open(Path directory, DiskSpace space) throws IOException {
    return open(directory, space, new Disk());
  }

  static LocalExtents open(Path directory, DiskSpace space, Disk disk) throws IOException {
    LocalExtents extents = new LocalExtents(directory, space, disk);
    extents.files.open();
    return extents;
  }

  /**
   * Removes the incomplete files that the previous process left, and finds its damaged ones. Lists
   * only the partitions that no earlier call has finished.
   */
  void tidy(BooleanSupplier isCancelled) throws IOException {
    for (int partition = 0; partition < Layout.PARTITIONS; partition++) {
      if (!tidied.contains(partition) && !isCancelled.getAsBoolean()) {
        files.listLeftovers(partition, this::removeIncomplete, this::adoptDamaged);
        tidied.add(partition);
      }
    }
  }

  private void removeIncomplete(ExtentId id) {
    if (!index.beginArrival(id)) {
      return;
    }
    try {
      Files.deleteIfExists(files.incomplete(id));
    } catch (IOException e) {
      LOG.warn("{} could not be removed", files.incomplete(id), e);
    } finally {
      index.gaveUp(id);
    }
  }

  private void adoptDamaged(ExtentId id) {
    setAside.add(id);
    removeDamaged(id);
  }

  @Override
  public boolean isHere(ExtentId id) {
    return index.find(id) != null;
  }

  /** Those of the extents that are here. For many neighboring ids, cheaper than {@link #isHere}. */
  public Set<ExtentId> presentAmong(Collection<ExtentId> ids) {
    Set<ExtentId> present = index.presentAmong(ids);
    for (ExtentId id : ids) {
      Copy token = present.contains(id) ? null : index.cached(id);
      if (token != null) {
        if (files.hasIntact(id)) {
          present.add(id);
        } else if (Files.notExists(files.intact(id))) {
          setAsideVanished(id, token);
        }
      }
    }
    return present;
  }

  /**
   * Records that an extent was expected here and is absent, so that it is fetched if its file has
   * vanished. Beyond a limit, that is left to the daily comparison with the disk.
   */
  void noteSought(ExtentId id) {
    var _ = sought.offer(id);
  }

  /** Returns and forgets what {@link #noteSought} has recorded. */
  Set<ExtentId> takeSought() {
    Set<ExtentId> taken = new HashSet<>();
    sought.drainTo(taken);
    return taken;
  }

  /** Shared by all background work of this node. */
  public CommitPriority priority() {
    return disk.priority;
  }

  BufferQuota copyBuffers() {
    return disk.copyBuffers;
  }

  /** The disk that holds the extents. */
  public DiskSpace space() {
    return space;
  }

  /** How many extents are here. Lists every partition's directory, so it is slow. */
  public int count() {
    int[] count = {0};
    try {
      for (int partition = 0; partition < Layout.PARTITIONS; partition++) {
        var _ =
            files.listIntact(partition, Long.MAX_VALUE, id -> count[0] += isArriving(id) ? 0 : 1);
      }
    } catch (IOException e) {
      throw Disk.failure("counting the extents", e);
    }
    return count[0];
  }

  /** The number of extents whose file failed a check and has not been replaced. */
  public int damagedCount() {
    return setAside.size();
  }

  /** An operation on an open extent. */
  @FunctionalInterface
  interface Reading<T> {
    T from(ExtentReader reader);
  }

  /**
   * Reads a local extent, or the intact part of one that was set aside. A file that turns out to be
   * damaged is set aside: it no longer counts as present, and {@link #damaged} lists it.
   *
   * @throws TrivetException {@code EXTENT_UNAVAILABLE} if there is neither, {@code DATA_CORRUPT} at
   *     a damaged block; some bytes may have been delivered before
   */
  <T> T read(ExtentId id, Reading<T> reading) {
    return read(id, reading, false);
  }

  private <T> T read(ExtentId id, Reading<T> reading, boolean keepOpen) {
    // Read before the file is opened: a later token could belong to a replacement file.
    Copy token = index.find(id);
    if (token == null) {
      return readSetAside(id, reading);
    }
    try {
      if (keepOpen) {
        try (OpenExtents.Entry entry = openCached(id, token)) {
          if (entry.claimPathCheck()) {
            // A deleted file stays readable while it is open, but is no longer a durable copy.
            files.requireExists(id);
          }
          return reading.from(entry.reader());
        }
      }
      try (ExtentReader reader = ExtentReader.open(disk, files.intact(id), id)) {
        return reading.from(reader);
      }
    } catch (NoSuchFileException _) {
      setAsideVanished(id, token);
      return readSetAside(id, reading);
    } catch (IOException e) {
      throw Disk.failure("reading extent " + id, e);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_CORRUPT) {
        setAside(id, token, e.getMessage());
      }
      throw e;
    }
  }

  /**
   * Like {@link #read}, but leaves the file open for the next call. Header and trailer are then not
   * verified again, so this does not replace scrubbing.
   */
  <T> T readCached(ExtentId id, Reading<T> reading) {
    return read(id, reading, true);
  }

  private OpenExtents.Entry openCached(ExtentId id, Copy token) throws IOException {
    OpenExtents.Entry entry = open.find(id);
    if (entry == null) {
      entry = open.add(id, ExtentReader.open(disk, files.intact(id), id));
      if (isClosed || !index.isCurrent(id, token)) {
        // Deleted or set aside meanwhile, and that eviction may have come before the entry.
        open.evict(id);
      }
    }
    return entry;
  }

  private <T> T readSetAside(ExtentId id, Reading<T> reading) {
    // It may have been repaired since the caller checked.
    if (tidied.contains(id.partition()) && !setAside.contains(id) && !isHere(id)) {
      throw absent(id);
    }
    try (ExtentReader reader = openSetAside(id)) {
      return reading.from(reader);
    } catch (NoSuchFileException _) {
      throw absent(id);
    } catch (IOException e) {
      throw Disk.failure("reading the damaged extent " + id, e);
    }
  }

  private ExtentReader openSetAside(ExtentId id) throws IOException {
    try {
      return ExtentReader.salvage(disk, files.damaged(id), id);
    } catch (NoSuchFileException _) {
      // An intact copy may just have replaced it.
      if (!isHere(id)) {
        throw absent(id);
      }
      return ExtentReader.open(disk, files.intact(id), id);
    }
  }

  /**
   * Begins an extent's file. It must be completed or closed.
   *
   * @param beganMillis log time when its upload began
   */
  ExtentWriter receive(ExtentId id, long beganMillis) {
    return receive(id, beganMillis, false);
  }

  /** The same; see {@link ExtentStorage#beginInReserve}. */
  ExtentWriter receive(ExtentId id, long beganMillis, boolean mayUseReserve) {
    if (isClosed) {
      throw ErrorCode.STOPPING.exception();
    }
    if (!index.beginArrival(id)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "extent " + id + (isHere(id) ? " is here already" : " is being written already"));
    }
    boolean isBegun = false;
    try {
      space.requireRoom(1, mayUseReserve);
      files.createShard(id);
      ExtentWriter writer = ExtentWriter.create(this, disk, id, files.intact(id), beganMillis);
      writer.setMayUseReserve(mayUseReserve);
      isBegun = true;
      return writer;
    } finally {
      if (!isBegun) {
        index.gaveUp(id);
      }
    }
  }

  /** The size of an extent; 0 if it is not here or its file cannot be read. */
  long size(ExtentId id) {
    Copy copy = index.find(id);
    if (copy == null) {
      return 0;
    }
    try {
      return copy.sizeBytes != 0 ? copy.sizeBytes : read(id, ExtentReader::size);
    } catch (TrivetException e) {
      LOG.debug("the size of extent {} is unknown", id, e);
      return 0;
    }
  }

  /** Whether the extent's file is being written now. */
  public boolean isArriving(ExtentId id) {
    return index.isArriving(id);
  }

  /** Keeps extents from {@link #deleteUnlessHeld} until it is closed. */
  ExtentStorage.Hold hold(List<ExtentId> ids) {
    List<ExtentId> held = List.copyOf(ids);
    count(held, 1);
    return () -> count(held, -1);
  }

  boolean isHeld(ExtentId id) {
    return holds.containsKey(id);
  }

  private void count(List<ExtentId> ids, int change) {
    renaming.lock();
    try {
      for (ExtentId id : ids) {
        holds.merge(id, change, (old, added) -> old + added == 0 ? null : old + added);
      }
    } finally {
      renaming.unlock();
    }
  }

  /**
   * Unlinks an extent that this node need not keep.
   *
   * @return false if a reader still holds it
   */
  public boolean deleteUnlessHeld(ExtentId id) {
    renaming.lock();
    try {
      if (isHeld(id)) {
        return false;
      }
      delete(id);
      return true;
    } finally {
      renaming.unlock();
    }
  }

  /** Unlinks an extent, if it is present. Readers that have it open can continue. */
  void delete(ExtentId id) {
    renaming.lock();
    try {
      index.beginRemoval(id);
      open.evict(id);
      files.delete(id);
      setAside.remove(id);
    } catch (IOException e) {
      throw Disk.failure("deleting extent " + id, e);
    } finally {
      index.endRemoval(id);
      renaming.unlock();
    }
  }

  /**
   * When an extent's file was completed, by this machine's clock, even if it was set aside since;
   * null if there is no file.
   */
  @Nullable Instant completedAt(ExtentId id) {
    return files.modifiedAt(id, isHere(id));
  }

  /**
   * The ids of local extents, in ascending order. Each call lists whole directories, so pages
   * should be large.
   *
   * @param after the exclusive lower bound; null for none
   */
  public List<ExtentId> ids(@Nullable ExtentId after, int limit) {
    List<ExtentId> ids = new ArrayList<>();
    int partition = after == null ? 0 : after.partition();
    for (; partition < Layout.PARTITIONS && ids.size() < limit; partition++) {
      ids.addAll(idsIn(partition, after, limit - ids.size()));
    }
    return ids;
  }

  /** Like {@link #ids}, for one partition. */
  public List<ExtentId> idsIn(int partition, @Nullable ExtentId after, int limit) {
    try {
      return index.page(partition, after, limit);
    } catch (IOException e) {
      throw Disk.failure("listing the extents of partition " + partition, e);
    }
  }

  /** The ids of extents that were set aside and have not been replaced. */
  public List<ExtentId> damaged() {
    return new ArrayList<>(setAside);
  }

  /** Rejects new extents. Open readers and writers can continue. */
  @Override
  public void close() {
    isClosed = true;
    open.clear();
  }

  void arrived(ExtentId id, long sizeBytes) {
    // A damaged predecessor may still be open.
    open.evict(id);
    index.arrived(id, sizeBytes);
    if (setAside.contains(id)) {
      removeDamaged(id);
    }
  }

  private void removeDamaged(ExtentId id) {
    renaming.lock();
    try {
      // The new copy may have been found damaged too, and is then the file that is set aside.
      if (isHere(id) && setAside.remove(id)) {
        files.deleteDamaged(id);
      }
    } catch (IOException e) {
      LOG.warn("the damaged copy of extent {} could not be removed", id, e);
    } finally {
      renaming.unlock();
    }
  }

  void gaveUp(ExtentId id) {
    index.gaveUp(id);
  }

  private void setAsideVanished(ExtentId id, Copy token) {
    setAside(id, token, "the file of extent " + id + " has vanished");
  }

  /**
   * Sets a file aside, unless it already was or has been replaced.
   *
   * @param token identifies the file
   */
  private void setAside(ExtentId id, Copy token, @Nullable String why) {
    renaming.lock();
    try {
      if (!index.isCurrent(id, token) || !files.markDamaged(id)) {
        return;
      }
      LOG.error("{}; it is set aside until another node's copy is here", why);
      setAside.add(id);
      // Last: this admits an intact copy, which must not be the file that is renamed.
      index.beginRemoval(id);
      open.evict(id);
      index.endRemoval(id);
    } finally {
      renaming.unlock();
    }
  }

  private static TrivetException absent(ExtentId id) {
    return ErrorCode.EXTENT_UNAVAILABLE.exception("extent " + id + " is not on this node");
  }
}
