package dev.trivet.backup.repository;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.repository.ListedPack;
import dev.trivet.proto.repository.PackIndex;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The packs of a repository, and the index files that repeat their tables. The listing alone says
 * which packs exist. An index file only saves requests, so it may be stale, damaged or missing.
 *
 * <p>Thread-safe, but only one thread at a time may list or write index files.
 */
final class Packs implements AutoCloseable {
  static final String INDEX = "index";

  private static final Pattern NAME =
      Pattern.compile("(?:packs|index)/([0-9a-f]{2})/(\\1[0-9a-f]{30})");
  private static final int ID_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int INDEX_BYTES = 1 << 20;

  /** Each backup adds a small index file. A prune merges them once there are this many. */
  private static final int MAX_SMALL_INDEXES = 8;

  /**
   * A pack in the storage.
   *
   * @param modifiedMillis by the storage's clock; 0 if this object has written it
   * @param members without those that a truncation has cut off; null if its table cannot be read
   */
  record Pack(
      ByteString id,
      long sizeBytes,
      long modifiedMillis,
      @Nullable List<PackFile.Member> members) {}

  private final Repository repository;

  private final AtomicLong writtenBytes = new AtomicLong();

  // By a pack's id: its size, its time, its ListedPack, and the id of the index file that has its
  // table.
  private final DiskMap sizes = new DiskMap();
  private final DiskMap times = new DiskMap();
  private final DiskMap tables = new DiskMap();
  private final DiskMap indexOfPack = new DiskMap();
  private final DiskMap deleted = new DiskMap();
  private final DiskMap unreadable = new DiskMap();

  // Sets of the ids of index files.
  private final DiskMap readIndexes = new DiskMap();
  private final DiskMap smallIndexes = new DiskMap();
  private final DiskMap staleIndexes = new DiskMap();

  Packs(Repository repository) {
    this.repository = repository;
  }

  /**
   * Lists the packs.
   *
   * @param found receives the members of those that were unknown
   * @param others receives the files that are neither packs nor index files
   */
  void list(Consumer<PackFile.Member> found, Consumer<Storage.Entry> others) {
    listIds(
        PackFile.DIRECTORY,
        others,
        (id, file) -> {
          sizes.put(id, DiskMap.bytes(file.sizeBytes()));
          times.put(id, DiskMap.bytes(file.modifiedMillis()));
        });
    listIds(
        INDEX,
        others,
        (id, _) -> {
          if (readIndexes.add(id)) {
            readIndex(id, found);
          }
        });
    Workers.forEach(
        Iterables.filter(sizes, pack -> !tables.contains(pack.key())),
        pack -> {
          try {
            ListedPack table = PackFile.readTable(repository, pack.key());
            if (table != null) {
              add(table, found);
            }
          } catch (TrivetException e) {
            Envelope.requireDamage(e);
            if (unreadable.add(pack.key())) {
              repository.progress().note("warning: " + e.getMessage());
            }
          }
        });
  }

  private void listIds(
      String directory,
      Consumer<Storage.Entry> others,
      BiConsumer<ByteString, Storage.Entry> visitor) {
    repository
        .storage()
        .list(
            directory,
            file -> {
              Matcher name = NAME.matcher(file.name());
              if (name.matches()) {
                visitor.accept(ByteString.fromHex(name.group(2)), file);
              } else {
                others.accept(file);
              }
            });
  }

  private void readIndex(ByteString id, Consumer<PackFile.Member> found) {
    String name = StoredFile.name(INDEX, id);
    byte[] file = repository.get(name);
    if (file == null) {
      return;
    }
    PackIndex index;
    try {
      index = Repository.parse(PackIndex.parser(), name, repository.envelope().open(name, file));
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      repository
          .progress()
          .note("warning: " + e.getMessage() + "; no backup needs it, and a prune replaces it");
      var _ = staleIndexes.add(id);
      return;
    }
    if (file.length < INDEX_BYTES / 2) {
      var _ = smallIndexes.add(id);
    }
    for (ListedPack table : index.getPacksList()) {
      if (sizes.contains(table.getId()) && !tables.contains(table.getId())) {
        indexOfPack.put(table.getId(), id);
        add(table, found);
      } else {
        var _ = staleIndexes.add(id);
      }
    }
  }

