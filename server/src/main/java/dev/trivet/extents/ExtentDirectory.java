package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The extent files on disk: {@code xx/ID.extent}, where the shard xx is the id's first two digits.
 * A {@code .part} file is incomplete, and a {@code .damaged} file has failed a check.
 *
 * <p>Thread-safe. {@link LocalExtents} orders the operations on one extent.
 */
final class ExtentDirectory {
  static final String PART = ".part";
  private static final String INTACT = ".extent";
  private static final String DAMAGED = ".damaged";
  private static final int ID_DIGITS = 2 * ExtentId.BYTES;

  private final Path root;
  private final Disk disk;

  /** The existing directories {@code xx}. Each is created with its first extent. */
  private final Set<Path> shards = ConcurrentHashMap.newKeySet();

  ExtentDirectory(Path root, Disk disk) {
    this.root = root;
    this.disk = disk;
  }

  /**
   * Creates the directory if necessary and reports its extents. Removes incomplete files, and
   * damaged ones that have an intact copy.
   */
  void load(Consumer<ExtentId> onIntact, Consumer<ExtentId> onDamaged) throws IOException {
    Files.createDirectories(root);
    try (Stream<Path> listed = Files.list(root)) {
      listed.filter(ExtentDirectory::isShard).forEach(shards::add);
    }
    for (Path shard : shards) {
      list(shard, onIntact, onDamaged);
    }
    Folders.sync(root);
    Folders.sync(root.toAbsolutePath().resolve("..").normalize());
  }

  Path intact(ExtentId id) {
    return shard(id).resolve(id + INTACT);
  }

  Path damaged(ExtentId id) {
    return shard(id).resolve(id + DAMAGED);
  }

  /** Throws {@link NoSuchFileException} if the intact file is known to be missing. */
  void requireExists(ExtentId id) throws IOException {
    Path file = intact(id);
    if (disk.callInPlace(() -> Files.notExists(file))) {
      throw new NoSuchFileException(file.toString());
    }
  }

  /** Durably creates the directory for an extent's file. */
  void createShard(ExtentId id) {
    Path shard = shard(id);
    if (shards.contains(shard)) {
      return;
    }
    try {
      disk.run(
          () -> {
            try {
              // Never create the parent: if that is missing, the disk is gone.
              Files.createDirectory(shard);
            } catch (FileAlreadyExistsException _) {
              // Created concurrently for another extent, whose thread may not have synced it yet.
            }
          });
      disk.sync(() -> Folders.sync(root));
    } catch (IOException e) {
      throw Disk.failure("creating the directory " + shard, e);
    }
    shards.add(shard);
  }

  void delete(ExtentId id) throws IOException {
    disk.run(
        () -> {
          Files.deleteIfExists(intact(id));
          Files.deleteIfExists(damaged(id));
        });
  }

  void deleteDamaged(ExtentId id) throws IOException {
    disk.run(() -> Files.deleteIfExists(damaged(id)));
  }

  /** The modification time of the intact or the damaged file; null if it does not exist. */
  @Nullable Instant modifiedAt(ExtentId id, boolean isIntact) {
    Path file = isIntact ? intact(id) : damaged(id);
    try {
      return disk.call(() -> Files.getLastModifiedTime(file).toInstant());
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException e) {
      throw Disk.failure("reading the age of extent " + id, e);
    }
  }

  /**
   * Renames a damaged file. Returns false if that fails too, as when the entire disk is gone;
   * nothing is repaired then.
   */
  boolean markDamaged(ExtentId id) {
    try {
      disk.run(() -> Files.move(intact(id), damaged(id), StandardCopyOption.ATOMIC_MOVE));
      return true;
    } catch (NoSuchFileException _) {
      // It has vanished, which is the damage.
      return true;
    } catch (IOException e) {
      LocalExtents.LOG.warn(
          getMarker("LocalExtents.the-damaged-file-of-extent-stays-until-it-can-be-renamed"),
          "the damaged file of extent {} stays until it can be renamed",
          id,
          e);
      return false;
    }
  }

  private void list(Path shard, Consumer<ExtentId> onIntact, Consumer<ExtentId> onDamaged)
      throws IOException {
    List<Path> files;
    try (Stream<Path> listed = Files.list(shard)) {
      files = listed.toList();
    }
    List<ExtentId> damaged = new ArrayList<>();
    for (Path file : files) {
      String name = String.valueOf(file.getFileName());
      ExtentId id = id(name, shard);
      if (id == null) {
        LocalExtents.LOG.warn(
            getMarker("LocalExtents.is-none-of-ours-and-left-alone"),
            "ignoring the unknown file {}",
            file);
      } else if (name.endsWith(PART)) {
        Files.delete(file);
      } else if (name.endsWith(INTACT)) {
        onIntact.accept(id);
      } else if (name.endsWith(DAMAGED)) {
        damaged.add(id);
      }
    }
    for (ExtentId id : damaged) {
      if (files.contains(intact(id))) {
        Files.deleteIfExists(damaged(id));
      } else {
        onDamaged.accept(id);
      }
    }
  }

  /** Returns null unless the name is that of an extent file in the right directory. */
  private static @Nullable ExtentId id(String name, Path shard) {
    if (name.matches("[0-9a-f]{" + ID_DIGITS + "}\\.(extent|extent\\.part|damaged)")
        && name.startsWith(String.valueOf(shard.getFileName()))) {
      return ExtentId.parse(name.substring(0, ID_DIGITS));
    }
    return null;
  }

  private static boolean isShard(Path path) {
    return String.valueOf(path.getFileName()).matches("[0-9a-f]{2}") && Files.isDirectory(path);
  }

  private Path shard(ExtentId id) {
    return root.resolve(id.toString().substring(0, 2));
  }
}
