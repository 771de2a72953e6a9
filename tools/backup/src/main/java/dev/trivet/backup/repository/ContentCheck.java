package dev.trivet.backup.repository;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.trivet.backup.format.Salvaged;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.SectionIndex;
import java.util.List;
import java.util.function.Consumer;

/**
 * The state of one verification. It checks each file and each part of an index once. Confined to
 * one thread.
 */
final class ContentCheck implements AutoCloseable {
  private static final int BATCH_FILES = 8192;

  /** How many files are damaged or missing, and the message for the first. */
  record Problems(long count, String first) {
    static final Problems NONE = new Problems(0, "");

    Problems plus(Problems more) {
      return new Problems(count + more.count, count == 0 ? more.first : first);
    }
  }

  private final Repository repository;
  private final boolean readsAll;
  private final Catalog catalog;
  private final ContentReader reader;

  // By StoredFile.keyOf. The values of the second are messages.
  private final DiskMap checked = new DiskMap();
  private final DiskMap problems = new DiskMap();

  /** The hashes of the parts that have no problem. */
  private final DiskMap intactParts = new DiskMap();

  private final DiskMap damagedFileNames = new DiskMap();
  private final DiskMap damagedPackIds = new DiskMap();

  /** By hash: the size of each damaged part or chunk. */
  private final DiskMap damagedMetadata = new DiskMap();

  /** By hash: the size of each part or chunk that has no mirror. */
  private final DiskMap unmirrored = new DiskMap();

  private long expectedBytes;
  private long begunBytes;

  ContentCheck(Repository repository, boolean readsAll) {
    this.repository = repository;
    this.readsAll = readsAll;
    this.catalog = Catalog.load(repository);
    this.reader =
        new ContentReader(
            repository,
            catalog,
            (name, copy) -> {
              var _ =
                  copy.isPacked()
                      ? damagedPackIds.add(copy.pack())
                      : damagedFileNames.add(ByteString.copyFromUtf8(copy.fileName(name)));
            });
  }

  /** Raises the progress bar's total to at least this. */
  void expect(long totalBytes) {
    if (totalBytes > expectedBytes) {
      repository.progress().expect(totalBytes - expectedBytes);
      expectedBytes = totalBytes;
    }
  }

  Problems check(SavedSection section) {
    Problems found = Problems.NONE;
    for (SectionIndex part : section.inlineParts()) {
      found = found.plus(checkListed(part));
    }
    for (MetadataFile part : section.header().getPartsList()) {
      if (!intactParts.contains(part.getHash())) {
        found = found.plus(checkPart(part));
      }
    }
    return found;
  }

  private Problems checkPart(MetadataFile file) {
    var _ = checked.add(file.getHash());
    noteIfUnmirrored(StoredFile.of(file));
    Problems found = Problems.NONE;
    byte[] payload;
    try {
      payload = reader.read(StoredFile.of(file));
    } catch (TrivetException e) {
      addProblem(StoredFile.of(file), e);
      found = new Problems(1, String.valueOf(e.getMessage()));
      Salvaged mirrored = reader.salvage(file);
      if (!mirrored.isIntact()) {
        return found;
      }
      payload = mirrored.bytes().toByteArray();
    }
    found = found.plus(checkListed(SavedSection.parsePart(payload)));
    if (found.count() == 0) {
      var _ = intactParts.add(file.getHash());
    }
    return found;
  }

  private Problems checkListed(SectionIndex part) {
    Problems found = Problems.NONE;
    for (List<StoredFile> files : Iterables.partition(StoredFile.eachOf(part), BATCH_FILES)) {
      List<StoredFile> unchecked =
          files.stream().filter(file -> checked.add(StoredFile.keyOf(file.name()))).toList();
      begunBytes += unchecked.stream().mapToLong(StoredFile::sizeBytes).sum();
      expect(begunBytes);
      unchecked.forEach(this::noteIfUnmirrored);
      if (readsAll) {
        reader.readEach(
            unchecked,
            StoredFile::name,
            (file, source) ->
                checkFile(
                    file,
                    each -> {
                      var _ = source.apply(each);
                    }));
      } else {
        unchecked.forEach(file -> checkFile(file, reader::requireListed));
      }
      for (StoredFile file : files) {
        ByteString problem = problems.get(StoredFile.keyOf(file.name()));
        if (problem != null) {
          found = found.plus(new Problems(1, problem.toStringUtf8()));
        }
      }
    }
    return found;
  }