  private void add(ListedPack table, Consumer<PackFile.Member> found) {
    tables.put(table.getId(), table.toByteString());
    members(table).forEach(found);
  }

  private List<PackFile.Member> members(ListedPack table) {
    long size = sizeOf(table.getId());
    return PackFile.members(table).stream().filter(member -> member.copy().end() <= size).toList();
  }

  private long sizeOf(ByteString id) {
    return DiskMap.number(requireNonNull(sizes.get(id)));
  }

  Pack get(ByteString id) {
    ByteString table = tables.get(id);
    ByteString time = times.get(id);
    return new Pack(
        id,
        sizeOf(id),
        time == null ? 0 : DiskMap.number(time),
        table == null ? null : members(parse(id, table)));
  }

  /** The packs that were listed or written. */
  Iterable<Pack> all() {
    return Iterables.transform(sizes, entry -> get(entry.key()));
  }

  /** Writes a pack of at least one frame, and returns its name. */
  String write(List<PackFile.Frame> frames) {
    ListedPack table = PackFile.write(repository, newId(), frames);
    int size = PackFile.members(table).getLast().copy().end();
    tables.put(table.getId(), table.toByteString());
    sizes.put(table.getId(), DiskMap.bytes(size));
    writtenBytes.addAndGet(size);
    return PackFile.name(table.getId());
  }

  /** Writes the frames as a new pack, and deletes the old packs once that is durable. */
  void replace(List<ByteString> ids, List<PackFile.Frame> frames, RepositoryLock lock) {
    if (!frames.isEmpty()) {
      repository.storage().sync(write(frames));
      lock.requireStored();
    }
    for (ByteString id : ids) {
      lock.requireHeld();
      repository.storage().delete(PackFile.name(id));
      var _ = deleted.add(id);
      ByteString index = indexOfPack.get(id);
      if (index != null) {
        var _ = staleIndexes.add(index);
      }
    }
  }

  /** Of the packs and index files that this object has written. */
  long writtenBytes() {
    return writtenBytes.get();
  }

  /** Writes index files for the packs that none lists. */
  void extendIndex() {
    writeIndex(id -> !indexOfPack.contains(id));
  }

  /** Also replaces the index files that are stale or too many. Needs the exclusive lock. */
  void compactIndex() {
    if (smallIndexes.size() >= MAX_SMALL_INDEXES) {
      smallIndexes.forEach(index -> staleIndexes.add(index.key()));
    }
    writeIndex(id -> {
      ByteString index = indexOfPack.get(id);
      return index == null || staleIndexes.contains(index);
    });
    Workers.forEach(
        staleIndexes, index -> repository.storage().delete(StoredFile.name(INDEX, index.key())));
  }

  private void writeIndex(Predicate<ByteString> isWanted) {
    PackIndex.Builder index = PackIndex.newBuilder();
    int bytes = 0;
    for (DiskMap.Entry table : tables) {
      if (!deleted.contains(table.key()) && isWanted.test(table.key())) {
        index.addPacks(parse(table.key(), table.value()));
        bytes += table.value().size();
        if (bytes >= INDEX_BYTES) {
          putIndex(index.build());
          index.clear();
          bytes = 0;
        }
      }
    }
    if (bytes > 0) {
      putIndex(index.build());
    }
  }

  private void putIndex(PackIndex index) {
    String name = StoredFile.name(INDEX, newId());
    byte[] file = repository.envelope().seal(name, index.toByteArray());
    repository.put(name, file);
    repository.storage().sync(name);
    writtenBytes.addAndGet(file.length);
  }

  private static ListedPack parse(ByteString id, ByteString table) {
    return Repository.parse(ListedPack.parser(), PackFile.name(id), table.toByteArray());
  }

  /** For a pack, an index file or a file of recipes. */
  static ByteString newId() {
    byte[] id = new byte[ID_BYTES];
    RANDOM.nextBytes(id);
    return ByteString.copyFrom(id);
  }

  @Override
  public void close() {
    List.of(
            sizes,
            times,
            tables,
            indexOfPack,
            deleted,
            unreadable,
            readIndexes,
            smallIndexes,
            staleIndexes)
        .forEach(DiskMap::close);
  }
}
