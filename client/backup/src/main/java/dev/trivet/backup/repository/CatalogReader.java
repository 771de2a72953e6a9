package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.backup.internal.ContentReader;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Reads content from the first intact copy that a catalog knows. Closing it closes the catalog. */
final class CatalogReader implements ContentReader {
  /** Reading this many unwanted bytes is cheaper than another request. */
  private static final int MAX_GAP_BYTES = 256 << 10;

  /** Gets a copy's frame, or null if its file is gone. */
  private interface Frames {
    byte @Nullable [] get(String name, Copy copy);
  }

  private record Located<T>(T item, Copy copy) {}

  private final Repository repository;
  private final Catalog catalog;
  private final BiConsumer<String, Copy> onDamage;

  CatalogReader(Repository repository, Catalog catalog) {
    this(repository, catalog, (_, _) -> {});
  }

  /** Reports each damaged copy that a read meets, with its content's name. */
  CatalogReader(Repository repository, Catalog catalog, BiConsumer<String, Copy> onDamage) {
    this.repository = repository;
    this.catalog = catalog;
    this.onDamage = onDamage;
  }

  @Override
  public byte[] read(MetadataFile file) {
    return read(StoredFile.of(file));
  }

  @Override
  public byte[] read(ExtentSize extent, int piece) {
    return read(StoredFile.piece(extent, piece));
  }

  byte[] read(StoredFile file) {
    return read(file, this::fetch);
  }

  private byte[] read(StoredFile file, Frames frames) {
    List<Copy> copies = catalog.copiesOf(file.name());
    if (copies.isEmpty()) {
      catalog.refreshOnce();
      copies = catalog.copiesOf(file.name());
    }
    TrivetException problem = null;
    ByteString lostPack = ByteString.EMPTY;
    for (int at = 0; at < copies.size(); at++) {
      Copy copy = copies.get(at);
      byte[] frame = frames.get(file.name(), copy);
      if (frame == null) {
        problem = Envelope.damaged(copy.fileName(file.name()), "is missing");
        lostPack = copy.isPacked() ? copy.pack() : lostPack;
      } else {
        try {
          return repository.payloadOf(file, frame);
        } catch (TrivetException e) {
          Envelope.requireDamage(e);
          onDamage.accept(file.name(), copy);
          String stored = copy.fileName(file.name());
          problem =
              stored.equals(file.name())
                  ? e
                  : e.code().exception(e.getMessage() + " (stored in " + stored + ")", e);
        }
      }
      if (at == copies.size() - 1 && !lostPack.isEmpty()) {
        catalog.refreshAfterLossOf(lostPack);
        copies = catalog.copiesOf(file.name());
      }
    }
    throw problem == null ? missing(file) : problem;
  }

  /** Throws REPOSITORY_DAMAGED unless a copy of the right size is listed. */
  void requireListed(StoredFile file) {
    if (catalog.has(file)) {
      return;
    }
    catalog.refreshOnce();
    if (!catalog.has(file)) {
      List<Copy> copies = catalog.copiesOf(file.name());
      throw copies.isEmpty()
          ? missing(file)
          : Envelope.damaged(copies.getFirst().fileName(file.name()), "has the wrong size");
    }
  }

  private TrivetException missing(StoredFile file) {
    return Envelope.damaged(
        file.name(),
        repository.hasFormat2() && CatalogWriter.belongsInPack(file)
            ? "is missing, and no pack has it"
            : "is missing");
  }

  boolean isIntact(StoredFile file, Copy copy) {
    byte[] frame = fetch(file.name(), copy);
    if (frame == null) {
      return false;
    }
    try {
      var _ = repository.payloadOf(file, frame);
      return true;
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return false;
    }
  }

  private byte @Nullable [] fetch(String name, Copy copy) {
    return copy.isPacked()
        ? repository.get(copy.fileName(name), copy.offset(), copy.length())
        : repository.get(copy.fileName(name));
  }

  @Override
  public void readEach(
      List<ExtentSize> extents, BiConsumer<ExtentSize, IntFunction<byte[]>> action) {
    readEach(
        extents,
        extent -> StoredFile.pieceName(extent.getId(), 0),
        (extent, source) ->
            action.accept(extent, piece -> source.apply(StoredFile.piece(extent, piece))));
  }

  /** The same for any items, each of which needs the content that {@code nameOf} names. */
  <T> void readEach(
      List<T> items,
      Function<T, String> nameOf,
      BiConsumer<T, Function<StoredFile, byte[]>> action) {
    List<Runnable> tasks = new ArrayList<>();
    Map<ByteString, List<Located<T>>> byPack = new LinkedHashMap<>();
    for (T item : items) {
      List<Copy> copies = catalog.copiesOf(nameOf.apply(item));
      if (copies.isEmpty() || !copies.getFirst().isPacked()) {
        tasks.add(() -> action.accept(item, this::read));
      } else {
        byPack
            .computeIfAbsent(copies.getFirst().pack(), _ -> new ArrayList<>())
            .add(new Located<>(item, copies.getFirst()));
      }
    }
    // All threads get work even if one pack has every item.
    int maxRun = Math.ceilDiv(items.size(), Workers.THREADS);
    for (List<Located<T>> ofPack : byPack.values()) {
      ofPack.sort(Comparator.comparingInt(each -> each.copy().offset()));
      int start = 0;
      for (int end = 1; end <= ofPack.size(); end++) {
        if (end == ofPack.size()
            || end - start == maxRun
            || ofPack.get(end).copy().offset() - ofPack.get(end - 1).copy().end() > MAX_GAP_BYTES) {
          List<Located<T>> run = ofPack.subList(start, end);
          tasks.add(
              () -> {
                Frames frames = prefetch(run.getFirst().copy(), run.getLast().copy().end());
                run.forEach(each -> action.accept(each.item(), file -> read(file, frames)));
              });
          start = end;
        }
      }
    }
    Workers.forEach(tasks, Runnable::run);
  }

  private Frames prefetch(Copy first, int end) {
    int start = first.offset();
    byte[] range = repository.get(PackFile.name(first.pack()), start, end - start);
    return (name, copy) -> {
      if (!copy.pack().equals(first.pack())) {
        return fetch(name, copy);
      }
      if (range == null) {
        return null;
      }
      return copy.offset() >= start && copy.end() - start <= range.length
          ? Arrays.copyOfRange(range, copy.offset() - start, copy.end() - start)
          : fetch(name, copy);
    };
  }

  @Override
  public void close() {
    catalog.close();
  }
}