  private void checkFile(StoredFile file, Consumer<StoredFile> check) {
    try {
      check.accept(file);
    } catch (TrivetException e) {
      addProblem(file, e);
    }
    repository.progress().advance(file.sizeBytes());
  }

  private void noteIfUnmirrored(StoredFile file) {
    if (file.isMetadata() && !catalog.hasMirror(file)) {
      unmirrored.put(StoredFile.keyOf(file.name()), DiskMap.bytes(file.sizeBytes()));
    }
  }

  /** How many of the checked parts and chunks have no mirror. */
  long missingMirrors() {
    return unmirrored.size();
  }

  /** Gives each of those a mirror, unless it cannot be read. */
  void writeMissingMirrors(RepositoryLock lock) {
    Workers.forEach(
        unmirrored,
        entry -> {
          String name = StoredFile.nameOf(entry.key());
          Salvaged file = reader.salvage(new StoredFile(name, DiskMap.number(entry.value())));
          if (file.isIntact()) {
            byte[] payload = file.bytes().toByteArray();
            lock.requireHeld();
            repository.put(
                Mirror.of(name),
                repository.hasFormat2()
                    ? repository.envelope().sealCompressed(name, payload)
                    : repository.envelope().seal(name, payload));
          }
        });
    repository.storage().sync();
  }

  private void addProblem(StoredFile file, TrivetException failure) {
    Envelope.requireDamage(failure);
    if (file.isMetadata()) {
      damagedMetadata.put(StoredFile.keyOf(file.name()), DiskMap.bytes(file.sizeBytes()));
    }
    problems.put(
        StoredFile.keyOf(file.name()),
        ByteString.copyFromUtf8(String.valueOf(failure.getMessage())));
  }

  /**
   * A damaged table is only a warning: if no index file repeats it, its extents count as missing.
   */
  void checkPackTables() {
    Workers.forEach(
        catalog.packs().all(),
        pack -> {
          try {
            var _ = PackFile.readTable(repository, pack.id());
          } catch (TrivetException e) {
            Envelope.requireDamage(e);
            repository.progress().note("warning: " + e.getMessage());
            var _ = damagedPackIds.add(pack.id());
          }
        });
  }

  /** A damaged mirror is only a warning, because no restore needs it while its file is intact. */
  void checkMirrors() {
    Workers.forEach(catalog.mirrors(), mirror -> checkMirror(StoredFile.nameOf(mirror.key())));
    Workers.forEach(catalog.recipes().fileNames(), this::checkMirror);
  }

  private void checkMirror(String name) {
    byte[] frame = repository.get(Mirror.of(name));
    if (frame != null && Envelope.damageOf(() -> repository.envelope().open(name, frame)) != null) {
      repository
          .progress()
          .note("warning: the repository's file " + Mirror.of(name) + " is damaged");
      var _ = damagedFileNames.add(ByteString.copyFromUtf8(Mirror.of(name)));
    }
  }

  /** A pack whose content is unknown is left to a prune, because no backup reuses it. */
  void deleteDamaged(RepositoryLock lock) {
    catalog.recipes().deleteDamaged(lock);
    Workers.forEach(
        damagedFileNames, file -> repository.storage().delete(file.key().toStringUtf8()));
    // Before the packs are replaced, which may have fragments that a mirror needs.
    Workers.forEach(
        damagedMetadata,
        file ->
            replaceFromMirror(
                new StoredFile(StoredFile.nameOf(file.key()), DiskMap.number(file.value())), lock));
    Workers.forEach(
        damagedPackIds,
        pack -> {
          List<PackFile.Member> members = catalog.packs().get(pack.key()).members();
          if (members != null) {
            catalog
                .packs()
                .replace(
                    List.of(pack.key()),
                    PackFile.readIntact(repository, pack.key(), members),
                    lock);
          }
        });
  }

  private void replaceFromMirror(StoredFile file, RepositoryLock lock) {
    Salvaged salvaged = new ContentReader(repository, catalog).salvage(file);
    if (salvaged.isIntact()) {
      lock.requireHeld();
      var _ = repository.write(file, salvaged.bytes().toByteArray());
      repository.storage().sync(file.name());
    }
  }

  long files() {
    return checked.size();
  }

  long badFiles() {
    return problems.size();
  }

  @Override
  public void close() {
    catalog.close();
    List.of(
            checked,
            problems,
            intactParts,
            damagedFileNames,
            damagedPackIds,
            damagedMetadata,
            unmirrored)
        .forEach(DiskMap::close);
  }
}
