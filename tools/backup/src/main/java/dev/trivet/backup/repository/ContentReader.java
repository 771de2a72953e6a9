package dev.trivet.backup.repository;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.format.Salvaged;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.repository.Recipe;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads content from the first intact copy that a catalog knows, or else by a recipe, or else from
 * its mirror. It verifies the content, or throws REPOSITORY_DAMAGED. A prune may move it meanwhile.
 * Closing it closes the catalog. Thread-safe.
 */
public final class ContentReader implements AutoCloseable {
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

  ContentReader(Repository repository, Catalog catalog) {
    this(repository, catalog, (_, _) -> {});
  }

  /** Reports each damaged copy that a read meets, with its content's name. */
  ContentReader(Repository repository, Catalog catalog, BiConsumer<String, Copy> onDamage) {
    this.repository = repository;
    this.catalog = catalog;
    this.onDamage = onDamage;
  }

  public byte[] read(MetadataFile file) {
    Salvaged salvaged = salvage(file);
    if (!salvaged.isIntact()) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(salvaged.problem());
    }
    return salvaged.bytes().toByteArray();
  }

  public byte[] read(ExtentSize extent, int piece) {
    return read(StoredFile.piece(extent, piece));
  }

  /** Like {@link #read(MetadataFile)}, but after damage it returns the intact bytes. */
  public Salvaged salvage(MetadataFile file) {
    return salvage(StoredFile.of(file));
  }

  /** The same for a piece of an extent. */
  public Salvaged salvage(ExtentSize extent, int piece) {
    return salvage(StoredFile.piece(extent, piece));
  }

  Salvaged salvage(StoredFile file) {
    try {
      return new Salvaged(UnsafeByteOperations.unsafeWrap(read(file)), ByteRanges.NONE, "");
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return new FragmentReassembler(repository, file, e)
          .assemble(catalog.recipes().of(file), this::readIntact);
    }
  }

  /** Does not use the mirror. */
  byte[] read(StoredFile file) {
    return read(file, this::fetch);
  }

  private byte[] read(StoredFile file, Frames frames) {
    boolean hasCopies = !catalog.copiesOf(file.name()).isEmpty();
    if (!hasCopies && catalog.recipes().of(file).isEmpty()) {
      catalog.refreshOnce();
    }
    List<Recipe> recipes = catalog.recipes().of(file);
    List<Supplier<byte[]>> ways = new ArrayList<>();
    if (hasCopies || recipes.isEmpty()) {
      ways.add(() -> readCopy(file, frames));
    }
    recipes.forEach(recipe ->
        ways.add(() -> repository.verified(file, Fragments.join(file, recipe, this::readAll))));
    for (Supplier<byte[]> way : ways.subList(0, ways.size() - 1)) {
      try {
        return way.get();
      } catch (TrivetException e) {
        Envelope.requireDamage(e);
      }
    }
    return ways.getLast().get();
  }

  /** Goes on after a damaged fragment, so that a verification learns of each. */
  private void readAll(
      List<Fragments.Placed> fragments, BiConsumer<Fragments.Placed, byte[]> receiver) {
    List<TrivetException> problems = readIntact(fragments, receiver);
    if (!problems.isEmpty()) {
      throw problems.getFirst();
    }
  }

  /** Returns the problems of the other fragments. */
  @CanIgnoreReturnValue
  private List<TrivetException> readIntact(
      List<Fragments.Placed> fragments, BiConsumer<Fragments.Placed, byte[]> receiver) {
    List<TrivetException> problems = new ArrayList<>();
    BiConsumer<Fragments.Placed, Frames> readOne =
        (fragment, frames) -> {
          try {
            receiver.accept(fragment, readCopy(fragment.file(), frames));
          } catch (TrivetException e) {
            Envelope.requireDamage(e);
            problems.add(e);
          }
        };
    tasks(fragments, each -> each.file().name(), fragments.size(), readOne).forEach(Runnable::run);
    return problems;
  }

  private byte[] readCopy(StoredFile file, Frames frames) {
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

  /** Throws REPOSITORY_DAMAGED unless the catalog has the file. */
  void requireListed(StoredFile file) {
    if (catalog.has(file)) {
      return;
    }
    catalog.refreshOnce();
    if (!catalog.has(file)) {
      for (Recipe recipe : catalog.recipes().of(file)) {
        Fragments.of(recipe).forEach(fragment -> requireCopy(fragment.file()));
      }
      requireCopy(file);
    }
  }

  private void requireCopy(StoredFile file) {
    if (!catalog.hasCopy(file)) {
      List<Copy> copies = catalog.copiesOf(file.name());
      throw copies.isEmpty()
          ? missing(file)
          : Envelope.damaged(copies.getFirst().fileName(file.name()), "has the wrong size");
    }
  }

  private TrivetException missing(StoredFile file) {
    return Envelope.damaged(
        file.name(),
        repository.hasFormat2() && ContentWriter.belongsInPack(file)
            ? "is missing, and no pack has it"
            : "is missing");
  }

  boolean isIntact(StoredFile file, Copy copy) {
    byte[] frame = fetch(file.name(), copy);
    return frame != null && Envelope.damageOf(() -> repository.payloadOf(file, frame)) == null;
  }

  private byte @Nullable [] fetch(String name, Copy copy) {
    return copy.isPacked()
        ? repository.get(copy.fileName(name), copy.offset(), copy.length())
        : repository.get(copy.fileName(name));
  }

  /**
   * Runs the action for each extent, in any order and on several threads, with a function that
   * reads the extent's pieces by number. Neighbours in a pack are fetched with one request.
   */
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
    // All threads get work even if one pack has every item.
    int maxRun = Math.ceilDiv(items.size(), Workers.THREADS);
    Workers.forEach(
        tasks(
            items,
            nameOf,
            maxRun,
            (item, frames) -> action.accept(item, file -> read(file, frames))),
        Runnable::run);
  }

  /** Each task handles up to {@code maxRun} items, whose frames it fetches with one request. */
  private <T> List<Runnable> tasks(
      List<T> items, Function<T, String> nameOf, int maxRun, BiConsumer<T, Frames> action) {
    List<Runnable> tasks = new ArrayList<>();
    Map<ByteString, List<Located<T>>> byPack = new LinkedHashMap<>();
    for (T item : items) {
      List<Copy> copies = catalog.copiesOf(nameOf.apply(item));
      if (copies.isEmpty() || !copies.getFirst().isPacked()) {
        tasks.add(() -> action.accept(item, this::fetch));
      } else {
        byPack
            .computeIfAbsent(copies.getFirst().pack(), _ -> new ArrayList<>())
            .add(new Located<>(item, copies.getFirst()));
      }
    }
    for (List<Located<T>> ofPack : byPack.values()) {
      ofPack.sort(Comparator.comparingInt(each -> each.copy().offset()));
      int start = 0;
      for (int end = 1; end <= ofPack.size(); end++) {
        if (end == ofPack.size()
            || end - start == maxRun
            || ofPack.get(end).copy().offset() - ofPack.get(end - 1).copy().end() > MAX_GAP_BYTES) {
          List<Located<T>> run = ofPack.subList(start, end);
          tasks.add(() -> {
            Frames frames = prefetch(run.getFirst().copy(), run.getLast().copy().end());
            run.forEach(each -> action.accept(each.item(), frames));
          });
          start = end;
        }
      }
    }
    return tasks;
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
