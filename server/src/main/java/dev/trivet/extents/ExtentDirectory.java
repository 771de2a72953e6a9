package dev.trivet.extents;

import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Iterator;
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

  /** Creates the directory if necessary. Lists no shard. */
  void open() throws IOException {
    Files.createDirectories(root);
    try (Stream<Path> listed = Files.list(root)) {
      listed.filter(ExtentDirectory::isShard).forEach(shards::add);
    }

    Directories.sync(root);
    Directories.sync(root.toAbsolutePath().resolve("..").normalize());
  }

  Path intact(ExtentId id) {
    return shard(id).resolve(id + INTACT);
  }

  Path damaged(ExtentId id) {
    return shard(id).resolve(id + DAMAGED);
  }

  Path incomplete(ExtentId id) {
    return shard(id).resolve(id + INTACT + PART);
  }

  /** Whether the directory has the intact file; false if the disk cannot tell. */
  boolean hasIntact(ExtentId id) {
    Path file = intact(id);
    try {
      // Not through Disk: the apply thread must not queue behind reads and writes.
      return file.getFileSystem().provider().readAttributesIfExists(file, BasicFileAttributes.class)
          != null;
    } catch (IOException _) {
      return isListed(id);
    }
  }

  /** A file whose inode is unreadable still has to be set aside or unlinked. */
  private boolean isListed(ExtentId id) {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(shard(id), intact(id)::equals)) {
      return found.iterator().hasNext();
    } catch (IOException | DirectoryIteratorException _) {
      return false;
    }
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
      disk.run(() -> {
        try {
          // Never create the parent: if that is missing, the disk is gone.
          Files.createDirectory(shard);
        } catch (FileAlreadyExistsException _) {
          // Created concurrently for another extent, whose thread may not have synced it yet.
        }
      });
      disk.sync(() -> Directories.sync(root));
    } catch (IOException e) {
      throw Disk.failure("creating the directory " + shard, e);
    }
    shards.add(shard);
  }

  void delete(ExtentId id) throws IOException {
    disk.run(() -> {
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
      LocalExtents.LOG.warn("the damaged file of extent {} stays until it can be renamed", id, e);
      return false;
    }
  }

  /**
   * Reports the intact files of a partition, in no order.
   *
   * @return false if it stopped after {@code maxNames} names
   */
  boolean listIntact(int partition, long maxNames, Consumer<ExtentId> onIntact) throws IOException {
    return disk.call(() ->
        list(
            partition,
            maxNames,
            name -> {
              ExtentId id = id(name, partition, INTACT);
              if (id != null) {
                onIntact.accept(id);
              }
            }));
  }

  /** Reports the incomplete and the damaged files of a partition, and logs unknown ones. */
  void listLeftovers(int partition, Consumer<ExtentId> onIncomplete, Consumer<ExtentId> onDamaged)
      throws IOException {
    var _ =
        list(
            partition,
            Long.MAX_VALUE,
            name -> {
              ExtentId incomplete = id(name, partition, INTACT + PART);
              ExtentId damaged = id(name, partition, DAMAGED);
              if (incomplete != null) {
                onIncomplete.accept(incomplete);
              } else if (damaged != null) {
                onDamaged.accept(damaged);
              } else if (id(name, partition, INTACT) == null) {
                LocalExtents.LOG.warn(
                    "ignoring the unknown file {}", shard(partition).resolve(name));
              }
            });
  }

  private boolean list(int partition, long maxNames, Consumer<String> onName) throws IOException {
    Path shard = shard(partition);
    if (!shards.contains(shard) && !Files.isDirectory(shard)) {
      return true;
    }
    try (DirectoryStream<Path> listed = Files.newDirectoryStream(shard)) {
      Iterator<Path> names = listed.iterator();
      for (long count = 0; count < maxNames && names.hasNext(); count++) {
        onName.accept(String.valueOf(names.next().getFileName()));
      }
      return !names.hasNext();
    } catch (NoSuchFileException _) {
      // The next extent creates it again.
      shards.remove(shard);
      return true;
    } catch (DirectoryIteratorException e) {
      throw new IOException("failed to list " + shard, e);
    }
  }

  /** Returns null unless the name is an id of this partition followed by the suffix. */
  private static @Nullable ExtentId id(String name, int partition, String suffix) {
    if (name.length() != ID_DIGITS + suffix.length() || !name.endsWith(suffix)) {
      return null;
    }
    for (int i = 0; i < ID_DIGITS; i++) {
      if (!HexFormat.isHexDigit(name.charAt(i)) || Character.isUpperCase(name.charAt(i))) {
        return null;
      }
    }
    ExtentId id =
        new ExtentId(
            HexFormat.fromHexDigitsToLong(name, 0, ID_DIGITS / 2),
            HexFormat.fromHexDigitsToLong(name, ID_DIGITS / 2, ID_DIGITS));
    return id.partition() == partition ? id : null;
  }

  private static boolean isShard(Path path) {
    return String.valueOf(path.getFileName()).matches("[0-9a-f]{2}") && Files.isDirectory(path);
  }

  private Path shard(ExtentId id) {
    return shard(id.partition());
  }

  private Path shard(int partition) {
    return root.resolve(HexFormat.of().toHexDigits((byte) partition));
  }
}
