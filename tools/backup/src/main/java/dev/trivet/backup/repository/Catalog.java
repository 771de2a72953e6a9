package dev.trivet.backup.repository;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.localio.DiskMap;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where each chunk and piece of a repository is stored. A command builds it in temporary files from
 * listings. Backups name only content, so a prune can move that, and a later backup can replace a
 * damaged copy for all earlier ones. Thread-safe.
 */
final class Catalog implements AutoCloseable {
  /** The content's name, and the file's size if it is compressed. */
  private static final Pattern OWN_FILE =
      Pattern.compile(
          "(?<name>meta/([0-9a-f]{2})/\\2[0-9a-f]{62}|data/([0-9a-f]{2})/\\3[0-9a-f]{30}\\.(?:0|[1-9][0-9]{0,8}))"
              + "(?:-(?<size>[1-9][0-9]{0,8}))?");

  private static final Pattern MIRROR =
      Pattern.compile("mirror/meta/([0-9a-f]{2})/\\1[0-9a-f]{62}");

  private final Repository repository;
  private final Packs packs;
  private final Recipes recipes;

  /** By {@link StoredFile#keyOf}. Copies are only appended, so their positions are stable. */
  private final DiskMap copies = new DiskMap();

  /** By hash: the size of the mirror of a root, part or chunk. */
  private final DiskMap mirrors = new DiskMap();

  /** The causes for which the storage was listed again. */
  @GuardedBy("this") private final DiskMap refreshes = new DiskMap();

  private Catalog(Repository repository) {
    this.repository = repository;
    this.packs = new Packs(repository);
    this.recipes = new Recipes(repository);
  }

  static Catalog load(Repository repository) {
    return load(repository, _ -> {});
  }

  /** Lists the repository, and passes temporary and foreign files to {@code others}. */
  static Catalog load(Repository repository, Consumer<Storage.Entry> others) {
    Catalog catalog = new Catalog(repository);
    try {
      catalog.listFiles(others);
      catalog.listPacks(others);
      return catalog;
    } catch (RuntimeException e) {
      catalog.close();
      throw e;
    }
  }

  private void listFiles(Consumer<Storage.Entry> others) {
    recipes.list(others);
    repository
        .storage()
        .list(
            Mirror.of(StoredFile.METADATA),
            file -> {
              if (MIRROR.matcher(file.name()).matches()) {
                addMirror(Mirror.originalOf(file.name()), file.sizeBytes());
              } else {
                others.accept(file);
              }
            });
    for (String directory : List.of(StoredFile.METADATA, StoredFile.DATA)) {
      repository
          .storage()
          .list(
              directory,
              file -> {
                Matcher own = OWN_FILE.matcher(file.name());
                if (own.matches()) {
                  String size = own.group("size");
                  add(
                      own.group("name"),
                      Copy.inFile(size == null ? 0 : Integer.parseInt(size), file.sizeBytes()));
                } else {
                  others.accept(file);
                }
              });
    }
  }

  private void listPacks(Consumer<Storage.Entry> others) {
    packs.list(member -> add(member.name(), member.copy()), others);
  }

  /**
   * Lists everything a second time, but never a third. A listing during a prune can miss both an
   * old pack and its replacement, which the next listing then has.
   */
  synchronized void refreshOnce() {
    if (!refreshes.contains(ByteString.EMPTY)) {
      listFiles(_ -> {});
      refreshAfterLossOf(ByteString.EMPTY);
    }
  }

  /** Finds the replacement of a pack that is gone, which was written before its deletion. */
  synchronized void refreshAfterLossOf(ByteString pack) {
    if (!refreshes.contains(pack)) {
      listPacks(_ -> {});
      var _ = refreshes.add(pack);
    }
  }

  void add(String name, Copy copy) {
    var _ =
        copies.update(
            StoredFile.keyOf(name),
            known -> {
              if (known == null) {
                return copy.toBytes();
              }
              return Copy.parseAll(known).contains(copy) ? known : known.concat(copy.toBytes());
            });
  }

  void addMirror(String name, long sizeBytes) {
    mirrors.put(StoredFile.keyOf(name), DiskMap.bytes(sizeBytes));
  }

  boolean hasMirror(StoredFile file) {
    return mirrors.contains(StoredFile.keyOf(file.name()));
  }

  /**
   * The {@link StoredFile#keyOf keys} of the metadata that has a mirror, with the mirror's size.
   */
  Iterable<DiskMap.Entry> mirrors() {
    return mirrors;
  }

  /** Whether any content, pack or mirror of content was listed. */
  boolean hasFiles() {
    return copies.size() > 0 || mirrors.size() > 0 || packs.all().iterator().hasNext();
  }

  List<Copy> copiesOf(String name) {
    ByteString known = copies.get(StoredFile.keyOf(name));
    return known == null ? List.of() : Copy.parseAll(known);
  }

  /** Whether a copy was listed, or a recipe and copies of all its fragments. */
  boolean has(StoredFile file) {
    return hasCopy(file)
        || recipes.of(file).stream()
            .anyMatch(
                recipe -> Fragments.of(recipe).stream().allMatch(each -> hasCopy(each.file())));
  }

  /** Whether a copy of the right size was listed. */
  boolean hasCopy(StoredFile file) {
    long plainBytes = file.sizeBytes() + repository.envelope().overheadBytes();
    return copiesOf(file.name()).stream().anyMatch(copy -> copy.isComplete(plainBytes));
  }

  /** Visits the copies that have files of their own, with their content's names. */
  void forEachUnpacked(BiConsumer<String, Copy> visitor) {
    for (DiskMap.Entry entry : copies) {
      for (Copy copy : Copy.parseAll(entry.value())) {
        if (!copy.isPacked()) {
          visitor.accept(StoredFile.nameOf(entry.key()), copy);
        }
      }
    }
  }

  Recipes recipes() {
    return recipes;
  }

  Packs packs() {
    return packs;
  }

  @Override
  public synchronized void close() {
    copies.close();
    mirrors.close();
    refreshes.close();
    packs.close();
    recipes.close();
  }
}
