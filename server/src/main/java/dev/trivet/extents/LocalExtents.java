package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.state.ExtentPresence;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Folders;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The extents on this node's disk, one file each: {@code xx/ID.extent}, where xx are the id's first
 * two digits. A {@code .part} file is incomplete. A {@code .damaged} file failed a check and was
 * set aside; it is retained until an intact copy arrives, because its good blocks can still be
 * read.
 *
 * <p>Invariant: {@link #isHere} is true only while an extent's file is complete and fsynced,
 * including its directory entry.
 *
 * <p>Thread-safe. The ids are indexed in memory, at about 80 bytes each.
 */
public final class LocalExtents implements ExtentPresence, AutoCloseable {
  static final Logger LOG = LoggerFactory.getLogger(LocalExtents.class);
  static final String PART = ".part";
  private static final String WHOLE = ".extent";
  private static final String DAMAGED = ".damaged";
  private static final int ID_DIGITS = 2 * ExtentId.BYTES;

  /** The shared token of all files found at startup. A replacement file gets its own token. */
  private static final Copy FOUND_AT_START = new Copy(0);

  private final Path folder;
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

  /** The existing directories {@code xx}. Each is created with its first extent. */
  private final Set<Path> parts = ConcurrentHashMap.newKeySet();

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
    this.folder = folder;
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
    Files.createDirectories(folder);
    List<Path> parts;
    try (Stream<Path> listed = Files.list(folder)) {
      parts = listed.filter(LocalExtents::isPart).toList();
    }
    for (Path part : parts) {
      extents.list(part);
    }
    extents.parts.addAll(parts);
    Folders.sync(folder);
    Folders.sync(folder.toAbsolutePath().resolve("..").normalize());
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
          return reading.from(entry.reader());
        }
      }
      try (ExtentReader reader = ExtentReader.open(disk, file(id, WHOLE), id)) {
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
      entry = open.add(id, ExtentReader.open(disk, file(id, WHOLE), id));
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
      return ExtentReader.open(disk, file(id, DAMAGED), id);
    } catch (NoSuchFileException _) {
      // An intact copy may just have replaced it.
      return ExtentReader.open(disk, file(id, WHOLE), id);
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
      makePart(part(id));
      ExtentWriter writer = ExtentWriter.create(this, disk, id, file(id, WHOLE), beganMillis);
      writer.setMayUseReserve(mayUseReserve);
      isBegun = true;
      return writer;
    } finally {
      if (!isBegun) {
        arriving.remove(id);
      }
    }
  }

  private void makePart(Path part) {
    if (parts.contains(part)) {
      return;
    }
    try {
      disk.run(
          () -> {
            try {
              // Never create the parent: if that is missing, the disk is gone.
              Files.createDirectory(part);
            } catch (FileAlreadyExistsException _) {
              // Created concurrently for another extent, whose thread may not have synced it yet.
            }
          });
      disk.sync(() -> Folders.sync(folder));
    } catch (IOException e) {
      throw Disk.failure("making the folder " + part, e);
    }
    parts.add(part);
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
        disk.run(
            () -> {
              Files.deleteIfExists(file(id, WHOLE));
              Files.deleteIfExists(file(id, DAMAGED));
            });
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
    Path file = file(id, isHere(id) ? WHOLE : DAMAGED);
    try {
      return disk.call(() -> Files.getLastModifiedTime(file).toInstant());
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException e) {
      throw Disk.failure("asking for the age of extent " + id, e);
    }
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
        disk.run(() -> Files.deleteIfExists(file(id, DAMAGED)));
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
      if (!token.equals(here.get(id)) || !isRenamed(id)) {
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

  /**
   * Renames a damaged file. Returns false if that fails too, as when the entire disk is gone;
   * nothing is repaired then.
   */
  private boolean isRenamed(ExtentId id) {
    try {
      disk.run(
          () -> Files.move(file(id, WHOLE), file(id, DAMAGED), StandardCopyOption.ATOMIC_MOVE));
      return true;
    } catch (NoSuchFileException _) {
      // It has vanished, which is the damage.
      return true;
    } catch (IOException e) {
      LOG.warn(
          getMarker("LocalExtents.the-damaged-file-of-extent-stays-until-it-can-be-renamed"),
          "the damaged file of extent {} stays until it can be renamed",
          id,
          e);
      return false;
    }
  }

  private void list(Path part) throws IOException {
    List<Path> files;
    try (Stream<Path> listed = Files.list(part)) {
      files = listed.toList();
    }
    List<ExtentId> damaged = new ArrayList<>();
    for (Path file : files) {
      String name = String.valueOf(file.getFileName());
      ExtentId id = id(name, part);
      if (id == null) {
        LOG.warn(
            getMarker("LocalExtents.is-none-of-ours-and-left-alone"),
            "{} is none of ours and left alone",
            file);
      } else if (name.endsWith(PART)) {
        Files.delete(file);
      } else if (name.endsWith(WHOLE)) {
        here.put(id, FOUND_AT_START);
      } else if (name.endsWith(DAMAGED)) {
        damaged.add(id);
      }
    }
    for (ExtentId id : damaged) {
      if (isHere(id)) {
        Files.deleteIfExists(file(id, DAMAGED));
      } else {
        setAside.add(id);
      }
    }
  }

  /** Returns null unless the name is that of an extent file in the right directory. */
  private static @Nullable ExtentId id(String name, Path part) {
    if (name.matches("[0-9a-f]{" + ID_DIGITS + "}\\.(extent|extent\\.part|damaged)")
        && name.startsWith(String.valueOf(part.getFileName()))) {
      return ExtentId.parse(name.substring(0, ID_DIGITS));
    }
    return null;
  }

  private static boolean isPart(Path path) {
    return String.valueOf(path.getFileName()).matches("[0-9a-f]{2}") && Files.isDirectory(path);
  }

  private Path part(ExtentId id) {
    return folder.resolve(id.toString().substring(0, 2));
  }

  private Path file(ExtentId id, String ending) {
    return part(id).resolve(id + ending);
  }

  private static TrivetException absent(ExtentId id) {
    return ErrorCode.EXTENT_UNAVAILABLE.exception("extent " + id + " is not on this node");
  }
}
