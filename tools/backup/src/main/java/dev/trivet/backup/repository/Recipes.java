package dev.trivet.backup.repository;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.repository.Recipe;
import dev.trivet.proto.repository.RecipeList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The recipes of a repository, and the files that hold them. A recipe may outlast or precede its
 * {@link Fragments}, so it alone does not show that its content is stored. Thread-safe.
 */
final class Recipes implements AutoCloseable {
  static final String DIRECTORY = "recipes";

  private static final Pattern NAME =
      Pattern.compile("(?:mirror/)?recipes/([0-9a-f]{2})/(\\1[0-9a-f]{30})");

  private static final int FILE_BYTES = 256 << 10;

  /** Each backup adds a small file. A prune merges them once there are this many. */
  private static final int MAX_SMALL_FILES = 8;

  private final Repository repository;

  /** By {@link StoredFile#keyOf}: a {@code RecipeList} without duplicates. */
  private final DiskMap byKey = new DiskMap();

  /** By the id of a file that was listed: its keys, as a list of recipes without fragments. */
  private final DiskMap files = new DiskMap();

  private final DiskMap smallFiles = new DiskMap();
  private final DiskMap damagedFiles = new DiskMap();

  @GuardedBy("this") private final RecipeList.Builder unwritten = RecipeList.newBuilder();

  @GuardedBy("this") private int unwrittenBytes;

  @GuardedBy("this") private long writtenBytes;

  Recipes(Repository repository) {
    this.repository = repository;
  }

  /** The id of a file of recipes or of its mirror; null for any other name. */
  static @Nullable ByteString idOf(String name) {
    Matcher matcher = NAME.matcher(name);
    return matcher.matches() ? ByteString.fromHex(matcher.group(2)) : null;
  }

  /** Reads the files that are not known yet, and passes foreign ones to {@code others}. */
  void list(Consumer<Storage.Entry> others) {
    AtomicBoolean isAnyGone = new AtomicBoolean();
    try (DiskMap listed = new DiskMap()) {
      Consumer<Storage.Entry> visitor =
          file -> {
            ByteString id = idOf(file.name());
            if (id == null) {
              others.accept(file);
            } else if (files.add(id)) {
              var _ = listed.add(id);
            }
          };
      repository.storage().list(DIRECTORY, visitor);
      repository.storage().list(Mirror.of(DIRECTORY), visitor);
      Workers.forEach(listed, file -> isAnyGone.compareAndSet(false, !read(file.key())));
    }
    // A prune has replaced it, and wrote the replacement first.
    if (isAnyGone.get()) {
      list(_ -> {});
    }
  }

  /** Returns false if the file is gone. */
  private boolean read(ByteString id) {
    String name = StoredFile.name(DIRECTORY, id);
    RecipeList list;
    try {
      list =
          repository
              .mirror()
              .read(
                  name,
                  file ->
                      Repository.parse(
                          RecipeList.parser(), name, repository.envelope().open(name, file)),
                  _ -> true);
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      repository.progress().note("warning: " + e.getMessage());
      var _ = damagedFiles.add(id);
      return true;
    }
    if (list == null) {
      return false;
    }
    RecipeList.Builder keys = RecipeList.newBuilder();
    for (Recipe recipe : list.getRecipesList()) {
      keys.addRecipesBuilder().setKey(recipe.getKey());
      var _ = byKey.update(recipe.getKey(), known -> with(known, recipe));
    }
    files.put(id, keys.build().toByteString());
    if (list.getSerializedSize() < FILE_BYTES / 2) {
      var _ = smallFiles.add(id);
    }
    return true;
  }

  private static ByteString with(@Nullable ByteString known, Recipe recipe) {
    ByteString added = RecipeList.newBuilder().addRecipes(recipe).build().toByteString();
    if (known == null) {
      return added;
    }
    return parse(known).contains(recipe) ? known : known.concat(added);
  }

  private static List<Recipe> parse(@Nullable ByteString list) {
    return list == null
        ? List.of()
        : Repository.parse(RecipeList.parser(), DIRECTORY, list.toByteArray()).getRecipesList();
  }

  /** The listed recipes that give a payload of the file's size. */
  List<Recipe> of(StoredFile file) {
    if (byKey.size() == 0) {
      return List.of();
    }
    return parse(byKey.get(StoredFile.keyOf(file.name()))).stream()
        .filter(recipe -> Fragments.sizeOf(recipe) == file.sizeBytes())
        .toList();
  }

  /** The names of the files that were listed, or whose mirrors were. */
  Iterable<String> fileNames() {
    return Iterables.transform(files, file -> StoredFile.name(DIRECTORY, file.key()));
  }

  /** It may stay in memory until {@link #flush}. {@link #of} does not find it. */
  synchronized void write(Recipe recipe) {
    unwritten.addRecipes(recipe);
    unwrittenBytes += recipe.getSerializedSize();
    if (unwrittenBytes >= FILE_BYTES) {
      flush();
    }
  }

  /** Makes the written recipes durable. */
  synchronized void flush() {
    if (unwrittenBytes == 0) {
      return;
    }
    String name = StoredFile.name(DIRECTORY, Packs.newId());
    byte[] file = repository.envelope().seal(name, unwritten.build().toByteArray());
    for (String target : List.of(name, Mirror.of(name))) {
      repository.put(target, file);
      repository.storage().sync(target);
      writtenBytes += file.length;
    }
    unwritten.clear();
    unwrittenBytes = 0;
  }

  synchronized long writtenBytes() {
    return writtenBytes;
  }

  /**
   * Deletes the damaged files, and replaces those that have unused recipes or are too small. An
   * interruption leaves only duplicates. Needs the exclusive lock.
   *
   * @param isUsed by {@link StoredFile#keyOf}
   */
  void retain(Predicate<ByteString> isUsed, RepositoryLock lock) {
    boolean merges = smallFiles.size() >= MAX_SMALL_FILES;
    try (DiskMap replaced = new DiskMap();
        DiskMap moved = new DiskMap()) {
      for (DiskMap.Entry file : files) {
        List<ByteString> keys = parse(file.value()).stream().map(Recipe::getKey).toList();
        List<ByteString> used = keys.stream().filter(isUsed).toList();
        if (used.isEmpty()) {
          delete(file.key(), lock);
        } else if (used.size() < keys.size() || (merges && smallFiles.contains(file.key()))) {
          var _ = replaced.add(file.key());
          used.forEach(moved::add);
        }
      }
      for (DiskMap.Entry key : moved) {
        lock.requireHeld();
        parse(byKey.get(key.key())).forEach(this::write);
      }
      flush();
      lock.requireStored();
      Workers.forEach(replaced, file -> delete(file.key(), lock));
    }
  }

  private void delete(ByteString id, RepositoryLock lock) {
    lock.requireHeld();
    repository.storage().delete(Mirror.of(StoredFile.name(DIRECTORY, id)));
    repository.storage().delete(StoredFile.name(DIRECTORY, id));
  }

  /** Deletes the files that could not be read. */
  void deleteDamaged(RepositoryLock lock) {
    Workers.forEach(damagedFiles, file -> delete(file.key(), lock));
  }

  @Override
  public void close() {
    List.of(byKey, files, smallFiles, damagedFiles).forEach(DiskMap::close);
  }
}
