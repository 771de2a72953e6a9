package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.state.ExtentPresence;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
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
 * <p>Thread-safe. The ids are indexed in memory, at about 80 bytes each.
 */
public final class LocalExtents implements ExtentPresence, AutoCloseable {
  static final Logger LOG = LoggerFactory.getLogger(LocalExtents.class);

  /** The shared token of all files found at startup. A replacement file gets its own token. */
  private static final Copy FOUND_AT_START = new Copy(0);

  private final ExtentDirectory files;
  private final Disk disk = new Disk();
  private final DiskSpace space;

  /**
   * The local extents, each with a token of its file, so that a reader that finds damage in a file
   * that was replaced meanwhile does not set the new one aside.
   */
  private final ConcurrentNavigableMap<ExtentId, Copy> here = new ConcurrentSkipListMap<>();

  private final Set<ExtentId> arriving = ConcurrentHashMap.newKeySet();
  private final Set<ExtentId> setAside = ConcurrentHashMap.newKeySet();

  /** The number of readers that hold each extent. Changed under {@link #renaming}. */
  private final Map<ExtentId, Integer> holds = new ConcurrentHashMap<>();

  /** Held while a file is renamed or removed and its in-memory state is updated. */
  private final ReentrantLock renaming = new ReentrantLock();

  private final OpenExtents open = OpenExtents.withinDescriptorLimit();
  private volatile IntSupplier featureLevel = () -> 0;
  private volatile boolean isClosed;

  /** The token of a file. Not a record: tokens are compared by identity. */
  private static final class Copy {
    /** 0 if only the file knows it. */
    final long sizeBytes;

    Copy(long sizeBytes) {
      this.sizeBytes = sizeBytes;
    }
  }

  private LocalExtents(Path folder, DiskSpace space) {
    this.space = space;
    this.files = new ExtentDirectory(folder, disk);
  }

  /**
   * Opens and lists the directory, creating it if necessary. Removes the files that were incomplete
   * when the node stopped.
   *
   * @throws IOException if the directory cannot be created, listed or written
   */
  public static LocalExtents open(Path folder) throws IOException {
    return open(folder, DiskSpace.UNKNOWN);
  }

  /** Like {@link #open(Path)}, but extents are rejected at the hard limit of this disk. */
  public static LocalExtents open(Path folder, DiskSpace space) throws IOException {
    LocalExtents extents = new LocalExtents(folder, space);
    extents.files.load(id -> extents.here.put(id, FOUND_AT_START), extents.setAside::add);
    return extents;
  }

  @Override
  public boolean isHere(ExtentId id) {
    return here.containsKey(id);
  }

  /** Selects the format of new files by the cluster's feature level; until then, the oldest. */
  public void follow(IntSupplier clusterFeatureLevel) {
    featureLevel = clusterFeatureLevel;
  }

  int formatVersion() {
    return ExtentFormat.versionAt(featureLevel.getAsInt());
  }

  /** The disk that holds the extents. */
  public DiskSpace space() {
    return space;
  }

  /** How many extents are here. */
  public int count() {
    return here.size();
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
    Copy token = here.get(id);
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
      setAside(id, token, "the file of extent " + id + " has vanished");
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
      if (isClosed || !token.equals(here.get(id))) {
        // Deleted or set aside meanwhile, and that eviction may have come before the entry.
        open.evict(id);
      }
    }
    return entry;
  }

  private <T> T readSetAside(ExtentId id, Reading<T> reading) {
    // It may have been repaired since the caller checked.
    if (!setAside.contains(id) && !isHere(id)) {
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
      return ExtentReader.open(disk, files.damaged(id), id);
    } catch (NoSuchFileException _) {
      // An intact copy may just have replaced it.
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
    if (!arriving.add(id)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("extent " + id + " is being written already");
    }
    boolean isBegun = false;
    try {
      if (isHere(id)) {
        throw ErrorCode.INVALID_ARGUMENT.exception("extent " + id + " is here already");
      }
      space.requireRoom(1, mayUseReserve);
      files.createShard(id);
      ExtentWriter writer = ExtentWriter.create(this, disk, id, files.intact(id), beganMillis);
      writer.setMayUseReserve(mayUseReserve);
      isBegun = true;
      return writer;
    } finally {
      if (!isBegun) {
        arriving.remove(id);
      }
    }
  }

  /** The size of an extent; 0 if it is not here or its file cannot be read. */
  long size(ExtentId id) {
    Copy copy = here.get(id);
    if (copy == null) {
      return 0;
    }
    try {
      return copy.sizeBytes != 0 ? copy.sizeBytes : read(id, ExtentReader::size);
    } catch (TrivetException e) {
      LOG.debug(
          getMarker("LocalExtents.the-size-of-extent-is-unknown"),
          "the size of extent {} is unknown",
          id,
          e);
      return 0;
    }
  }

  /** Whether the extent's file is being written now. */
  public boolean isArriving(ExtentId id) {
    return arriving.contains(id);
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
      Copy arrival = here.remove(id);
      open.evict(id);
      try {
        files.delete(id);
      } catch (IOException e) {
        if (arrival != null) {
          // A later round must find it.
          here.put(id, arrival);
        }
        throw Disk.failure("deleting extent " + id, e);
      }
      setAside.remove(id);
    } finally {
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
   * The ids of local extents, in ascending order.
   *
   * @param after the exclusive lower bound; null for none
   */
  public List<ExtentId> ids(@Nullable ExtentId after, int limit) {
    NavigableSet<ExtentId> all = here.navigableKeySet();
    NavigableSet<ExtentId> rest = after == null ? all : all.tailSet(after, false);
    return rest.stream().limit(limit).toList();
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
    here.put(id, new Copy(sizeBytes));
    arriving.remove(id);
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
      LOG.warn(
          getMarker("LocalExtents.the-damaged-copy-of-extent-could-not-be-removed"),
          "the damaged copy of extent {} could not be removed",
          id,
          e);
    } finally {
      renaming.unlock();
    }
  }

  void gaveUp(ExtentId id) {
    arriving.remove(id);
  }

  /**
   * Sets a file aside, unless it already was or has been replaced.
   *
   * @param token identifies the file
   */
  private void setAside(ExtentId id, Copy token, @Nullable String why) {
    renaming.lock();
    try {
      if (!token.equals(here.get(id)) || !files.markDamaged(id)) {
        return;
      }
      LOG.error(
          getMarker("LocalExtents.it-is-set-aside-until-another-node-s-copy-is-here"),
          "{}; it is set aside until another node's copy is here",
          why);
      setAside.add(id);
      // Last: this admits an intact copy, which must not be the file that is renamed.
      here.remove(id);
      open.evict(id);
    } finally {
      renaming.unlock();
    }
  }

  private static TrivetException absent(ExtentId id) {
    return ErrorCode.EXTENT_UNAVAILABLE.exception("extent " + id + " is not on this node");
  }
}
