package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.repository.Recipe;
import java.util.List;

/** The copies that the remaining backups of a prune need. Lookups are thread-safe. */
final class UsedContent implements AutoCloseable {
  private final Repository repository;
  private final Catalog catalog;
  private final ContentReader reader;

  /** By {@link StoredFile#keyOf}: the one copy to keep, or nothing to keep all. */
  private final DiskMap used = new DiskMap();

  private final DiskMap visitedParts = new DiskMap();
  private final DiskMap damagedParts = new DiskMap();

  /** The keys of content whose copies were all read, and are all damaged. */
  private final DiskMap unreadable = new DiskMap();

  private volatile boolean isAnyMissing;

  UsedContent(Repository repository, Catalog catalog) {
    this.repository = repository;
    this.catalog = catalog;
    this.reader = new ContentReader(repository, catalog);
  }

  /**
   * Adds a backup's files, and returns whether none of them is known to be missing or damaged.
   * Throws REPOSITORY_DAMAGED if any part of the backup's index cannot be read.
   */
  boolean add(BackupSummary backup) {
    var _ = used.add(StoredFile.keyOf(StoredFile.of(backup.getIndex()).name()));
    boolean isIntact = true;
    for (SavedSection section : repository.openIndex(backup).sections()) {
      for (SectionIndex part : section.inlineParts()) {
        isIntact &= addPart(part);
      }
      Workers.forEach(
          section.header().getPartsList(),
          part -> {
            if (visitedParts.add(part.getHash())) {
              addFile(StoredFile.of(part));
              if (!addPart(SavedSection.parsePart(reader.read(part)))) {
                var _ = damagedParts.add(part.getHash());
              }
            }
          });
      isIntact &=
          section.header().getPartsList().stream()
              .noneMatch(part -> damagedParts.contains(part.getHash()));
    }
    return isIntact;
  }

  /** Returns whether all files of the part are usable, as far as that is known. */
  private boolean addPart(SectionIndex part) {
    boolean isIntact = true;
    for (StoredFile file : StoredFile.eachOf(part)) {
      isIntact &= addContent(file);
    }
    return isIntact;
  }

  /** Keeps every way to read a file, and returns whether one of them is usable. */
  private boolean addContent(StoredFile file) {
    List<Recipe> recipes = catalog.recipes().of(file);
    boolean isIntact = false;
    if (recipes.isEmpty() || !catalog.copiesOf(file.name()).isEmpty()) {
      isIntact = addCopy(file);
    } else {
      var _ = used.add(StoredFile.keyOf(file.name()));
    }
    for (Recipe recipe : recipes) {
      boolean hasAll = true;
      for (Fragments.Placed fragment : Fragments.of(recipe)) {
        hasAll &= addCopy(fragment.file());
      }
      isIntact |= hasAll;
    }
    return isIntact;
  }

  private boolean addCopy(StoredFile file) {
    addFile(file);
    return catalog.hasCopy(file) && !unreadable.contains(StoredFile.keyOf(file.name()));
  }

  /** A duplicate is given up only for a copy that has just been read. */
  private void addFile(StoredFile file) {
    ByteString key = StoredFile.keyOf(file.name());
    if (!used.add(key)) {
      return;
    }
    List<Copy> copies = catalog.copiesOf(file.name());
    if (copies.isEmpty()) {
      isAnyMissing = true;
    } else if (copies.size() > 1) {
      copies.stream()
          .filter(copy -> reader.isIntact(file, copy))
          .findFirst()
          .ifPresentOrElse(copy -> used.put(key, copy.toBytes()), () -> unreadable.add(key));
    }
  }

  /** Whether a remaining backup needs the content with this {@link StoredFile#keyOf key}. */
  boolean containsKey(ByteString key) {
    return used.contains(key);
  }

  /** Whether the copy of the named content must stay. */
  boolean contains(String name, Copy copy) {
    ByteString kept = used.get(StoredFile.keyOf(name));
    if (kept == null || kept.isEmpty()) {
      return kept != null;
    }
    // Not by length, because one file may have been listed with two sizes.
    Copy chosen = Copy.parseAll(kept).getFirst();
    return chosen.offset() == copy.offset() && chosen.fileName(name).equals(copy.fileName(name));
  }

  /** Whether some content has no known copy. It may be in a pack whose table is damaged. */
  boolean isAnyMissing() {
    return isAnyMissing;
  }

  @Override
  public void close() {
    List.of(used, visitedParts, damagedParts, unreadable).forEach(DiskMap::close);
  }
}
